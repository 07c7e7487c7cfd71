/** Fixtures for the execution controller's tests: a running execution, no-op dependencies and a stub engine. */

import type { DRExecutionStatus, StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { type ExecutionDeps, standaloneDeps } from '../../../src/controllers/dr-execution/deps.ts';
import type { ActWorld } from '../../../src/controllers/dr-execution/gather.ts';
import { platformReads } from '../../../src/controllers/shared-controllers.ts';
import { type Clock, instant, tick } from '../../../src/domain/base/time.ts';
import { OPEN_TO_ALL } from '../../../src/domain/records/access/grant.ts';
import type { ApplyOutcome } from '../../../src/replication/apply-outcome.ts';
import type { OpenPoint } from '../../../src/replication/engine.ts';
import type { KeptPoint } from '../../../src/replication/kept-points.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { ADMISSION_POLICIES, ADMISSION_POLICY_BINDINGS } from '../../../src/system/kube/resource-types.ts';
import { onAbort } from '../../../src/system/runtime/deadline.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { RELEASE_SERIES } from '../../../src/system/version.ts';
import { manifestOf } from '../execution/manifest.ts';
import { memoryCluster } from '../memory-cluster.ts';
import { partialCluster } from '../region.ts';
import { NO_REPLICATOR_SERVICES } from '../replicators.ts';
import { type AllServices, partialEngine, servicesOf } from '../services.ts';
import { silent } from '../silent-log.ts';

export const scenarioSpec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
  dns: {
    records: [
      {
        hostname: 'shop.example.com',
        source: { addresses: ['192.0.2.1'] },
        recovery: { addresses: ['198.51.100.1'] },
      },
    ],
  },
});

export function worldOf(steps: readonly StepStatus[], status: DRExecutionStatus = {}): ActWorld {
  const plan = {
    series: RELEASE_SERIES,
    scenarioUid: 'uid-1',
    sourceRegion: 'eu-west',
    recoveryRegion: 'eu-north',
    recoveryPoint: 'point-1',
    pointDigest: 'sha256:right',
    pointCapturedAt: '2026-01-01T00:00:00.000Z',
    store: { filesystem: { path: '/points' } },
    sourceVerdict: 'Failed',
    stepTimeout: '5m',
    dnsTimeout: '2m',
  };
  const object = {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRExecution',
    metadata: { namespace: 'dr', name: 'failover-1', resourceVersion: '7' },
  };
  return {
    kind: 'running',
    execution: {
      object,
      namespace: 'dr',
      name: 'failover-1',
      generation: 1,
      spec: { scenario: 'shop', kind: 'Failover', recoveryPoint: 'latest', reason: 'test' },
      status: { startedAt: '2026-01-01T00:01:00.000Z', ...status, phase: 'Running', plan, steps: [...steps] },
    },
    plan,
    steps,
    scenario: { kind: 'accepted', spec: scenarioSpec },
    acceptedSpec: scenarioSpec,
  };
}

export const openPoint = (units: readonly string[] = [], digest = 'sha256:right'): OpenPoint => ({
  manifest: manifestOf({ units }),
  digest,
  object: () => undefined,
});

const unexpected = (): never => {
  throw new Error('this must not be called');
};

/** A cluster that fails on any request. */
export const untouchable: Cluster = partialCluster('eu-north', {});

/** Builds an engine with one point, whose restore and preflight return the given outcomes. */
export function engineOf(answers: {
  readonly point?: OpenPoint;
  /** The points in its store. */
  readonly points?: readonly KeptPoint[];
  readonly open?: () => Promise<OpenPoint>;
  readonly restore?: (keys: readonly string[]) => readonly ApplyOutcome[];
  readonly preflight?: readonly ApplyOutcome[];
}): AllServices {
  return partialEngine({
    list: async () => answers.points ?? [],
    check: async () => undefined,
    open: answers.open ?? (async () => answers.point ?? openPoint()),
    preflight: async () => answers.preflight ?? [],
    verifyVolumes: async () => new Map(),
    restore: async (_point, keys) => answers.restore?.(keys) ?? [],
  });
}

/** Builds a clock that advances by `step` milliseconds on every tick. Its sleeps end only when aborted. */
export function clockOf(step = 0): Clock {
  let elapsed = 0;
  return {
    now: () => instant(1_767_225_700_000),
    tick: () => {
      elapsed += step;
      return tick(elapsed);
    },
    yield: async () => undefined,
    sleep: (_delay, signal) =>
      new Promise((_resolve, reject) => {
        onAbort(signal, () => reject(signal.reason instanceof Error ? signal.reason : new Error('aborted')));
      }),
  };
}

const ignore = (): void => undefined;
/** A store without reports of earlier executions. */
export const EMPTY_STORE: Store = {
  location: 'file:///points',
  list: async () => [],
  get: unexpected,
  getRange: unexpected,
  put: unexpected,
  putStream: unexpected,
  create: unexpected,
  copy: unexpected,
  remove: unexpected,
};

/** Lets a failover record itself in its target, which has no fence yet. */
export function withFence(cluster: Cluster): Cluster {
  const fences = memoryCluster(cluster.name, {
    '': ['PodTemplate'],
    [ADMISSION_POLICIES.group]: [ADMISSION_POLICIES.kind, ADMISSION_POLICY_BINDINGS.kind],
  }).cluster;
  const holderOf = (kind: string) =>
    kind.startsWith(ADMISSION_POLICIES.kind) || kind === 'PodTemplate' ? fences : cluster;
  return {
    ...cluster,
    get: (type, ...rest) => holderOf(type.kind).get(type, ...rest),
    create: (object, ...rest) => holderOf(object.kind).create(object, ...rest),
  };
}

/** Regions that serve these kinds, and have no objects. */
export const emptyRegions = (
  kinds: Readonly<Record<string, readonly string[]>>,
): ExecutionDeps['clusters'] => ({
  objective: untouchable,
  region: (name) => ({ kind: 'available', cluster: withFence(memoryCluster(name, kinds).cluster) }),
});

export const depsOf = (changes: Partial<ExecutionDeps> = {}): ExecutionDeps => ({
  ...standaloneDeps(changes.objective ?? untouchable, changes.clock ?? clockOf()),
  objective: untouchable,
  accessPolicy: OPEN_TO_ALL,
  clusters: {
    objective: untouchable,
    region: () => ({ kind: 'available', cluster: withFence(untouchable) }),
  },
  ...servicesOf(() => engineOf({})),
  storePlace: ({ replication: { store } }) =>
    store.s3 === undefined ? { filesystem: store.filesystem ?? { path: '/points' } } : { s3: store.s3 },
  store: () => EMPTY_STORE,
  replicatorServices: NO_REPLICATOR_SERVICES,
  announcer: { announce: unexpected },
  platforms: platformReads(clockOf()),
  authority: { ask: unexpected, claims: unexpected },
  resolveHost: unexpected,
  hooks: { stateOf: unexpected, forget: ignore },
  objectiveUid: 'objective-1',
  probeImage: 'antipode',
  clock: clockOf(),
  log: silent,
  lifetime: new AbortController().signal,
  ...changes,
});
