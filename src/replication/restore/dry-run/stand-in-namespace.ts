/** Creates and deletes stand-ins: empty namespaces with the rules that another namespace will have after a restore. */
import { fieldsAt } from '../../../api/fields.ts';
import { isPresent, type KubeObject } from '../../../api/object.ts';
import { distinctName, LABEL_LIMIT } from '../../../api/ownership.ts';
import { type Clock, elapsed, fromRfc3339, millis, minutes, seconds } from '../../../domain/base/time.ts';
import { STAND_IN_LABEL } from '../../../domain/objects/own-names.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createIfAbsent, removeExactly, unlessCode } from '../../../system/kube/requests.ts';
import { NAMESPACES, RESOURCE_QUOTAS } from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { metadataOf, type NamespaceRules } from './namespace-rules.ts';

/** A deletion may be denied, and hangs while an aggregated API is down. A namespace has no more stand-ins than these. */
const SLOTS = ['a', 'b', 'c'];
const POLL_INTERVAL = millis(250);
const MAX_POLLS = seconds(5) / POLL_INTERVAL;
/** A dry run that takes longer creates another stand-in. */
const MAX_AGE = minutes(4);

const RULES_ANNOTATION = 'antipode.dev/stand-in-rules';

/** The name ends with a hash of the label, so that labelling another namespace does not get it deleted. */
export const isStandIn = ({ metadata: { name, labels } }: KubeObject): boolean =>
  name.endsWith(distinctName('', [labels?.[STAND_IN_LABEL] ?? ''], LABEL_LIMIT));

/** Copies an object into a stand-in. @throws KubeError */
export async function copyInto(cluster: Cluster, namespace: string, object: KubeObject, signal: AbortSignal) {
  const { status: _, ...content } = object;
  const copy = { ...content, metadata: { namespace, name: object.metadata.name, ...metadataOf(object) } };
  await createIfAbsent(copy, cluster, signal);
}

/**
 * Idempotent. The name starts with the real one, for policies that require a prefix.
 * @param id identifies the rules. A stand-in with the same rules is reused.
 * @param onCreated is called as soon as there is a namespace to delete
 * @returns its name once its rules are in effect, or why they are not
 * @throws KubeError
 */
export async function openStandIn(
  { cluster, clock }: { readonly cluster: Cluster; readonly clock: Pick<Clock, 'sleep'> },
  { namespace, policies }: NamespaceRules,
  id: string,
  onCreated: (standIn: KubeObject) => void,
  signal: AbortSignal,
): Promise<string | { readonly problem: string }> {
  const { labels, annotations = {} } = metadataOf(namespace);
  for (const slot of SLOTS) {
    const label = distinctName(slot, [namespace.metadata.name], LABEL_LIMIT);
    const name = distinctName(`${namespace.metadata.name}-dry-run`, [label], LABEL_LIMIT);
    const metadata = {
      name,
      labels: { ...labels, [STAND_IN_LABEL]: label },
      annotations: { ...annotations, [RULES_ANNOTATION]: id },
    };
    const creation = cluster.create({ apiVersion: 'v1', kind: 'Namespace', metadata }, signal);
    const standIn =
      (await unlessCode(creation, 'AlreadyExists', undefined)) ??
      (await cluster.get(NAMESPACES, { name }, signal));
    if (standIn === undefined || !isStandIn(standIn) || !isPresent(standIn)) continue;
    if (standIn.metadata.annotations?.[RULES_ANNOTATION] !== id) continue;
    onCreated(standIn);
    for (const policy of policies) await copyInto(cluster, name, policy, signal);
    for (let polls = 0; polls < MAX_POLLS; polls += 1) {
      const hasQuotas = policies.some(({ kind }) => kind === RESOURCE_QUOTAS.kind);
      const quotas = hasQuotas
        ? (await cluster.list(RESOURCE_QUOTAS, { namespace: name }, signal)).items
        : [];
      // Admission reads from caches, which lag behind.
      await clock.sleep(POLL_INTERVAL, signal);
      if (quotas.every(isEnforced)) return name;
    }
    return { problem: 'the quota controller did not calculate the status of its ResourceQuotas' };
  }
  return {
    problem: `earlier ones are in use, Terminating or protected from deletion: see kubectl get namespaces -l ${STAND_IN_LABEL}`,
  };
}

const isEnforced = (quota: KubeObject): boolean =>
  fieldsAt(quota, 'spec', 'hard') === undefined || fieldsAt(quota, 'status', 'hard') !== undefined;

/** @returns a warning if the stand-in stays */
export async function removeStandIn(
  cluster: Cluster,
  standIn: KubeObject,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const error = await orError(removeExactly(cluster, NAMESPACES, standIn, signal), KubeError, signal);
  if (!(error instanceof KubeError) || error.code === 'Conflict') return [];
  return [
    `the stand-in namespace ${standIn.metadata.name} stays in ${cluster.name} (${error.message}): allow the deletion of namespaces with the label ${STAND_IN_LABEL}`,
  ];
}

/** Deletes the stand-ins of dry runs that were interrupted. @throws KubeError once it has tried all of them */
export async function removeAbandonedStandIns(cluster: Cluster, signal: AbortSignal): Promise<void> {
  const { items } = await cluster.list(NAMESPACES, { labelSelector: STAND_IN_LABEL }, signal);
  const standIns = items.filter(isStandIn).filter(isPresent);
  const now = standIns.length === 0 ? undefined : await cluster.time(signal);
  const abandoned = standIns.filter(({ metadata }) => {
    const createdAt = fromRfc3339(metadata.creationTimestamp ?? '');
    return createdAt === undefined || now === undefined || elapsed(createdAt, now) >= MAX_AGE;
  });
  await Promise.all(abandoned.map((standIn) => removeExactly(cluster, NAMESPACES, standIn, signal)));
}
