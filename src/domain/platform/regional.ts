/** Finds the add-ons of which a copy would do harm in another cluster, so that each region needs its own. Pure. */
import type { KubeObject } from '../../api/object.ts';
import { covers } from '../access/grant.ts';
import { isClusterPlugin } from '../graph/selection/cluster-components.ts';
import { controllersOfKind, type Platform } from './controllers.ts';

const OF_CLUSTER = 'it is set up for the nodes, network or storage of this cluster';

/** Each is recognised by a kind that it controls, or by its usual namespace. */
const REGIONAL = [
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

/** @returns a function that gives the reason for a namespace with such an add-on */
export function regionalAddOns(
  platform: Platform,
): (namespace: string, objects: readonly KubeObject[]) => string | undefined {
  const found = REGIONAL.map(({ why, kinds, namespaces }) => {
    const controllers = kinds.flatMap((kind) => {
      const [resource = '', ...group] = kind.split('.');
      return controllersOfKind(platform, { resource, group: group.join('.') });
    });
    return {
      why,
      namespaces: [
        ...namespaces,
        ...controllers.flatMap(({ workload }) => workload.metadata.namespace ?? []),
      ],
    };
  });
  return (namespace, objects) =>
    found.find(({ namespaces }) => covers(namespaces, namespace))?.why ??
    (objects.some(isClusterPlugin) ? OF_CLUSTER : undefined);
}
