/**
 * The applications of two teams, each in the namespace of its name.
 *
 * - `shop`: a Deployment with a busy and a quiet PVC. It calls `login`.
 * - `login`: a StatefulSet with a busy PVC.
 * - `blog`: the other team's Deployment, with a quiet PVC. It admits no connections.
 * - `site`: that team's Deployment without a PVC.
 * - `openshift`: like `login`, in a system namespace.
 */
import { arrayAt, at, type Fields, textAt } from '../../../src/api/fields.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import { ALL_APPLICATIONS, type Application, type Setup } from '../sequence.ts';

export const TEAMS = ['team-a', 'team-b'] as const;
export const TEAM_OF = {
  shop: 'team-a',
  login: 'team-a',
  blog: 'team-b',
  site: 'team-b',
  openshift: 'team-a',
} as const;
export const DEPENDENCIES = [{ dependent: 'shop', dependency: 'login' }] as const;
/** A volume is mounted under its name, and its first PVC has that name too. */
export const VOLUMES_OF = {
  shop: ['data', 'uploads'],
  login: ['data'],
  blog: ['uploads'],
  site: [],
  openshift: ['data'],
} as const;
/** The application writes to this volume all the time. */
export const BUSY_VOLUME = 'data';
export const APPLICATION_IMAGE = 'example/application';
/** A Deployment whose database is on an emptyDir. */
export const CACHE = 'keys';
export const CACHE_IMAGE = 'example/redis';
export const PORT = 8080;

/** The label of a StatefulSet whose replicas each have their own files, so that all of them count. */
export const SHARDED = 'sharded';

export const replicaVolume = (volume: string, ordinal: number): string =>
  ordinal === 0 ? volume : `${volume}-${ordinal}`;

export const podsWantedBy = (workload: ApiObject): number =>
  workload.metadata.labels?.[SHARDED] === undefined ? 1 : Number(at(workload, 'spec', 'replicas'));

export const applicationNamed = (name: string | undefined): Application | undefined =>
  ALL_APPLICATIONS.find((application) => application === name);

export const CLAIM_SPEC = {
  storageClassName: 'disk',
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
};

export function createClaim({ api }: ModelCluster, namespace: Application, name: string): void {
  api.create({ kind: 'PersistentVolumeClaim', metadata: { namespace, name }, spec: CLAIM_SPEC });
}

/** @param claims the PVC of each volume */
export const podSpec = (claims: ReadonlyMap<string, string>, container: Fields = {}): Fields => ({
  containers: [
    {
      ...container,
      name: 'main',
      image: APPLICATION_IMAGE,
      envFrom: [{ configMapRef: { name: 'settings' } }],
      volumeMounts: [...claims.keys()].map((name) => ({ name, mountPath: `/${name}` })),
    },
  ],
  volumes: [...claims].map(([name, claimName]) => ({ name, persistentVolumeClaim: { claimName } })),
});

export const workloadSpec = (app: string, pod: Fields): Fields => ({
  replicas: 1,
  selector: { matchLabels: { app } },
  template: { metadata: { labels: { app } }, spec: pod },
});

export const mounting = (volumes: readonly string[]): Fields =>
  podSpec(new Map(volumes.map((volume) => [volume, volume])));

export const statefulSetSpec = (name: string, volumes: readonly string[]): Fields => ({
  ...workloadSpec(name, { containers: mounting(volumes)['containers'] }),
  serviceName: name,
  volumeClaimTemplates: volumes.map((volume) => ({ metadata: { name: volume }, spec: CLAIM_SPEC })),
});

export function createWorkload(
  region: ModelCluster,
  namespace: Application,
  name: string,
  volumes: readonly string[],
): void {
  const metadata = { namespace, name };
  if (['login', 'openshift'].includes(namespace) && volumes.length > 0) {
    region.api.create({ kind: 'StatefulSet', metadata, spec: statefulSetSpec(name, volumes) });
    return;
  }
  for (const volume of volumes) createClaim(region, namespace, volume);
  const spec = { ...workloadSpec(name, mounting(volumes)), strategy: { type: 'Recreate' } };
  region.api.create({ kind: 'Deployment', metadata, spec });
}

export function deploy(region: ModelCluster, namespace: Application, setup: Setup): void {
  const { api } = region;
  const calls =
    namespace === 'shop' && setup.applications.includes('login')
      ? { LOGIN: `http://web.login.svc:${PORT}` }
      : {};
  if (namespace !== 'login' || setup.operatorScope === 'cluster')
    api.create({ kind: 'Namespace', metadata: { name: namespace } });
  api.create({
    kind: 'ConfigMap',
    metadata: { namespace, name: 'settings' },
    data: { VERSION: '0', ...calls },
  });
  api.create({
    kind: 'Service',
    metadata: { namespace, name: 'web' },
    spec: { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: PORT }] },
  });
  if (namespace === 'blog')
    api.create({
      kind: 'NetworkPolicy',
      metadata: { namespace, name: 'deny-all' },
      spec: { podSelector: {}, policyTypes: ['Ingress'] },
    });
  const name = setup.layout === 'operated' ? 'web' : 'main';
  if (namespace === 'login' && setup.addOn !== 'none')
    api.create({
      kind: 'Queue',
      metadata: { namespace, name },
      spec: { size: 1, dedicated: name === 'web' || undefined },
    });
  else if (namespace !== 'login' || setup.layout === 'single')
    createWorkload(region, namespace, 'web', VOLUMES_OF[namespace]);
}

/** The operator creates the Pod of such a Queue itself. */
export const isDedicated = (queue: ApiObject): boolean => at(queue, 'spec', 'dedicated') === true;

/** A move scales the workloads that its point lacks to zero. They no longer count. */
export const workloadsOf = ({ api }: ModelCluster, namespace: Application): ApiObject[] =>
  [
    ...api.all('Deployment', namespace),
    ...api.all('StatefulSet', namespace),
    ...api.all('Queue', namespace).filter(isDedicated),
  ].filter(({ spec }) => at(spec, 'replicas') !== 0);

/** The PVC that each volume of the application uses now. */
export function claimsOf(region: ModelCluster, application: Application): Map<string, string> {
  const claims = new Map<string, string>();
  for (const workload of workloadsOf(region, application)) {
    const { metadata, spec } = workload;
    if (isDedicated(workload)) claims.set(BUSY_VOLUME, 'data-web-0');
    for (const volume of arrayAt(spec, 'template', 'spec', 'volumes')) {
      const claim = textAt(volume, 'persistentVolumeClaim', 'claimName');
      if (claim !== undefined) claims.set(String(at(volume, 'name')), claim);
    }
    for (const template of arrayAt(spec, 'volumeClaimTemplates')) {
      const name = textAt(template, 'metadata', 'name') ?? '';
      for (let ordinal = 0; ordinal < podsWantedBy(workload); ordinal++)
        claims.set(replicaVolume(name, ordinal), `${name}-${metadata.name}-${ordinal}`);
    }
  }
  return claims;
}

export const runningWorkloads = (region: ModelCluster, application: Application): string[] =>
  region
    .runningPods()
    .flatMap(({ metadata }) => (metadata.namespace === application && metadata.labels?.['app']) || []);
