/**
 * Proves that data gets from the source to the recovery region. A Pod writes a random text to a new volume, the
 * operator replicates it for a temporary scenario, and another Pod reads it from the pre-filled volume. Without a
 * recovery cluster, the mover's own check reads it back. The scenario has a folder of its own in the bucket, so that
 * no recovery finds it and its removal touches nothing else.
 */

import { type Fields, textAt } from '../../api/fields.ts';
import { type KubeObject, namespaceObject } from '../../api/object.ts';
import { CHECK_LABEL, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { API_VERSION, GROUP } from '../../api/v1alpha1/common.ts';
import { storedScenario } from '../../api/v1alpha1/stored.ts';
import { unusedVolumeFor } from '../../domain/data/volumes/volume-binding.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import { bucketOf } from '../../domain/objects/point-format/store-url.ts';
import { isDefaultStorageClass } from '../../domain/objects/storage-class.ts';
import { IGNORE_LABEL } from '../../domain/views/policy/generate.ts';
import { discardVolumeOf } from '../../replication/volumes/persistent-volumes.ts';
import type { Cluster, ListOptions } from '../../system/kube/cluster.ts';
import { type KindName, listOf } from '../../system/kube/requests.ts';
import {
  NAMESPACES,
  PERSISTENT_VOLUMES,
  PODS,
  PVCS,
  SCENARIOS,
  SECRETS,
  STORAGE_CLASSES,
} from '../../system/kube/resource-types.ts';
import { describeError } from '../../system/runtime/log.ts';
import { type Bucket, changeBucket } from './bucket.ts';
import { runCheckPod } from './check-pod.ts';
import { InstallError } from './error.ts';
import { givenFor, type InstallOptions } from './options.ts';
import type { Plan } from './plan.ts';
import type { Site } from './sites.ts';
import { progress, type Run, removeAll, waitUntil } from './wait.ts';

interface StorageClasses {
  readonly from: string;
  readonly to: string;
}

/** The fields of `spec.replication` that map one class to the other. */
export const classMapping = (classes: StorageClasses | undefined): Fields =>
  classes?.from === classes?.to ? {} : { transforms: [{ name: 'storage', storageClasses: [classes] }] };

/** Some disk types, such as Hyperdisk and EBS io2, provision nothing smaller than 4 GiB. */
const testClaim = (namespace: string, storageClassName: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace, name: 'data' },
  spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } },
});

const classFor = (classes: readonly KubeObject[], preferred?: string): string | undefined =>
  (
    classes.find(({ metadata }) => metadata.name === preferred || classes.length === 1) ??
    classes.find(isDefaultStorageClass)
  )?.metadata.name;

/** The source's default class, and the one that takes its place in the recovery region. @throws KubeError */
export async function defaultClasses(
  source: Site,
  recovery: Site,
  signal: AbortSignal,
): Promise<StorageClasses | undefined> {
  const from = classFor(await listOf(source.cluster, STORAGE_CLASSES, {}, signal));
  const to = classFor(await listOf(recovery.cluster, STORAGE_CLASSES, {}, signal), from);
  return from === undefined || to === undefined ? undefined : { from, to };
}

/** @throws InstallError, KubeError */
export async function chooseClasses(
  { source, recovery }: Plan,
  options: InstallOptions,
  signal: AbortSignal,
): Promise<StorageClasses> {
  const choose = async ({ cluster, role, context }: Site, preferred?: string): Promise<string> => {
    const classes = await listOf(cluster, STORAGE_CLASSES, {}, signal);
    const names = classes.map(({ metadata }) => metadata.name);
    const name = givenFor(role, options.storageClass).at(-1) ?? classFor(classes, preferred);
    const fix = `pass --storage-class ${role}:NAME (it has ${names.join(', ') || 'none'}), or --no-volume-check`;
    if (name === undefined || !names.includes(name))
      throw new InstallError(
        `${context} has no ${name === undefined ? 'default StorageClass' : `StorageClass ${name}`} for the test volume: ${fix}`,
      );
    const unused = unusedVolumeFor({
      claim: testClaim('', name),
      classes,
      volumes: await listOf(cluster, PERSISTENT_VOLUMES, {}, signal),
    });
    if (unused === undefined) return name;
    throw new InstallError(
      `${context} would bind the test volume to your unused PersistentVolume ${unused}: ${fix}`,
    );
  };
  const from = await choose(source.release.site);
  return { from, to: recovery ? await choose(recovery.release.site, from) : from };
}

const NAME_PREFIX = 'antipode-check-';
const selectorOf = (namespace: string, name: string) =>
  `${SCENARIO_LABEL}=${scenarioLabel({ namespace, name })}`;

