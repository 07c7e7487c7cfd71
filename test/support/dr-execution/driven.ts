/** Runs a DRExecution through the real reconciler and work queue, against an in-memory objective cluster. */
import { fieldsAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { type DRExecutionStatus, drExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { Control } from '../../../src/api/v1alpha1/dr-execution-control.ts';
import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import { drExecutionReconciler } from '../../../src/controllers/dr-execution/controller.ts';
import type { ExecutionDeps } from '../../../src/controllers/dr-execution/deps.ts';
import { type Millis, toRfc3339 } from '../../../src/domain/base/time.ts';
import { AUTOMATIC_LABEL } from '../../../src/domain/executions/admission/admit.ts';
import { runController } from '../../../src/system/kube/controller/controller-loop.ts';
import { createWorkQueue } from '../../../src/system/kube/controller/work-queue.ts';
import { KubeError } from '../../../src/system/kube/errors.ts';
import { unobservedReconciles } from '../../../src/system/kube/observers.ts';
import { type ManualClock, manualClock } from '../manual-clock.ts';
import { partialCluster } from '../region.ts';
import { silent } from '../silent-log.ts';
import { depsOf, scenarioSpec } from './world.ts';

const EXECUTION = { namespace: 'dr', name: 'failover-1' };

interface Options {
  /** Default: `latest`, which is `point-1`. */
  readonly recoveryPoint?: string;
  readonly automatic?: boolean;
  /** Additional spec fields. A test may change `control` while the execution runs. */
  readonly more?: {
    kind?: 'Restore' | 'Switchover';
    objects?: string[];
    approval?: 'Required';
    control?: Control;
  };
  readonly acceptedSpec?: DRScenarioSpec;
  /** The scenario's recovery points. Default: the verified `point-1`. */
  readonly points?: readonly PointStatus[];
  /** The initial status. */
  readonly status?: DRExecutionStatus;
  /** The scenario's other executions. A test may change them while the execution runs. */
  readonly others?: Map<string, DRExecutionStatus>;
  /** The Services in the objective cluster. Default: none. */
  readonly services?: readonly KubeObject[];
  /** Whether this status write conflicts, as after an edit by a user. Default: none does. */
  readonly conflicts?: () => boolean;
  readonly deps?: (clock: ManualClock) => Partial<ExecutionDeps>;
}

export interface Driven {
  /** The mutable verdicts by region. Default: the source is Failed and the recovery region is Healthy. */
  readonly verdicts: Map<string, string>;
  /** Every status that was written. */
  readonly writes: readonly DRExecutionStatus[];
  /** The scenario's finalizers at the time of each of those writes. */
  readonly finalizers: readonly (readonly string[] | undefined)[];
  /** Advances the clock. @returns the resulting status */
  during(time: Millis): Promise<DRExecutionStatus>;
  /** Queues the execution, as a watch event would. */
  enqueue(): void;
  /** Stops the controller, which would otherwise outlive the test. */
  stop(): Promise<void>;
}

/** By default, the scenario has one verified point and the engine returns it. */
export function driven(options: Options = {}): Driven {
  const clock = manualClock();
  const verdicts = new Map([
    ['eu-west', 'Failed'],
    ['eu-north', 'Healthy'],
  ]);
  const writes: DRExecutionStatus[] = [];
  const status = (): DRExecutionStatus => writes.at(-1) ?? options.status ?? {};
  const { scenario, region, execution } = objectsOf(options, verdicts, toRfc3339(clock.now()));
  const finalizers: Driven['finalizers'][number][] = [];
  let stored: KubeObject = scenario;
  const objective = partialCluster('objective', {
    mergePatch: async ({ kind }, _, patch) => {
      if (kind !== scenario.kind) throw new Error(`unexpected patch of a ${kind}`);
      stored = { ...stored, metadata: { ...stored.metadata, ...fieldsAt(patch, 'metadata') } };
      return stored;
    },
    get: async ({ kind }, { name }) => {
      if (kind === 'RegionHealth') return region(name);
      return kind === 'DRExecution' ? execution(name, status()) : stored;
    },
    list: async ({ kind }) => {
      if (kind === 'Service') return { items: options.services ?? [], resourceVersion: '1' };
      const all = [[EXECUTION.name, status()] as const, ...(options.others ?? [])];
      return { items: all.map(([name, one]) => execution(name, one)), resourceVersion: '1' };
    },
    apply: async (object) => {
      if (options.conflicts?.()) throw new KubeError('Conflict', 'it was modified', { cluster: 'objective' });
      writes.push(drExecutionStatus.parse(JSON.parse(JSON.stringify(object['status']))));
      finalizers.push(stored.metadata.finalizers);
      return object;
    },
  });
  const { during, ...controls } = startController(
    depsOf({ objective, clock, ...options.deps?.(clock) }),
    clock,
  );
  return { verdicts, writes, finalizers, during: async (time) => during(time).then(status), ...controls };
}

function objectsOf(
  { acceptedSpec = scenarioSpec, recoveryPoint = 'latest', automatic = false, points, more = {} }: Options,
  verdicts: ReadonlyMap<string, string>,
  started: string,
) {
  const point = { name: 'point-1', capturedAt: started, verifiedAt: started, digest: 'sha256:right' };
  const recoveryPoints = points ?? [{ ...point, objects: 1, bytes: 1 }];
  return {
    scenario: {
      apiVersion: API_VERSION,
      kind: 'DRScenario',
      metadata: { namespace: 'dr', name: 'shop', uid: 'uid-1', generation: 1 },
      spec: acceptedSpec,
      status: { acceptedSpec, activeRegion: 'eu-west', recoveryPoints },
    },
    region: (name: string): KubeObject => ({
      apiVersion: API_VERSION,
      kind: 'RegionHealth',
      metadata: { name },
      spec: { region: name, clusterRef: { secretName: name } },
      status: { verdict: verdicts.get(name), verdictSince: started, message: 'as told' },
    }),
    execution: (name: string, status: DRExecutionStatus): KubeObject => ({
      apiVersion: API_VERSION,
      kind: 'DRExecution',
      metadata: { ...EXECUTION, name, generation: 1, labels: { [AUTOMATIC_LABEL]: String(automatic) } },
      spec: { scenario: 'shop', kind: 'Failover', recoveryPoint, ...more },
      status,
    }),
  };
}

function startController(deps: ExecutionDeps, clock: ManualClock) {
  const stop = new AbortController();
  const observer = unobservedReconciles;
  const queue = createWorkQueue({ name: 'executions', clock, random: () => 0.5, observer });
  const enqueue = () => queue.add(`${EXECUTION.namespace}/${EXECUTION.name}`);
  enqueue();
  const reconcile = drExecutionReconciler({ ...deps, executions: queue, lifetime: stop.signal });
  const controller = { name: 'executions', queue, workers: 8, reconcile, log: silent, clock, observer };
  const ended = runController(controller, stop.signal);
  return {
    enqueue,
    during: (time: Millis) => clock.advance(time),
    stop: () => {
      stop.abort(new Error('stopped'));
      return ended;
    },
  };
}
