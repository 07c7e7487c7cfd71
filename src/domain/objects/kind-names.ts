/**
 * Matches kind names the way kubectl does, ignoring case: `Secret`, `secrets`, `deploy`, `Deployments.apps` and
 * `deployments.v1.apps` all name a kind. Names from discovery or from a CRD are accepted too. Without either (for
 * example when the source is lost), a kind matches its own name, and a built-in kind also its short names.
 */

import { textAt, textsAt } from '../../api/fields.ts';
import type { KubeObject, ObjectRef } from '../../api/object.ts';
import { isCustom, type KindLookup, kindName, kindOf, NO_LOOKUP, parseKindName } from './kinds.ts';

/** By kind, as `kubectl api-resources` lists them (Kubernetes 1.38). */
const SHORT_NAMES: ReadonlyMap<string, readonly string[]> = new Map([
  ['ConfigMap', ['cm']],
  ['Endpoints', ['ep']],
  ['Event', ['ev']],
  ['Event.events.k8s.io', ['ev']],
  ['LimitRange', ['limits']],
  ['Namespace', ['ns']],
  ['Node', ['no']],
  ['PersistentVolume', ['pv']],
  ['PersistentVolumeClaim', ['pvc']],
  ['Pod', ['po']],
  ['ReplicationController', ['rc']],
  ['ResourceQuota', ['quota']],
  ['Service', ['svc']],
  ['ServiceAccount', ['sa']],
  ['CustomResourceDefinition.apiextensions.k8s.io', ['crd', 'crds']],
  ['DaemonSet.apps', ['ds']],
  ['Deployment.apps', ['deploy']],
  ['ReplicaSet.apps', ['rs']],
  ['StatefulSet.apps', ['sts']],
  ['HorizontalPodAutoscaler.autoscaling', ['hpa']],
  ['CronJob.batch', ['cj']],
  ['CertificateSigningRequest.certificates.k8s.io', ['csr']],
  ['Ingress.networking.k8s.io', ['ing']],
  ['IPAddress.networking.k8s.io', ['ip']],
  ['NetworkPolicy.networking.k8s.io', ['netpol']],
  ['PodDisruptionBudget.policy', ['pdb']],
  ['PriorityClass.scheduling.k8s.io', ['pc']],
  ['StorageClass.storage.k8s.io', ['sc']],
  ['VolumeAttributesClass.storage.k8s.io', ['vac']],
]);

export type Kind = Pick<ObjectRef, 'group' | 'kind'>;

/** Returns every name of a kind in lower case and without its group, starting with the kind itself. */
export function kindAliases({ group, kind }: Kind, lookup: KindLookup = NO_LOOKUP): ReadonlySet<string> {
  const served = lookup(group, kind);
  const own = kind.toLowerCase();
  const others = [served?.resource ?? pluralOf(own), ...(served?.names ?? [])];
  const short = SHORT_NAMES.get(kindName(group, kind)) ?? [];
  return new Set([own, ...others, ...short].map((name) => name.toLowerCase()));
}

/**
 * Returns a predicate for the kinds that any of the texts names. A text without a group matches in every group.
 * The predicate caches its results, because it is called for every object.
 */
export function kindMatcher(
  texts: readonly string[],
  lookup: KindLookup = NO_LOOKUP,
): (kind: Kind) => boolean {
  const written = texts.map((text) => parseKindName(text.toLowerCase()));
  const cache = new Map<string, boolean>();
  return (kind) =>
    cache.getOrInsertComputed(kindName(kind.group, kind.kind), () => {
      const aliases = kindAliases(kind, lookup);
      return written.some((one) => aliases.has(one.kind) && isGroup(one.group, kind.group));
    });
}

/** kubectl accepts a version before the group, and a prefix of a custom group such as `cert-manager`. */
function isGroup(written: string, group: string): boolean {
  const rest = written.replace(/^v\d+(?:(?:alpha|beta)\d+)?(?:\.|$)/, '');
  if (written === '' || written === group || rest === group) return true;
  return rest !== '' && isCustom(rest) && group.startsWith(rest);
}

/** Builds a kind lookup from the CRDs among the objects. */
export function definedKinds(objects: Iterable<KubeObject>): KindLookup {
  const defined = new Map<string, ReturnType<KindLookup>>();
  for (const object of objects) {
    if (kindOf(object) !== 'CustomResourceDefinition.apiextensions.k8s.io') continue;
    const group = textAt(object, 'spec', 'group') ?? '';
    const kind = textAt(object, 'spec', 'names', 'kind') ?? '';
    const short = textsAt(object, 'spec', 'names', 'shortNames');
    defined.set(kindName(group, kind), {
      resource: textAt(object, 'spec', 'names', 'plural') ?? pluralOf(kind.toLowerCase()),
      namespaced: textAt(object, 'spec', 'scope') !== 'Cluster',
      names: [textAt(object, 'spec', 'names', 'singular') ?? '', ...short].filter(Boolean),
    });
  }
  return (group, kind) => defined.get(kindName(group, kind));
}

/**
 * Guesses the plural like apimachinery's `meta.UnsafeGuessKindToResource`.
 * @param kind in lower case
 */
export function pluralOf(kind: string): string {
  if (kind === 'endpoints') return kind;
  if (/(?:s|x|ch|sh)$/.test(kind)) return `${kind}es`;
  return /[^aeiou]y$/.test(kind) ? `${kind.slice(0, -1)}ies` : `${kind}s`;
}
