/** Tests the whole scenario reconcile against an in-memory objective cluster and a fake engine. */

import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { partialEngine, servicesOf } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import type { KubeObject } from '../../api/object.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import { type DRScenarioStatus, drScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';

import { findCondition } from '../../domain/base/conditions.ts';
import { seconds, toRfc3339 } from '../../domain/base/time.ts';
import { OPEN_TO_ALL } from '../../domain/records/access/grant.ts';
import type { DryRunProgress } from '../../replication/apply-outcome.ts';
import type { PublishedPoint } from '../../replication/engine.ts';
import type { KeptPoint, PointSummary } from '../../replication/kept-points.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import { scenarioMetrics } from '../../reporting/metrics/scenario-metrics.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { orAborted } from '../../system/runtime/deadline.ts';
import { createRegionOrder } from '../region-order.ts';
import { runCapture } from './capture/capture.ts';
import { createCaptures } from './capture/capture-queue.ts';
import { createNamespacePoller } from './capture/missing-namespace-poller.ts';
import { drScenarioReconciler } from './controller.ts';
import { createFeasibilityJob, feasibilityFeature } from './feasibility/feature.ts';
import { createDiscovery } from './points/discovery.ts';
import { discoveryFeature } from './points/features.ts';
import { createPacing } from './requeue.ts';

const key = { namespace: 'dr', name: 'shop' };
const summaryOf = ({ manifest, digest }: PublishedPoint, scenario: ScenarioIdentity): PointSummary => ({
  name: manifest.name,
  capturedAt: manifest.capturedAt,
  objects: manifest.objects.length,
  bytes: manifest.archive.bytes,
  digest,
  claimsWithData: 0,
  claims: 0,
  scenario,
  sourceRegion: manifest.sourceRegion,
});
const signal = new AbortController().signal;

const regionHealth = (name: string, verdict: string): KubeObject => ({
  apiVersion: API_VERSION,
  kind: 'RegionHealth',
  metadata: { name },
  spec: { region: `${name}-1`, clusterRef: { secretName: name } },
  status: { verdict },
});

/** The settings that a test may change between reconciles. */
interface World {
  isGone: boolean;
  source: string;
  /** Runs before a status write returns. */
  meanwhile: () => Promise<unknown>;
  /** The fate of status writes. `lost` applies once, and `refused` until it is changed. */
  writes: 'taken' | 'lost' | 'refused';
  proof: 'passed' | 'failed';
  /** The source's API server is unreachable. */
  isDead: boolean;
  /** Namespaces that the source does not have; without them nothing is selected. */
  absent: readonly string[];
  /** Names of points that the store has lost. */
  missing: readonly string[];
  /** The points that an earlier, lost scenario left in the store. */
  found: readonly KeptPoint[];
  /** PVCs that were bound after the last capture. */
  urgentChange: string | undefined;
  /** What the verification of a point could not check. */
  warnings: readonly string[];
  /** Overrides the scenario's status. */
  active: { readonly activeRegion?: string };
}

