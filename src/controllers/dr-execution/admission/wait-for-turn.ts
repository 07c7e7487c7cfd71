/**
 * Keeps an execution Pending, so that none of its timeouts runs: a failover while a scenario that comes first is
 * recovered, and a scheduled DR test while too many others run.
 */

import { isScheduledTest } from '../../../api/v1alpha1/scheduled-test.ts';
import { seconds } from '../../../domain/base/time.ts';
import { isAutomatic } from '../../../domain/executions/admission/admit.ts';
import { recoveringScenarios, verdictsOf } from '../../../domain/executions/failover-queue/snapshot.ts';
import { activeRegionOf } from '../../../domain/records/scenario/facts.ts';
import { awaitedScenario } from '../../../domain/views/region/awaited.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import type { Waiting } from '../decide.ts';
import type { ExecutionDeps } from '../deps.ts';
import type { Execution } from '../gather.ts';

/**
 * Many scenarios are due at the same time, and their restores take capacity in regions that have other work. A manually
 * started DR test never waits.
 */
const MAX_CONCURRENT_TESTS = 3;

export function createDrTestSlots() {
  const running = new Set<string>();
  return {
    /** Takes a slot unless the execution already has one. @returns the reason to wait, or undefined to proceed */
    take: (execution: Execution): Waiting | undefined => {
      const name = keyText(execution);
      if (isScheduledTest(execution.object) && running.size >= MAX_CONCURRENT_TESTS && !running.has(name))
        return {
          kind: 'waiting',
          reason: 'OtherTestsRunning',
          message: `this scheduled DR test is queued because ${running.size} DR tests are already running`,
          retryAfter: seconds(10),
        };
      if (execution.spec.kind === 'Test') running.add(name);
      return undefined;
    },
    /** Releases the slot of an ended execution, given as `namespace/name`. */
    end: (name: string): void => void running.delete(name),
  };
}

/**
 * Keeps a failover Pending while a scenario that comes first is recovered, so that none of its timeouts runs.
 * @returns undefined if the execution may go on to its admission.
 */
export function awaitedDependency(execution: Execution, deps: ExecutionDeps): Waiting | undefined {
  const { namespace, spec, object } = execution;
  const { region, clock } = deps;
  // A group orders its own members.
  const isSingleFailover = spec.kind === 'Failover' && spec.partOf === undefined;
  if (region === undefined || !isSingleFailover || spec.skipPreflight === true) return undefined;
  // Admission ends or holds an execution that is cancelled, is not approved, or has lost its trigger.
  const isUnapproved = spec.approval !== undefined && spec.control?.approved !== true;
  if (isUnapproved || spec.control?.cancelled === true) return undefined;

  const order = region.order();
  const own = order.get(`${namespace}/${spec.scenario}`);
  if (own === undefined) return undefined;
  const { watched } = region;
  const verdicts = verdictsOf(watched.regions());
  if (isAutomatic(object) && verdicts.get(activeRegionOf(own.scenario))?.verdict !== 'Failed')
    return undefined;

  // This reads every scenario and execution, so it is computed only on demand.
  let recovering: ReadonlySet<string> | undefined;
  const createdAt = Date.parse(object.metadata.creationTimestamp ?? '');
  const awaited = awaitedScenario(own, {
    order,
    isRecovering: (key) =>
      (recovering ??= recoveringScenarios(watched.scenarios(), watched.executions(), verdicts)).has(key),
    isAutomatic: isAutomatic(object),
    waitedMillis: clock.now() - createdAt,
    createdAt,
  });
  if (awaited === undefined) return undefined;
  const retryAfter = seconds(1 + order.size / 200);
  const waitsFor = awaited.key.startsWith(`${namespace}/`) ? awaited.key : 'a scenario in another namespace';
  const message = `waiting for the failover of ${waitsFor} (${awaited.evidence}). To start without it: kubectl dr failover ${spec.scenario} -n ${namespace} --skip-preflight`;
  return { kind: 'waiting', reason: 'WaitsForDependency', message, retryAfter, waitsFor };
}
