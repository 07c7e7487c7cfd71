/** Shared setup for the volume tests: CSI storage and an engine for both regions, PVCs, and writers of rows. */

import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim, applyTo, type ClaimOptions, untilBound } from '../../../hack/harness/csi-claims.ts';
import { installRegion } from '../../../hack/harness/install.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { readRows, startWriter, type Writer } from '../../../hack/harness/writer.ts';
import type { Rows } from '../../../hack/harness/writer-rows.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { at } from '../../../src/api/fields.ts';
import { type DRScenarioSpec, drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { millis } from '../../../src/domain/base/time.ts';
import { retentionPolicy } from '../../../src/domain/data/points/retention.ts';
import type { PvcDataState } from '../../../src/domain/data/volumes/pvc-data-state.ts';
import type { ApplyOutcome } from '../../../src/replication/apply-outcome.ts';
import type { CaptureResult, OpenPoint, PublishedPoint } from '../../../src/replication/engine.ts';
import type { ScenarioIdentity } from '../../../src/replication/scenario.ts';
import { SNAPSHOT } from '../../../src/replication/volumes/kinds.ts';
import { systemClock } from '../../../src/system/clock.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { listOf } from '../../../src/system/kube/requests.ts';
import type { Log } from '../../../src/system/runtime/log.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { type AllServices, nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { connect, quiet } from '../connect.ts';

export const signal = new AbortController().signal;

export interface VolumesWorld {
  readonly lab: Lab;
  readonly csi: LabCsi;
  readonly source: Cluster;
  readonly recovery: Cluster;
  readonly engine: AllServices;
  /**
   * Creates an engine on the same store with no in-memory state, as after a restart.
   * @param through wraps the store. Default: no wrapper
   * @param log Default: discards all messages
   */
  anotherEngine(through?: (store: Store) => Store, log?: Log): AllServices;
  /** Creates a namespace for one test in the source. `end` deletes it in both regions. */
  namespace(): Promise<string>;
  /** Starts a writer of rows. `end` stops it. */
  write(directory: string, rowsPerSecond?: number): Promise<Writer>;
  /** Stops and deletes what the tests started. The CSI drivers keep running. */
  end(): Promise<void>;
}

export async function volumesWorld(
  lab: Lab,
  options: {
    readonly backend: 'shared' | 'separate';
    readonly topology?: boolean;
    /** Whether the sidecars take group snapshots. @default true */
    readonly groups?: boolean;
    readonly listsSnapshots?: boolean;
    /** Limits the engine to the chart's RBAC permissions in both regions. Default: unrestricted */
    readonly chartRoles?: boolean;
  },
): Promise<VolumesWorld> {
  const { chartRoles = false, ...storage } = options;
  const csi = await ensureCsi(lab, { ...storage, progress: (line) => console.log(`lab: ${line}`) });
  const connectTo = async (part: 'source' | 'recovery') =>
    connect(lab[part], chartRoles ? await installRegion(lab[part], part, []) : undefined);
  const [source, recovery] = await Promise.all([connectTo('source'), connectTo('recovery')]);
  const directory = await mkdtemp(join(tmpdir(), 'antipode-volumes-'));
  const store = directoryStore(directory);
  const anotherEngine = (through = (real: Store) => real, log: Log = quiet) =>
    nativeEngine({ store: through(store), clock: systemClock, log, objective: 'e2e' });
  const run = Date.now().toString(36);
  const namespaces: string[] = [];
  const writers: Writer[] = [];
  return {
    lab,
    csi,
    source,
    recovery,
    engine: anotherEngine(),
    anotherEngine,
    namespace: async () => {
      const name = `vol-${run}-${namespaces.length}`;
      namespaces.push(name);
      await applyTo(lab.source, [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }]);
      // Pods are not admitted until the default ServiceAccount exists.
      const account = ['--for=create', 'serviceaccount/default', '--timeout=120s'];
      await lab.source.kubectl(['-n', name, 'wait', ...account]);
      return name;
    },
    write: async (path, rowsPerSecond = 200) => {
      const writer = await startWriter(path, { rowsPerSecond });
      writers.push(writer);
      return writer;
    },
    end: async () => {
      await Promise.all(writers.map((writer) => writer.stop()));
      csi.source.setFaults({});
      csi.recovery.setFaults({});
      const away = ['delete', 'namespace', ...namespaces, '--wait=false', '--ignore-not-found'];
      if (namespaces.length > 0) await Promise.all([lab.source.kubectl(away), lab.recovery.kubectl(away)]);
      await Promise.all([source.close(), recovery.close()]);
      await rm(directory, { recursive: true, force: true });
    },
  };
}

export const scenarioOf = (namespace: string): ScenarioIdentity => ({
  namespace: 'dr',
  name: namespace,
  uid: `uid-${namespace}`,
});

export function specOf(
  { lab }: Pick<VolumesWorld, 'lab'>,
  namespace: string,
  replication: Readonly<Record<string, unknown>> = {},
): DRScenarioSpec {
  return drScenarioSpec.parse({
    source: { region: lab.source.name },
    recovery: { region: lab.recovery.name },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: [namespace] },
    replication,
  });
}

/** Creates PVCs in the source, waits until they are bound, and returns their directories. */
export async function claims(
  { lab, csi }: VolumesWorld,
  namespace: string,
  names: readonly string[],
  options: ClaimOptions = {},
): Promise<readonly string[]> {
  await applyTo(
    lab.source,
    names.map((name) => aClaim({ namespace, name }, options)),
  );
  await Promise.all(names.map((name) => untilBound(lab.source, { namespace, name })));
  return Promise.all(names.map((name) => csi.source.volumePath(namespace, name)));
}

