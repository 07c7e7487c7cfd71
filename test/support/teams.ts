/** Two teams in two in-memory regions, with the operator's own engine behind the access rules. */

import type { KubeObject } from '../../src/api/object.ts';
import type { StoreSpec } from '../../src/api/v1alpha1/dr-scenario-store.ts';
import { createScenarioAccess } from '../../src/controllers/scenario-access.ts';
import { OPEN_TO_ALL } from '../../src/domain/records/access/grant.ts';
import { locateStore } from '../../src/domain/records/scenario/defaults.ts';
import { clusterLimits } from '../../src/replication/restore/cluster-limits.ts';
import { createTransfers } from '../../src/replication/volumes/transfers.ts';
import { systemClock } from '../../src/system/clock.ts';
import type { Cluster, Principal } from '../../src/system/kube/cluster.ts';
import { unlimitedMemory } from '../../src/system/memory/size-limits.ts';
import { createSlots } from '../../src/system/runtime/slots.ts';
import { type MemoryCluster, memoryCluster } from './memory-cluster.ts';
import { silent } from './silent-log.ts';
import { directoryStore } from './store/directory-store.ts';

const RBAC = 'rbac.authorization.k8s.io';
const KINDS = {
  '': ['Namespace', 'Secret', 'ConfigMap', 'Service', 'ServiceAccount', 'Pod', 'PersistentVolume'],
  apps: ['Deployment'],
  [RBAC]: ['Role', 'RoleBinding', 'ClusterRole', 'ClusterRoleBinding'],
  'networking.k8s.io': ['NetworkPolicy'],
  'scheduling.k8s.io': ['PriorityClass'],
  'velero.io': ['Backup'],
  'kustomize.toolkit.fluxcd.io': ['Kustomization'],
};

/** Unlike a plain memory cluster, it knows which kinds are cluster-scoped, and filters lists. */
export function aTeamRegion(name: string): MemoryCluster {
  const region = memoryCluster(name, KINDS);
  const { cluster } = region;
  const discover: Cluster['discover'] = async (signal) =>
    (await cluster.discover(signal)).map((type) => ({
      ...type,
      namespaced: !/^(Namespace|Cluster|PersistentVolume|Priority)/.test(type.kind),
    }));
  return {
    ...region,
    cluster: {
      ...cluster,
      discover,
      typeFor: async ({ kind }, signal) => (await discover(signal)).find((type) => type.kind === kind),
      raw: async () => 'ok',
      get: (type, key, signal) => cluster.get(type, type.namespaced ? key : { name: key.name }, signal),
      list: async (type, options, signal) => {
        const { items, resourceVersion } = await cluster.list(type, options, signal);
        return { items: items.filter((object) => options.keep?.(object) !== false), resourceVersion };
      },
    },
  };
}

/** An application with a Secret, and a ClusterRole that an administrator has bound to it. */
export function teamObjects(namespace: string): readonly KubeObject[] {
  const object = (apiVersion: string, kind: string, name: string, body: object = {}): KubeObject => ({
    apiVersion,
    kind,
    ...body,
    metadata: {
      name,
      annotations: { origin: btoa(namespace) },
      ...(!/^(Namespace|Cluster)/.test(kind) && { namespace }),
    },
  });
  const rules = [{ apiGroups: [''], resources: ['nodes'], verbs: ['list'] }];
  const container = { name: 'web', image: 'web', command: ['list'], env: [{ name: 'MODE', value: 'list' }] };
  const pod = {
    serviceAccountName: 'web',
    containers: [container],
    volumes: [{ name: 'v', hostPath: { path: '/nodes' } }],
  };
  return [
    object('v1', 'Namespace', namespace),
    object('v1', 'Secret', 'db', { data: { password: btoa(`password of ${namespace}`) } }),
    object('v1', 'ServiceAccount', 'web'),
    object('v1', 'Service', 'web', { spec: { selector: { app: 'web' } } }),
    object('apps/v1', 'Deployment', 'web', {
      spec: { template: { metadata: { labels: { app: 'web' } }, spec: pod } },
    }),
    object(`${RBAC}/v1`, 'Role', 'web', { rules }),
    object(`${RBAC}/v1`, 'ClusterRole', namespace, { rules }),
    object(`${RBAC}/v1`, 'ClusterRoleBinding', namespace, {
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: namespace },
      subjects: [{ kind: 'ServiceAccount', namespace, name: 'web' }],
    }),
  ];
}

/** @param storeDir holds every store, whatever the spec names */
export function teamWorld(storeDir: string, policy = OPEN_TO_ALL) {
  const [west, north] = [aTeamRegion('west'), aTeamRegion('north')];
  /** `spec.access` by region. Tests change it. */
  const rules = new Map<string, unknown>([
    ['west', undefined],
    ['north', undefined],
  ]);
  const [clock, store] = [systemClock, directoryStore(storeDir)];
  const opened: StoreSpec[] = [];
  const access = createScenarioAccess({
    mirrors: undefined,
    memory: unlimitedMemory(),
    clusters: {
      objective: west.cluster,
      region: (name) => ({ kind: 'available', cluster: (name === 'west' ? west : north).cluster }),
    },
    regions: () =>
      [...rules].map(([name, written]) => ({
        apiVersion: 'antipode.dev/v1alpha1',
        kind: 'RegionHealth',
        metadata: { name },
        spec: { access: written, managementCluster: {} },
      })),
    stores: {
      place: ({ replication }) => locateStore(replication.store, { directory: storeDir }),
      locate: (recorded) => locateStore(recorded, { directory: storeDir }),
      at: (place) => {
        opened.push(place);
        return store;
      },
    },
    moverServices: {
      secrets: async () => undefined,
      random: Math.random,
      slots: createSlots(),
      transfers: createTransfers(clock, () => undefined),
      renewals: new Map(),
      autoscalingOf: () => undefined,
    },
    limits: clusterLimits(clock),
    objective: undefined,
    log: silent,
    policy,
    storeDir,
    clock,
  });
  const client = (region: string, principal: Principal): Cluster => {
    const found = access.clusters.region(region, principal);
    if (found.kind === 'unavailable') throw new Error(found.message);
    return found.cluster;
  };
  return { west, north, rules, access, client, opened };
}
