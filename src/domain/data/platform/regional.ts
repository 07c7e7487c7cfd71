/**
 * Finds the installations that each region needs for itself, because a copy would do harm in another cluster. The result
 * is about their workloads: whatever else shares the namespace is listed, so that nobody ignores it with them. Pure.
 */

import { controllerOf, groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { creatorsOf } from '../../graph/gitops/field-managers.ts';
import { hasDistributionLabel } from '../../graph/selection/added-permissions.ts';
import {
  isClusterPlugin,
  isWrittenByUser,
  releaseOf,
  withSupport,
} from '../../graph/selection/cluster-components.ts';
import { granteesOf } from '../../objects/inventory.ts';
import { CHECK_NAMESPACE } from '../../objects/own-names.ts';
import { accountOf, podTemplatesOf } from '../../objects/pod-template.ts';
import { hasTerminated } from '../../objects/status.ts';
import { covers } from '../../records/access/grant.ts';
import { controllersOfKind, EVIDENCE, evidenceFor, type Platform } from './controllers.ts';

export interface RegionalContent {
  /** The labels and field managers of Antipode and the distribution are evidence. A plugin is only presumed. */
  readonly owner: 'Antipode' | 'Distribution' | 'Plugin';
  /** The keys of the namespace's other workloads. */
  readonly others: readonly string[];
}

export const isFromAntipodeChart = ({ metadata: { labels } }: KubeObject): boolean =>
  /^antipode-\d/.test(labels?.['helm.sh/chart'] ?? '');

/** Users copy the label `cluster-service` from examples, and k3s, k0s and Talos also apply their users' manifests. */
function isManagedByDistribution(object: KubeObject): boolean {
  const { 'kubernetes.io/cluster-service': _copied, ...labels } = object.metadata.labels ?? {};
  return (
    hasDistributionLabel({ ...object, metadata: { ...object.metadata, labels } }) ||
    creatorsOf(object).some((manager) => /^(kube-addon-manager|eks|cluster-version-operator)$/.test(manager))
  );
}

/** A workload stands for the Pods and Jobs that it creates. */
const workloadsAmong = (objects: readonly KubeObject[]): readonly KubeObject[] =>
  objects.filter(
    (one) =>
      podTemplatesOf(one).length > 0 &&
      !hasTerminated(one) &&
      !/^(apps|batch)\//.test(controllerOf(one)?.apiVersion ?? ''),
  );

/** The chart comes before the release, because an application's release may include an add-on's chart. */
function tiesOf(workload: KubeObject): readonly string[] {
  const { labels = {} } = workload.metadata;
  const account = accountOf(workload);
  return Object.entries({
    chart: labels['helm.sh/chart'] ?? releaseOf(workload),
    product: labels['app.kubernetes.io/part-of'],
    account: account.endsWith('/default') ? undefined : account,
    owner: controllerOf(workload)?.uid,
  }).flatMap(([tie, value]) => (value === undefined ? [] : `${tie} ${value}`));
}

/** Lists the keys of the workloads that were not installed together with the roots. */
function othersBeside(roots: readonly KubeObject[], workloads: readonly KubeObject[]): readonly string[] {
  const ties = new Set(roots.flatMap(tiesOf));
  const parts = workloads.filter((one) => roots.includes(one) || tiesOf(one).some((tie) => ties.has(tie)));
  return parts.length > roots.length
    ? othersBeside(parts, workloads)
    : workloads.filter((one) => !parts.includes(one)).map(objectKey);
}

/** @param objects at least its workloads and ServiceAccounts */
export function regionalContentOf(
  namespace: KubeObject,
  objects: readonly KubeObject[],
): RegionalContent | undefined {
  const isForChecks = namespace.metadata.name === CHECK_NAMESPACE;
  // The Pods and Jobs of Antipode's checks come and go.
  const workloads = workloadsAmong(objects).filter(({ kind }) => !isForChecks || !/^(Pod|Job)$/.test(kind));
  const beside = (isRoot: (workload: KubeObject) => boolean) =>
    othersBeside(workloads.filter(isRoot), workloads);
  if (isForChecks || objects.some((one) => one.kind === 'ServiceAccount' && isFromAntipodeChart(one)))
    return { owner: 'Antipode', others: beside(isFromAntipodeChart) };
  const isManaged = isManagedByDistribution(namespace);
  if (isManaged || workloads.some(isManagedByDistribution))
    return {
      owner: 'Distribution',
      others: beside((one) => isManagedByDistribution(one) || (isManaged && !isWrittenByUser(one))),
    };
  return workloads.some(isClusterPlugin) ? { owner: 'Plugin', others: beside(isClusterPlugin) } : undefined;
}

export const WHY_REGIONAL: Readonly<Record<RegionalContent['owner'], string>> = {
  Antipode: 'each cluster has its own release of Antipode',
  Distribution: "the cluster's distribution manages it",
  Plugin: 'it is set up for the nodes, network or storage of this cluster',
};

/** Each is recognised by a kind that it controls. Its usual namespace is a hint, for a scan that cannot see that. */
const ADD_ONS = [
  {
    why: 'a copy would deploy applications before their data is restored',
    kinds: ['applications.argoproj.io', 'kustomizations.kustomize.toolkit.fluxcd.io'],
    namespaces: ['argocd', 'flux-system', 'cattle-*'],
  },
  {
    why: 'a copy would change the DNS records or backups of this cluster',
    kinds: ['dnsendpoints.externaldns.k8s.io', 'backups.velero.io'],
    namespaces: ['external-dns', 'velero'],
  },
  {
    why: 'a service mesh has the identity of its cluster',
    kinds: [],
    namespaces: ['istio-system', 'linkerd'],
  },
];

/** Only for suggestions. @returns a function that finds such an add-on in a namespace, and the workloads beside it */
export function regionalAddOns(platform: Platform) {
  const clusterWide = new Set(
    [...platform.objects.values()].filter(({ kind }) => kind === 'ClusterRoleBinding').flatMap(granteesOf),
  );
  return (
    namespace: string,
    objects: readonly KubeObject[],
  ): { readonly why: string; readonly others: readonly string[] } | undefined => {
    const workloads = workloadsAmong(objects);
    const controllersOf = (kind: string): readonly KubeObject[] => {
      const [resource = '', ...rest] = kind.split('.');
      const served = { resource, group: rest.join('.') };
      // A client may change the kind too, but the add-on keeps its own settings beside it.
      const hasSettings = objects.some(({ apiVersion }) => groupOf(apiVersion) === served.group);
      return controllersOfKind(platform, served, namespace)
        .filter((one) => hasSettings || evidenceFor(one, served, namespace) > EVIDENCE.possible)
        .map(({ workload }) => workload);
    };
    return ADD_ONS.flatMap(({ why, kinds, namespaces }) => {
      const isUsual = covers(namespaces, namespace);
      const controllers = kinds.flatMap(controllersOf);
      const isUsualPart = (one: KubeObject): boolean =>
        clusterWide.has(accountOf(one)) || one.metadata.name.startsWith(`${namespace}-`);
      const roots = workloads.filter((one) => controllers.includes(one) || (isUsual && isUsualPart(one)));
      if (!isUsual && roots.length === 0) return [];
      const used = withSupport(roots, objects);
      const parts = workloads.filter((one) => used.has(objectKey(one)));
      return { why, others: othersBeside(parts, workloads) };
    })[0];
  };
}