export function capture(
  { source, recovery }: VolumesWorld,
  engine: AllServices,
  spec: DRScenarioSpec,
): Promise<CaptureResult> {
  const [namespace = ''] = spec.resources.namespaces;
  return engine.capture(scenarioOf(namespace), spec, { source, recovery }, signal);
}

/** Captures and verifies a recovery point. @throws if either step fails */
export async function verifiedPoint(world: VolumesWorld, spec: DRScenarioSpec): Promise<PublishedPoint> {
  const { engine, source, recovery } = world;
  const result = await capture(world, engine, spec);
  if (result.kind !== 'captured') throw new Error(JSON.stringify(result));
  const verified = await engine.verify(result.point, spec, { source, recovery }, signal);
  if (verified.kind !== 'verified') throw new Error(JSON.stringify(verified));
  return result.point;
}

/** Restores each unit of a recovery point once, in order. */
export async function restore(
  { engine, recovery }: VolumesWorld,
  name: string,
  scenario: ScenarioIdentity,
): Promise<{ readonly point: OpenPoint; readonly outcomes: readonly ApplyOutcome[] }> {
  const point = await engine.open(name, signal);
  const outcomes: ApplyOutcome[] = [];
  for (const { objects } of point.manifest.units)
    outcomes.push(
      ...(await engine.restore(point, objects, scenario, recovery, { conflicts: 'Report' }, signal)),
    );
  return { point, outcomes };
}

/** Waits until a PVC's data is in the state `kind`. @throws DeadlineError with the last state */
export async function untilDataState(
  { engine, recovery }: VolumesWorld,
  point: OpenPoint,
  claim: string,
  kind: PvcDataState['kind'],
  seconds = 120,
): Promise<PvcDataState> {
  return waitFor({ what: `${claim} to be ${kind}`, seconds, every: 100 }, async () => {
    const evidence = (await engine.verifyVolumes(point, [claim], recovery, signal)).get(claim);
    if (evidence?.kind === kind) return evidence;
    throw new Error(JSON.stringify(evidence));
  });
}

/** Reads the rows from a PVC's volume in the recovery region. */
export async function restoredRows({ csi }: VolumesWorld, namespace: string, claim: string): Promise<Rows> {
  return readRows(await csi.recovery.volumePath(namespace, claim));
}

/** Lists the names of the objects of a kind that Antipode created for a scenario. */
export async function namesCreatedFor(
  cluster: LabCluster,
  kind: string,
  scenario: ScenarioIdentity,
): Promise<readonly string[]> {
  const selector = `antipode.dev/scenario=${scenario.namespace}.${scenario.name}`;
  const names = ['get', kind, '-A', '-l', selector, '-o', 'jsonpath={.items[*].metadata.name}'];
  return (await cluster.kubectl(names)).split(' ').filter((name) => name !== '');
}

/** Lists the snapshot handles in the storage backend, regardless of the objects in the clusters. */
export async function snapshotsInBackend({ csi }: VolumesWorld): Promise<ReadonlySet<string>> {
  return new Set(await readdir(join(csi.source.backend, 'snapshots')));
}

export const handlesOf = ({ manifest }: PublishedPoint): readonly string[] =>
  (manifest.volumes ?? []).flatMap(({ snapshot }) => snapshot?.handle ?? []);

/**
 * Prunes to the newest `keep` recovery points and collects garbage in both regions, as after a capture.
 * @returns the names of the removed recovery points
 * @throws if garbage collection reports a problem
 */
export async function pruneTo(
  { engine, source, recovery, lab }: VolumesWorld,
  namespace: string,
  keep: number,
): Promise<readonly string[]> {
  const points = await engine.list(scenarioOf(namespace), signal);
  const request = {
    listed: [],
    policy: retentionPolicy(specOf({ lab }, namespace, { keep })),
    verified: new Set(points.map(({ name }) => name)),
    use: async () => ({ inUse: new Map(), offered: new Set<string>(), undecided: undefined }),
  };
  const { removed } = await engine.prune(scenarioOf(namespace), request, signal);
  for (const region of [source, recovery]) {
    const problem = await engine.collectGarbage(scenarioOf(namespace), region, new Set(), signal);
    if (problem !== undefined) throw new Error(`garbage collection failed in ${region.name}: ${problem}`);
  }
  return removed;
}

/** Builds a Pod that mounts PVCs. */
export function aPod(namespace: string, name: string, uses: readonly string[]): object {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name },
    spec: {
      containers: [
        { name: 'app', image: 'app', volumeMounts: uses.map((one) => ({ name: one, mountPath: `/${one}` })) },
      ],
      volumes: uses.map((one) => ({ name: one, persistentVolumeClaim: { claimName: one } })),
    },
  };
}

/** The delay of the late snapshot. It is far above the resolution of snapshot timestamps. */
export const SNAPSHOT_DELAY = millis(200);

/** Wraps the source so that one PVC's snapshot is requested only after `count` other snapshots have been taken. */
export const withDelayedSnapshot = (claim: string, count: number, source: Cluster): Cluster => ({
  ...source,
  create: async (object, creating, options) => {
    const isLate = object.kind === 'VolumeSnapshot' && object.metadata.name.startsWith(claim);
    if (isLate) {
      const { namespace = '' } = object.metadata;
      await waitFor({ what: 'the other snapshots to be taken', seconds: 120 }, async () => {
        const others = await listOf(source, SNAPSHOT, { namespace }, creating);
        const areTaken = others.every((snapshot) => at(snapshot, 'status', 'creationTime') !== undefined);
        return areTaken && others.length === count ? others : undefined;
      });
      await systemClock.sleep(SNAPSHOT_DELAY, creating);
    }
    return source.create(object, creating, options);
  },
});
