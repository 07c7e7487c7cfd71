/** Keeps a failover Pending while a scenario that comes first is recovered, so that none of its timeouts runs. */
import { isAutomatic } from '../../domain/execution/admit.ts';
import { recoveringScenarios, verdictsOf } from '../../domain/failover-queue/snapshot.ts';
import { activeRegionOf } from '../../domain/overview/facts.ts';
import { awaitedScenario } from '../../domain/region/awaited.ts';
import { seconds } from '../../domain/time.ts';
import { after, type Next } from '../../kube/reconciler.ts';
import { waitingStatus } from './decide.ts';
import type { ExecutionDeps } from './deps.ts';
import type { Execution } from './gather.ts';
import { publish } from './status.ts';

/** @returns undefined if the execution may go on to its admission. @throws KubeError */
export async function awaitDependency(
  execution: Execution,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next | undefined> {
  const { namespace, spec, object } = execution;
  const isUnapproved = spec.approval !== undefined && spec.control?.approved !== true;
  const isExempt =
    spec.partOf !== undefined ||
    spec.skipPreflight === true ||
    spec.control?.cancelled === true ||
    isUnapproved;
  if (deps.region === undefined || spec.kind !== 'Failover' || isExempt) return undefined;
  const { watched } = deps.region;
  const order = deps.region.order();
  const own = order.get(`${namespace}/${spec.scenario}`);
  const verdicts = verdictsOf(watched.regions());
  // Admission ends an automatic failover whose trigger is gone.
  if (
    own === undefined ||
    (isAutomatic(object) && verdicts.get(activeRegionOf(own.scenario))?.verdict !== 'Failed')
  )
    return undefined;
  let recovering: ReadonlySet<string> | undefined;
  const isRecovering = (key: string): boolean =>
    (recovering ??= recoveringScenarios(watched.scenarios(), watched.executions(), verdicts)).has(key);
  const waitedMillis = deps.clock.now() - Date.parse(object.metadata.creationTimestamp ?? '');
  const awaited = awaitedScenario(own, {
    order,
    isRecovering,
    isAutomatic: isAutomatic(object),
    waitedMillis,
  });
  if (awaited === undefined) return undefined;
  const waitsFor = awaited.key.startsWith(`${namespace}/`) ? awaited.key : 'a scenario in another namespace';
  const message = `waiting for the failover of ${waitsFor} (${awaited.evidence}). To start without it: kubectl dr failover ${spec.scenario} -n ${namespace} --skip-preflight`;
  const waiting = {
    kind: 'waiting',
    reason: 'WaitsForDependency',
    message,
    retryAfter: seconds(1 + order.size / 200),
  } as const;
  await publish(
    execution,
    { ...waitingStatus(execution, waiting, deps.clock.now()), waitsFor },
    deps,
    signal,
  );
  return after(waiting.retryAfter);
}