/** The namespaces of test volumes. @throws KubeError */
export const findVolumeChecks = async (
  cluster: Cluster,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> =>
  (await listOf(cluster, NAMESPACES, { labelSelector: CHECK_LABEL }, signal)).filter(({ metadata }) =>
    metadata.name.startsWith(NAME_PREFIX),
  );

/** @param namespace that of the scenario. @throws InstallError, KubeError */
export async function checkVolume(
  plan: Plan,
  bucket: Bucket,
  classes: StorageClasses,
  namespace: string,
  run: Run,
): Promise<void> {
  try {
    await replicateVolume(plan, bucket, classes, namespace, run);
  } finally {
    // A failed cleanup must not hide the result.
    await removeVolumeChecks(plan, bucket, run).catch((error: unknown) =>
      progress(run, `note: the test volume remains until the next install (${describeError(error)})`),
    );
  }
}

async function replicateVolume(
  plan: Plan,
  { spec }: Bucket,
  classes: StorageClasses,
  namespace: string,
  run: Run,
): Promise<void> {
  const [{ source, recovery }, { signal }] = [plan, run];
  const name = `${NAME_PREFIX}${Math.floor(run.random() * 36 ** 8).toString(36)}`;
  const labels = { [CHECK_LABEL]: namespace };
  const { cluster } = source.release.site;
  await cluster.create(
    namespaceObject(name, {
      ...labels,
      [IGNORE_LABEL]: 'true',
      'pod-security.kubernetes.io/enforce': 'baseline',
    }),
    signal,
  );
  await cluster.create(testClaim(name, classes.from), signal);
  const write = `fs.writeFileSync('data/text', '${name}', { flush: true })`;
  await runCheckPod(source.release, { namespace: name, claim: 'data', script: write }, run);

  const prefix = [bucketOf(spec)?.prefix ?? [], name].flat().join('/');
  const objective = plan.operator.site.cluster;
  const scenario = {
    source: { region: source.name },
    recovery: { region: plan.recoveryName },
    objectives: { rpo: '15m', rto: '1h' },
    resources: { namespaces: [name] },
    replication: {
      store: changeBucket(spec, { prefix, ...(spec.s3 && { objectLock: undefined }) }),
      // The check reads the mover's pre-filled volume, whatever else the storage could do.
      volumes: { strategy: 'Mover' },
      ...classMapping(classes),
    },
    notify: [],
  };
  await objective.create(
    { apiVersion: API_VERSION, kind: SCENARIOS.kind, metadata: { namespace, name, labels }, spec: scenario },
    signal,
  );
  await waitUntil(run, async () => whyNotFilled(await objective.get(SCENARIOS, { namespace, name }, signal)));
  if (recovery === undefined) return;

  const filled = { namespace: MOVER_NAMESPACE, labelSelector: selectorOf(namespace, name) };
  const [claim] = await listOf(recovery.release.site.cluster, PVCS, filled, signal);
  if (claim === undefined)
    throw new InstallError(`the test volume has disappeared from ${recovery.name}: run this command again`);
  const read = `assert.equal(fs.readFileSync('data/text', 'utf8'), '${name}')`;
  await runCheckPod(
    recovery.release,
    { namespace: MOVER_NAMESPACE, claim: claim.metadata.name, script: read },
    run,
  );
}

function whyNotFilled(scenario: KubeObject | undefined): string | undefined {
  const {
    volumes: [volume] = [],
    conditions = [],
    noStandby,
  } = (scenario && storedScenario(scenario).status) ?? {};
  if (noStandby ? volume?.readBack?.at !== undefined : volume?.prefill?.state === 'Ready') return undefined;
  const failed = (wanted: string) =>
    conditions.find(({ type, status }) => type === wanted && status === 'False')?.message;
  if (failed('Accepted') !== undefined)
    throw new InstallError(
      `the operator rejects the test scenario: ${failed('Accepted')}. Fix that, or pass --no-volume-check`,
    );
  const cause = volume?.prefill?.message ?? failed('Replicated') ?? failed('VolumeDataProtected');
  return `the test volume has not arrived: ${cause ?? 'its first copy has not finished'}`;
}

/** The source's namespace is deleted last, so that an interrupted check is found again. @throws InstallError, KubeError, StoreError */
export async function removeVolumeChecks(plan: Plan, bucket: Bucket | undefined, run: Run): Promise<void> {
  const { signal } = run;
  const objective = plan.operator.site.cluster;
  const source = plan.source.release.site.cluster;
  // The mover's checks run in the source while there is no recovery cluster.
  const recovery = plan.recovery?.release.site.cluster ?? source;
  const removeListed = async (cluster: Cluster, kind: KindName, selection: ListOptions) =>
    removeAll(cluster, await listOf(cluster, kind, selection, signal), run);
  for (const check of await findVolumeChecks(source, signal)) {
    const [{ name }, namespace = ''] = [check.metadata, textAt(check, 'metadata', 'labels', CHECK_LABEL)];
    const labelSelector = selectorOf(namespace, name);
    const scenario = { apiVersion: API_VERSION, kind: SCENARIOS.kind, metadata: { namespace, name } };
    await removeAll(objective, [scenario], run);
    // The operator deletes a point's snapshots with it.
    await removeListed(objective, { group: GROUP, kind: 'RecoveryPoint' }, { namespace, labelSelector });
    const filled = { namespace: MOVER_NAMESPACE, labelSelector };
    await removeListed(recovery, PODS, { ...filled, labelSelector: CHECK_LABEL });
    for (const pvc of await listOf(recovery, PVCS, filled, signal))
      await discardVolumeOf(pvc, recovery, signal);
    for (const kind of [PODS, PVCS, SECRETS]) await removeListed(recovery, kind, filled);
    const store = bucket?.store;
    if (store === undefined) progress(run, `  You can delete the folder ${name} in the bucket.`);
    else for (const key of await store.list(`${name}/`, signal)) await store.remove(key, signal);
    for (const pvc of await listOf(source, PVCS, { namespace: name }, signal))
      await discardVolumeOf(pvc, source, signal);
    await removeAll(source, [check], run);
  }
}
