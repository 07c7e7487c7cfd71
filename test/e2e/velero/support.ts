/** Shared setup for the Velero engine tests: real Velero in both regions, the engine, and a sample application. */

import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { ensureVelero, type LabVelero } from '../../../hack/harness/velero.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { type DRScenarioSpec, drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { Clock } from '../../../src/domain/base/time.ts';
import type { Regions } from '../../../src/replication/engine.ts';
import type { PruneRequest } from '../../../src/replication/kept-points.ts';
import type { ScenarioIdentity } from '../../../src/replication/scenario.ts';
import { veleroEngine } from '../../../src/replication/velero/engine.ts';
import { settingsOf } from '../../../src/replication/velero/settings.ts';
import type { Clusters } from '../../../src/system/kube/cluster.ts';
import { unlimitedMemory } from '../../../src/system/memory/size-limits.ts';
import { s3Store } from '../../../src/system/store/s3.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { type AllServices, nativeEngine } from '../../support/services.ts';
import { withTestKey } from '../../support/store/keyring.ts';
import { clock, connect, silent } from '../engine/support.ts';

export const BUCKET = 'velero-engine';
/** Antipode's folder in the bucket; Velero's prefix is `dr/velero`. */
export const FOLDER = 'dr';
const CREDENTIALS = 's3';

export interface World {
  readonly lab: Lab;
  readonly velero: LabVelero;
  readonly store: Store;
  readonly native: AllServices;
  readonly engine: AllServices;
  readonly regions: Regions & { readonly recovery: NonNullable<Regions['recovery']> };
}

/** Starts both Velero servers on {@link BUCKET}. They know all kinds of an application that was deployed before. */
export async function veleroWorld(lab: Lab, features: readonly string[] = []): Promise<World> {
  const velero = await ensureVelero(lab, {
    bucket: BUCKET,
    prefix: `${FOLDER}/velero`,
    features,
    progress: (line) => console.log(`lab: ${line}`),
  });
  const store = storeOn(velero);
  const regions = { source: await connect(lab.source), recovery: await connect(lab.recovery) };
  return { lab, velero, store, regions, ...enginesOn(velero, store, regions) };
}

/** Creates engines with no in-memory state, as after a restart. */
export function enginesOn(
  velero: LabVelero,
  store: Store,
  regions: World['regions'],
  time: Clock = clock,
): Pick<World, 'native' | 'engine'> {
  const native = nativeEngine({ store, clock: time, log: silent });
  const settings = settingsOf(specFor(velero, ['any']));
  if (settings === undefined) throw new Error('a scenario with a bucket has settings');
  const clusters: Pick<Clusters, 'region'> = {
    region: (name) => ({
      kind: 'available',
      cluster: name === settings.sourceRegion ? regions.source : regions.recovery,
    }),
  };
  const deps = { native, store, clusters, clock: time, log: silent, memory: unlimitedMemory() };
  return { native, engine: { ...native, ...veleroEngine({ ...deps, objective: undefined }, settings) } };
}

export function storeOn({ s3 }: LabVelero): Store {
  const encoded = (text: string) => Buffer.from(text).toString('base64');
  const secrets = async () => ({
    accessKeyId: encoded(s3.accessKeyId),
    secretAccessKey: encoded(s3.secretAccessKey),
  });
  return withTestKey(
    s3Store(storeSpec(s3.endpoint), { secrets, clock, random: Math.random, proxyFor: () => undefined }),
  );
}

/** The value for spec.replication.store.s3. */
export const storeSpec = (endpoint: string) => ({
  bucket: BUCKET,
  prefix: FOLDER,
  region: 'us-east-1',
  endpoint,
  forcePathStyle: true,
  credentialsSecret: CREDENTIALS,
});

/** The Secret that {@link storeSpec} names. */
export const storeSecret = ({ accessKeyId, secretAccessKey }: LabVelero['s3']) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: CREDENTIALS, namespace: OPERATOR_NAMESPACE },
  stringData: { accessKeyId, secretAccessKey },
});

export function specFor(
  { s3 }: LabVelero,
  namespaces: readonly string[],
  replication: object = {},
): DRScenarioSpec {
  return drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces },
    replication: { engine: 'velero', store: { s3: storeSpec(s3.endpoint) }, ...replication },
  });
}

export const scenarioNamed = (name: string): ScenarioIdentity => ({
  namespace: 'dr',
  name,
  uid: `uid-of-${name}`,
});

/** A prune request that keeps the newest `keep` recovery points, with none in use. */
export const keeping = (keep: number): PruneRequest => ({
  listed: [],
  policy: { keep, maxAge: undefined, hourly: 0, daily: 0, weekly: 0, monthly: 0 },
  verified: new Set(),
  use: async () => ({ inUse: new Map(), offered: new Set(), undecided: undefined }),
});

/** Builds an application: configuration, a ServiceAccount with cluster-wide RBAC, a database and a frontend. */
export function application(namespace: string): readonly KubeObject[] {
  const object = (apiVersion: string, kind: string, name: string, rest: object): KubeObject => ({
    apiVersion,
    kind,
    metadata: { name, ...(kind.startsWith('Cluster') || kind === 'Namespace' ? {} : { namespace }) },
    ...rest,
  });
  const workload = (name: string, envFrom: readonly object[]) => ({
    spec: {
      replicas: 1,
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: {
          serviceAccountName: 'reader',
          containers: [{ name, image: 'example.com/app:1', envFrom }],
        },
      },
    },
  });
  const role = `${namespace}-reader`;
  const subjects = [{ kind: 'ServiceAccount', name: 'reader', namespace }];
  const rbac = 'rbac.authorization.k8s.io';
  return [
    object('v1', 'Namespace', namespace, {}),
    object('v1', 'ServiceAccount', 'reader', {}),
    object(`${rbac}/v1`, 'ClusterRole', role, {
      rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }],
    }),
    object(`${rbac}/v1`, 'ClusterRoleBinding', role, {
      subjects,
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role },
    }),
    object('v1', 'ConfigMap', 'settings', { data: { colour: 'green' } }),
    object('v1', 'Secret', 'password', { stringData: { password: 'correct horse' } }),
    object('v1', 'Service', 'db', { spec: { selector: { app: 'db' }, ports: [{ port: 5432 }] } }),
    object('apps/v1', 'Deployment', 'db', workload('db', [{ secretRef: { name: 'password' } }])),
    object('apps/v1', 'Deployment', 'web', workload('web', [{ configMapRef: { name: 'settings' } }])),
  ];
}

/** Deletes an application without waiting for its namespace to be gone. */
export async function removeApplication(cluster: LabCluster, namespace: string): Promise<void> {
  const away = ['--ignore-not-found', '--wait=false'];
  await cluster.kubectl(['delete', 'namespace', namespace, ...away]);
  await cluster.kubectl(['delete', 'clusterrole,clusterrolebinding', `${namespace}-reader`, ...away]);
}

/** Lists the names of Velero's objects of a kind, sorted. */
export async function veleroNames(cluster: LabCluster, kind: string): Promise<readonly string[]> {
  const names = ['-o', 'jsonpath={.items[*].metadata.name}'];
  const text = await cluster.kubectl(['-n', 'velero', 'get', `${kind}.velero.io`, ...names]);
  return text.split(' ').filter((name) => name !== '');
}

export async function phaseOf(cluster: LabCluster, kind: string, name: string): Promise<string> {
  const phase = ['-o', 'jsonpath={.status.phase}'];
  return cluster.kubectl(['-n', 'velero', 'get', `${kind}.velero.io`, name, ...phase]);
}
