/** Keeps a failover Pending while a scenario that comes first is recovered, so that none of its timeouts runs. */

import { type Millis, seconds } from '../../../domain/base/time.ts';
import { isAutomatic } from '../../../domain/executions/admission/admit.ts';
import { recoveringScenarios, verdictsOf } from '../../../domain/executions/failover-queue/snapshot.ts';
import { activeRegionOf } from '../../../domain/records/scenario/facts.ts';
import type { Dependency } from '../../../domain/records/scenario/order.ts';
import { awaitedScenario } from '../../../domain/views/region/awaited.ts';
import { after, type Next } from '../../../system/kube/controller/reconciler.ts';
import { waitingStatus } from '../decide.ts';
import type { ExecutionDeps } from '../deps.ts';
import type { Execution } from '../gather.ts';
import { publish } from '../status.ts';

interface Wait {
  readonly awaited: Pick<Dependency, 'key' | 'evidence'>;
  readonly retryAfter: Millis;
}

function waitOf({ namespace, spec, object }: Execution, { region, clock }: ExecutionDeps): Wait | undefined {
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
  return awaited && { awaited, retryAfter: seconds(1 + order.size / 200) };
}

/** @returns undefined if the execution may go on to its admission. @throws KubeError */
export async function awaitDependency(
  execution: Execution,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next | undefined> {
  const wait = waitOf(execution, deps);
  if (wait === undefined) return undefined;
  const { namespace, spec } = execution;
  const { awaited, retryAfter } = wait;
  const waitsFor = awaited.key.startsWith(`${namespace}/`) ? awaited.key : 'a scenario in another namespace';
  const message = `waiting for the failover of ${waitsFor} (${awaited.evidence}). To start without it: kubectl dr failover ${spec.scenario} -n ${namespace} --skip-preflight`;
  const waiting = { kind: 'waiting', reason: 'WaitsForDependency', message, retryAfter } as const;
  await publish(
    execution,
    { ...waitingStatus(execution, waiting, deps.clock.now()), waitsFor },
    deps,
    signal,
  );
  return after(retryAfter);
}