/** @param rehearse returns or throws the result of the dry run */
function running(rehearse: (signal: AbortSignal) => DryRunProgress | Promise<DryRunProgress>) {
  const clock = manualClock();
  let status: object = {};
  const inputs: World = {
    isGone: false,
    source: 'Healthy',
    meanwhile: async () => undefined,
    writes: 'taken',
    proof: 'passed',
    isDead: false,
    absent: [],
    missing: [],
    found: [],
    urgentChange: undefined,
    warnings: [],
    active: {},
  };
  const scenario = (): KubeObject => ({
    apiVersion: API_VERSION,
    kind: 'DRScenario',
    metadata: { ...key, uid: 'uid-1', generation: 1 },
    spec: shopSpec,
    status: { ...status, ...inputs.active },
  });
  const points = memoryCluster('objective', { 'antipode.dev': ['RecoveryPoint'] });
  const objective = partialCluster('objective', {
    get: async ({ kind }) => (kind === 'DRScenario' && !inputs.isGone ? scenario() : undefined),
    list: async (type, options, stop) => {
      if (type.kind === 'RecoveryPoint') return points.cluster.list(type, options, stop);
      const { kind } = type;
      return {
        items:
          kind === 'RegionHealth'
            ? [regionHealth('eu-west', inputs.source), regionHealth('eu-north', 'Healthy')]
            : [],
        resourceVersion: '1',
      };
    },
    apply: async (object, options, stop) => {
      if (object.kind === 'RecoveryPoint') return points.cluster.apply(object, options, stop);
      const { writes, meanwhile } = inputs;
      await meanwhile();
      if (writes === 'refused') throw new KubeError('Invalid', 'status.x: no', { cluster: 'objective' });
      inputs.writes = 'taken';
      if (writes === 'lost') throw new KubeError('Unreachable', 'no answer', { cluster: 'objective' });
      if (object.kind === 'DRScenario') status = Object(JSON.parse(JSON.stringify(object['status'])));
      return object;
    },
    create: (object, stop) => points.cluster.create(object, stop),
    mergePatch: (type, its, patch, stop) => points.cluster.mergePatch(type, its, patch, stop),
    remove: (type, its, stop) => points.cluster.remove(type, its, stop),
  });
  const units = ['Deployment.apps/shop/web'];
  const manifest = { ...manifestOf({ units }), capturedAt: toRfc3339(clock.now()) };
  const published = { manifest, digest: 'sha256:m' };
  /** Newest first. */
  const stored: PublishedPoint[] = [];
  let made = 0;
  const unexpected = (): never => {
    throw new Error('not part of this test');
  };
  const engine = partialEngine({
    manifest: async (name) => stored.find((point) => point.manifest.name === name)?.manifest,
    capture: async () => {
      if (inputs.isDead) throw new KubeError('Unreachable', 'eu-west: no answer', { cluster: 'eu-west' });
      if (inputs.absent.length > 0) return { kind: 'nothing-selected', missingNamespaces: inputs.absent };
      made += 1;
      inputs.urgentChange = undefined;
      const now = toRfc3339(clock.now());
      stored.unshift({ ...published, manifest: { ...manifest, name: `p${made}`, capturedAt: now } });
      return { kind: 'captured', point: stored[0] ?? published };
    },
    urgentChange: () => inputs.urgentChange,
    verify: async () =>
      inputs.proof === 'passed'
        ? {
            kind: 'verified',
            at: clock.now(),
            compared: 1,
            changedSince: 0,
            warnings: inputs.warnings,
            restored: [],
          }
        : { kind: 'mismatch', differences: ['Deployment/shop/web is missing'] },
    list: async () => inputs.found,
    prune: async (owner, { verified }) => {
      const known = stored.map((point) => summaryOf(point, owner));
      const proven = known.find(({ name }) => verified.has(name));
      const kept = known.filter(
        (point, index) => !inputs.missing.includes(point.name) && (index === 0 || point === proven),
      );
      const names = new Set(kept.map(({ name }) => name));
      stored.splice(0, stored.length, ...stored.filter((point) => names.has(point.manifest.name)));
      const missing = { points: inputs.missing, message: `lost: ${inputs.missing.join(', ')}` };
      return { kept, removed: [], ...(inputs.missing.length === 0 ? {} : { missing }) };
    },
    open: async () => ({ ...published, object: () => undefined }),
    dryRun: async (_point, _scenario, _target, _before, _budget, stop) => rehearse(stop),
  });
  const predictions: (number | undefined)[] = [];
  const events: string[] = [];
  const cleared: (string | undefined)[] = [];
  const spared = new Set<string>();
  const registry = new Registry();
  const metrics = scenarioMetrics(registry, clock);
  const ignore = (): void => undefined;
  const woken = { reviews: 0, scenarios: 0 };
  const forgotten: string[] = [];
  const regional: Partial<Cluster> = {
    get: async (_type, { name }) =>
      inputs.absent.includes(name) ? undefined : { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
  };
  const common = {
    clusters: {
      objective,
      region: (name: string) => ({
        kind: 'available' as const,
        cluster: partialCluster(name, { discover: async () => [], ...regional }),
      }),
    },
    ...servicesOf(() => engine),
    outlines: new Map(),
    store: () => directoryStore('/unused'),
    stores: { directory: '/points' },
    namespace: 'antipode-system',
    objective,
    cachedObjective: objective,
    keyring: async () => undefined,
    removed: new Set<string>(),
    clock,
    log: silent,
  };
  const reviews = createFeasibilityJob({
    ...common,
    storeAt: common.store,
    queue: { add: () => void (woken.reviews += 1) },
    callers: { add: () => void (woken.scenarios += 1) },
  });
  const namespacePoller = createNamespacePoller({
    ...common,
    queue: { add: ignore },
    callers: { add: ignore },
  });
  const finds = createDiscovery({ ...common, queue: { add: ignore }, callers: { add: ignore } });
  const captures = createCaptures({
    queue: { add: ignore },
    callers: { add: () => void (ended += 1) },
    clock,
    run: (request, stop) =>
      runCapture(request, { ...common, objective, announcer: { announce: unexpected } }, stop),
  });
  let ended = 0;
  const watched = { regions: () => [], scenarios: () => [], executions: () => [] };
  const reconcile = drScenarioReconciler({
    ...common,
    objective,
    objectiveRegion: async () => 'us-east-1',
    accessPolicy: OPEN_TO_ALL,
    events: { record: (_, type, reason) => void events.push(`${type} ${reason}`) },
    metrics: {
      ...metrics,
      scenarioState: ignore,
      drTest: ignore,
      scenario: (name, facts) => {
        predictions.push(facts.predictedRto);
        metrics.scenario(name, facts);
      },
    },
    jobs: {
      captures,
      namespacePoller,
      databasePoller: { poll: (_key, _inputs, history) => history, cancel: ignore },
      features: [
        { feature: feasibilityFeature, job: reviews },
        { feature: discoveryFeature, job: finds },
      ],
      deletionChecks: { check: () => undefined, cancel: ignore },
      ownerRecords: { resultOf: () => undefined, start: () => undefined, cancel: ignore },
      standingOrders: { start: () => undefined, resultOf: () => undefined, cancel: () => undefined },
      moveRecords: {
        resultOf: () => undefined,
        start: () => ({
          records: [],
          unusable: [],
          seen: new Map(),
          needsRepair: false,
          writeProblem: undefined,
          problem: undefined,
          refreshAfter: seconds(5),
        }),
        cancel: ignore,
      },
      garbageCollection: {
        resultOf: () => undefined,
        start: (_, request) => {
          cleared.push(request?.point);
          for (const name of request?.listed ?? []) spared.add(name);
          return undefined;
        },
        cancel: ignore,
      },
      fenceGuard: { resultOf: () => undefined, start: () => undefined, cancel: ignore },
      fencing: {
        resultOf: () => undefined,
        start: () => ({
          placement: undefined,
          state: undefined,
          denials: [],
          fences: ['eu-west', 'eu-north'].map((region) => ({ region, closable: true, lacks: [] })),
        }),
        hasChecked: () => true,
        isStarting: () => false,
        cancel: ignore,
      },
    },
    regionOrder: createRegionOrder({
      watched,
      clusters: { objective, region: unexpected },
      clock,
      queue: { addAfter: ignore },
    }),
    owners: { standingOf: () => undefined, shortfallOf: () => undefined, successorAsOf: () => undefined },
    pacing: createPacing({ add: ignore }),
    transfers: { of: () => [] },
    engines: {
      expect: () => undefined,
      releaseLogs: ignore,
      forget: ({ namespace, name }) => void forgotten.push(`${namespace}/${name}`),
    },
  });
  return {
    points,
    clock,
    predictions,
    events,
    cleared,
    spared,
    stored: () => stored.map(({ manifest: { name } }) => name),
    /** Reads the scenario's RPO metric. */
    rpo: async (kind: 'target' | 'current') => {
      const line = new RegExp(`^antipode_rpo_seconds\\{.*kind="${kind}"\\} (\\S+)$`, 'm');
      return Number(line.exec(await registry.metrics())?.[1]);
    },
    woken,
    forgotten,
    change: (changes: Partial<typeof inputs>) => Object.assign(inputs, changes),
    review: () => reviews.reconcile(key, signal),
    look: () => finds.reconcile(key, signal),
    lookForNamespaces: () => namespacePoller.reconcile(key, signal),
    capture: () => captures.reconcile(key, signal),
    /** Advances the clock and reconciles. A capture that this starts is finished and published. */
    pass: async (later = seconds(1)): Promise<DRScenarioStatus> => {
      await clock.advance(later);
      await reconcile(key, signal);
      const before = ended;
      await captures.reconcile(key, signal);
      if (ended > before) await reconcile(key, signal);
      return drScenarioStatus.parse(status);
    },
  };
}

const everything: DryRunProgress = {
  done: 1,
  total: 1,
  accepted: 1,
  unchecked: new Map(),
  findings: [],
  added: [],
};

const feasible = ({ conditions = [] }: DRScenarioStatus) => findCondition(conditions, 'Feasible');
const silence = (stop: AbortSignal): Promise<never> => orAborted(new Promise<never>(() => undefined), stop);

it('captures first, starts the dry run, and reports its result in a later reconcile', async () => {
  const { pass, review, predictions, woken } = running(() => everything);

  const captured = await pass();
  expect(captured.phase).toBe('Protected');
  expect(feasible(captured)?.status).toBe('Unknown');
  expect(woken).toEqual({ reviews: 1, scenarios: 0 });

  expect(await review()).toEqual({ kind: 'done' });
  expect(woken.scenarios).toBe(1);
  const reviewed = await pass();
  expect(feasible(reviewed)).toMatchObject({ status: 'True', reason: 'Feasible' });
  expect(reviewed.rto).toMatchObject({ basis: 'prior' });
  expect(predictions.at(-1)).toBe(reviewed.rto?.predictedP95Millis);

  // The result is unchanged, so the scenario is not queued again.
  await review();
  expect(woken.scenarios).toBe(1);
});

it('stays protected, with feasibility unknown, when the recovery cluster is unreachable', async () => {
  const { pass, review } = running(() => {
    throw new KubeError('Unreachable', 'eu-north: no answer', { cluster: 'eu-north' });
  });

  await pass();
  await review();
  const status = await pass();

  expect(status.phase).toBe('Protected');
  expect(findCondition(status.conditions ?? [], 'Replicated')?.status).toBe('True');
  expect(feasible(status)).toMatchObject({
    status: 'Unknown',
    reason: 'NoDryRun',
    message: expect.stringContaining('eu-north: no answer'),
  });
});

it('continues the dry run across passes until it is complete', async () => {
  const answers = [{ ...everything, total: 3 }, { ...everything, done: 2, total: 3 }, everything];
  const { pass, review } = running(() => answers.shift() ?? everything);

  await pass();
  const seen: (readonly [string, string | undefined])[] = [];
  for (const _ of [1, 2, 3]) seen.push([(await review()).kind, feasible(await pass())?.reason]);

  expect(seen).toEqual([
    ['after', 'NoDryRun'],
    ['after', 'NoDryRun'],
    ['done', 'Feasible'],
  ]);
});

it('reconciles without delay while a feasibility check hangs on the recovery cluster', async () => {
  const { pass, review, clock } = running(silence);
  await pass();
  const stuck = review();

  // The clock advances only one second per reconcile, so one that waited for the check would never finish.
  for (const _ of [1, 2, 3]) expect((await pass()).phase).toBe('Protected');
  expect(feasible(await pass())?.reason).toBe('NoDryRun');

  await clock.advance(seconds(10));
  await stuck;
  expect(feasible(await pass())?.message).toContain('eu-north did not respond in time');
});

it.each([
  ['the source may be lost', { source: 'Unreachable' }],
  ['the scenario is gone', { isGone: true }],
])('aborts a running feasibility check when %s', async (_, change) => {
  const { pass, review, change: changeWorld, woken } = running(silence);
  await pass();
  const stuck = review();

  changeWorld(change);
  await pass();

  expect(await stuck).toEqual({ kind: 'done' });
  expect(await review()).toEqual({ kind: 'done' });
  expect(woken.scenarios).toBe(0);
});

it.each([
  ['it is gone', { isGone: true }],
  ['it is failed over', { active: { activeRegion: 'eu-north' } }],
])('drops the capture cache of a scenario when %s', async (_, change) => {
  const { pass, change: changeWorld, forgotten } = running(() => everything);
  await pass();
  expect(forgotten).toEqual([]);

  changeWorld(change);
  await pass();

  expect(new Set(forgotten)).toEqual(new Set(['dr/shop']));
});

it('publishes a point in the next reconcile after a failed status write', async () => {
  const { pass, change, stored } = running(() => everything);
  await pass();
  change({ writes: 'lost' });

  await expect(pass(seconds(60))).rejects.toThrow('no answer');
  const status = await pass();

  expect(status.recoveryPoint?.name).toBe('p2');
  expect(status.replication?.consecutiveFailures).toBe(0);
  expect(stored()).toEqual(['p2']);
});

it('publishes a capture that starts and ends while the status is being written', async () => {
  const { pass, change, capture, stored } = running(() => everything);
  change({ meanwhile: capture });

  await pass();
  const status = await pass();

  expect(status.recoveryPoint?.name).toBe('p1');
  expect(stored()).toEqual(['p1']);
});

it('keeps capturing, and records an Event, while the API server rejects its status', async () => {
  const { pass, change, stored, events } = running(() => everything);
  await pass();
  change({ writes: 'refused' });

  await pass(seconds(60));
  await pass(seconds(60));
  expect(stored()[0]).toBe('p3');
  expect(events).toContain('Warning StatusRefused');

  change({ writes: 'taken' });
  const status = await pass(seconds(60));
  expect(status.recoveryPoint?.name).toBe('p4');
});

it('prunes points that fail verification, collects their leftovers, and keeps the newest verified one', async () => {
  const { pass, change, stored, cleared } = running(() => everything);
  await pass();
  change({ proof: 'failed' });

  const names = new Set<string | undefined>();
  for (const _ of [1, 2, 3, 4]) names.add((await pass(seconds(60))).recoveryPoint?.name);

  expect([...names]).toEqual(['p1']);
  expect(stored()).toEqual(['p5', 'p1']);
  expect(cleared).toEqual(expect.arrayContaining(['p1', 'p2', 'p3', 'p4', 'p5']));
});

it('keeps the leftovers of missing points, and reports them in the status and in one Event', async () => {
  const { pass, change, events, spared } = running(() => everything);
  await pass();
  spared.clear();
  change({ missing: ['p1'] });

  const statuses = [await pass(seconds(60)), await pass(seconds(60))];

  for (const { missingPoints, recoveryPoints, replication } of statuses) {
    expect(missingPoints).toMatchObject([{ name: 'p1', verifiedAt: expect.any(String) }]);
    expect(recoveryPoints?.map(({ name }) => name)).not.toContain('p1');
    expect(replication?.lastMessage).toMatch(/; lost: p1$/);
  }
  expect([...spared].toSorted()).toEqual(['p1', 'p2', 'p3']);
  expect(events.filter((event) => event === 'Warning RecoveryPointsMissing')).toHaveLength(1);
});

it('reports a missed RPO in the condition, an Event and the metric, keeps retrying, and reports recovery', async () => {
  const { pass, change, events, rpo } = running(() => everything);
  const breaches = () => events.filter((event) => event === 'Warning RecoveryPointTooOld').length;
  const protection = ({ conditions = [] }: DRScenarioStatus) => findCondition(conditions, 'Protected');
  expect(protection(await pass())?.status).toBe('True');
  change({ isDead: true });

  const failing = await pass(seconds(50));
  expect(protection(failing)?.status).toBe('True');
  expect(await rpo('current')).toBeLessThan(await rpo('target'));
  expect(breaches()).toBe(0);

  const broken = await pass(seconds(20));
  expect(broken.phase).toBe('AtRisk');
  expect(protection(broken)).toMatchObject({ status: 'False', reason: 'RecoveryPointTooOld' });
  expect(breaches()).toBe(1);
  expect(await rpo('current')).toBeGreaterThan(await rpo('target'));
  const later = await pass(seconds(40));
  expect(later.replication?.consecutiveFailures).toBeGreaterThan(
    broken.replication?.consecutiveFailures ?? 0,
  );
  // Once only, however long it lasts.
  expect(breaches()).toBe(1);

  change({ isDead: false });
  events.length = 0;
  expect(protection(await pass(seconds(40)))?.status).toBe('True');
  expect(events).toContain('Normal RecoveryPointVerified');
  expect(await rpo('current')).toBeLessThan(await rpo('target'));
});

it('lists the stored points of a scenario recreated while its source is down, and explains their use', async () => {
  const { pass, look, change } = running(() => everything);
  const found = {
    name: 'of-lost',
    capturedAt: '2026-01-01T00:00:00.000Z',
    objects: 1,
    bytes: 1,
    digest: 'sha256:of-lost',
    claimsWithData: 0,
    claims: 0,
    scenario: { ...key, uid: 'lost' },
    sourceRegion: 'eu-west',
    foreign: true as const,
  };
  change({ source: 'Failed', isDead: true, found: [found] });

  await pass();
  await look();
  const status = await pass();

  expect(status).toMatchObject({ phase: 'Protecting', recoveryPoints: [{ name: 'of-lost', foreign: true }] });
  expect(status.recoveryPoint).toBeUndefined();
  expect(findCondition(status.conditions ?? [], 'Protected')).toMatchObject({
    status: 'False',
    reason: 'NoRecoveryPoint',
    message: expect.stringMatching(
      /store has of-lost from 2026-01-01.* manually created DRExecution can use it/,
    ),
  });

  change({ source: 'Healthy', isDead: false, found: [] });
  expect(await pass(seconds(60))).toMatchObject({ phase: 'Protected', recoveryPoint: { name: 'p1' } });
});

it('protects a selected namespace within seconds of its creation, despite earlier backoff', async () => {
  const { pass, change, lookForNamespaces } = running(() => everything);
  change({ absent: ['shop'] });
  for (const pause of [1, 5, 20, 40]) await pass(seconds(pause));
  await lookForNamespaces();
  const missed = await pass();
  expect(missed).toMatchObject({ phase: 'Protecting', replication: { consecutiveFailures: 4 } });

  change({ absent: [] });
  await lookForNamespaces();
  expect((await pass()).phase).toBe('Protected');
});

it('captures a new PVC without waiting for the RPO, and names it until then', async () => {
  const { pass, change } = running(() => everything);
  await pass();
  change({ urgentChange: 'PersistentVolumeClaim/shop/data was bound after the last capture' });

  expect(await pass()).toMatchObject({
    recoveryPoint: { name: 'p1' },
    replication: { nextReason: expect.stringContaining('shop/data') },
  });
  expect((await pass(seconds(30))).recoveryPoint?.name).toBe('p2');
  expect((await pass(seconds(31))).recoveryPoint?.name).toBe('p2');
});

it('does not report every warning of a capture as an unknown dependency', async () => {
  const { pass, change, events } = running(() => everything);
  change({ warnings: ['no volume was restored'] });

  await pass();

  expect(events).toContain('Warning CaptureWarning');
  expect(events).not.toContain('Warning UnknownDependency');
});

it('captures as soon as the source recovers, however long it was down', async () => {
  const { pass, change } = running(() => everything);
  await pass();
  change({ isDead: true, source: 'Unreachable' });
  for (const pause of [60, 60, 60]) await pass(seconds(pause));
  const before = (await pass()).replication?.consecutiveFailures;
  expect(before).toBe(3);

  change({ isDead: false, source: 'Healthy' });
  expect((await pass(seconds(3))).replication?.consecutiveFailures).toBe(0);
});

const named = (points: ReturnType<typeof running>['points']) =>
  points.all({ group: 'antipode.dev', kind: 'RecoveryPoint' }).map(({ metadata: { name } }) => name);

it('has an object for each recovery point, and none for what retention drops', async () => {
  const { pass, points } = running(() => everything);
  await pass();
  expect(points.objects.get('RecoveryPoint.antipode.dev/dr/p1')).toMatchObject({
    metadata: { finalizers: ['antipode.dev/recovery-point'], labels: { 'antipode.dev/scenario': 'dr.shop' } },
    spec: { scenario: 'shop' },
    status: {
      verifiedAt: expect.any(String),
      store: { filesystem: { path: '/points' } },
      sourceRegion: 'eu-west',
    },
  });

  await pass(seconds(60));
  expect(named(points)).toEqual(['p2']);
});

it('recreates a lost RecoveryPoint object from the status', async () => {
  const { pass, points, change } = running(() => everything);
  await pass();
  change({ active: {}, isDead: true });
  const [object] = points.all({ group: 'antipode.dev', kind: 'RecoveryPoint' });
  points.remove('RecoveryPoint.antipode.dev/dr/p1');

  expect((await pass()).recoveryPoints).toMatchObject([{ name: 'p1', verifiedAt: expect.any(String) }]);
  expect(named(points)).toEqual(['p1']);
  expect(object?.metadata.name).toBe('p1');
});
