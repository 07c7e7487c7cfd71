/** A failover queue for scenarios whose region was just marked Failed. Its watches show only what a test adds. */
import type { Fields } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { type DRExecutionSpec, drExecutionSpec } from '../../../src/api/v1alpha1/dr-execution.ts';
import { createFailoverQueue } from '../../../src/controllers/failover-queue/queue.ts';
import { type Millis, toRfc3339 } from '../../../src/domain/base/time.ts';
import { AUTOMATIC_LABEL } from '../../../src/domain/executions/admission/admit.ts';
import { executionName } from '../../../src/domain/executions/failover-queue/automatic-failover.ts';
import type { FailoverLimits } from '../../../src/domain/executions/failover-queue/order.ts';
import { scenarioSpec } from '../dr-execution/world.ts';
import { manualClock } from '../manual-clock.ts';

export const automaticSpec = {
  ...scenarioSpec,
  failover: { ...scenarioSpec.failover, mode: 'Automatic' as const },
};

const objectOf = (kind: string, name: string, body: Fields): KubeObject => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { namespace: 'dr', name, labels: { [AUTOMATIC_LABEL]: 'true' } },
  ...body,
});

/** @param priorities by scenario name; the returned helpers also use that name for the scenario's execution */
export function lostRegion(limits: FailoverLimits, priorities: Readonly<Record<string, number>>) {
  const clock = manualClock();
  const since = clock.now();
  const [scenarios, executions] = [new Map<string, KubeObject>(), new Map<string, KubeObject>()];
  const regions = [
    objectOf('RegionHealth', 'eu-west', { status: { verdict: 'Failed', verdictSince: toRfc3339(since) } }),
  ];
  const woken: string[] = [];
  /** The priorities of the executions whose workloads wait for those of a higher priority. */
  const heldBack = new Map<string, number>();
  const deps = {
    order: () => new Map(),
    workloadThrottle: { heldBack: () => heldBack },
    limits,
    clock,
    watched: {
      regions: () => regions,
      scenarios: () => [...scenarios.values()],
      executions: () => [...executions.values()],
    },
    executions: { add: (key: string) => void woken.push(key.replace(/^dr\/(.*)-failover-.*/, '$1')) },
    turns: { add: () => undefined },
  };
  let turns = createFailoverQueue(deps);
  const statusOf = (name: string) => ({
    acceptedSpec: { ...automaticSpec, priority: priorities[name] },
    activeRegion: 'eu-west',
  });
  const showScenario = (name: string, status: Fields = {}) =>
    scenarios.set(name, objectOf('DRScenario', name, { status: { ...statusOf(name), ...status } }));
  for (const name of Object.keys(priorities)) showScenario(name);
  const asking =
    (how: 'requestPreparation' | 'requestStart') =>
    (name: string, spec: Partial<DRExecutionSpec> = {}, automatic = true) =>
      turns[how](
        { namespace: 'dr', name: executionName(name, since) },
        {
          automatic,
          spec: drExecutionSpec.parse({ scenario: name, kind: 'Failover', ...spec }),
          scenario: { ...statusOf(name), points: [] },
          recovery: { verdict: 'Healthy', since, message: '' },
          source: { verdict: 'Failed', since, message: '' },
        },
      );
  const look = () => turns.reconcile({ name: 'all' }, new AbortController().signal);
  return {
    regions,
    woken,
    holdBack: (name: string) => heldBack.set(`dr/${executionName(name, since)}`, priorities[name] ?? 0),
    showScenario,
    look,
    startedAt: toRfc3339(since),
    toPrepare: asking('requestPreparation'),
    toBegin: asking('requestStart'),
    show: (name: string, status: Fields, spec: Fields = {}) =>
      executions.set(
        name,
        objectOf('DRExecution', executionName(name, since), { spec: { scenario: name, ...spec }, status }),
      ),
    restart: () => {
      turns = createFailoverQueue(deps);
    },
    during: (time: Millis) => look().then(() => clock.advance(time)),
  };
}
