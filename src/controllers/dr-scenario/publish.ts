/** The last phase of a scenario's reconcile, which writes its results to the objective cluster. */

import { type DRScenarioStatus, drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioEventReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { isRejection } from '../../system/request-outcome.ts';
import { publishStatus } from '../resources.ts';
import { recordGraph } from './capture/graph-record.ts';
import type { DRScenarioDeps } from './context.ts';
import type { Run } from './feature.ts';
import type { JobResults } from './jobs.ts';
import { syncRecoveryPoints } from './points/sync-points.ts';
import { sourceViewOf } from './preview/preview.ts';
import { statusFor } from './status.ts';

/**
 * Writes the RecoveryPoints, the graph and then the status, so that a reader of the status finds what it refers to.
 * @returns undefined if the API server rejects the status permanently. The result of the last capture is then
 * dropped, because waiting to publish it would block all further captures.
 * @throws KubeError if a retry may succeed
 */
export async function publish(
  { inputs, decision }: Run,
  outcome: JobResults,
  deps: DRScenarioDeps,
  signal: AbortSignal,
): Promise<DRScenarioStatus | undefined> {
  const { object } = inputs;
  const now = deps.clock.now();
  const wanted = statusFor(inputs, decision, outcome, now);
  const status = await syncRecoveryPoints(inputs, wanted, outcome, deps, now, signal);
  await recordGraph(object, sourceViewOf(outcome.capture, outcome.preview)?.record, deps, signal);
  try {
    await publishStatus(deps.objective, drScenarioKind, object, status, signal);
    return status;
  } catch (error) {
    if (!(error instanceof KubeError) || !isRejection(error) || error.code === 'NotFound') throw error;
    const { namespace = '', name } = object.metadata;
    const message = `the status of this scenario is out of date, because the API server rejected the update: ${error.message}`;
    deps.log.error(
      { scenario: `${namespace}/${name}`, error: error.message },
      'the API server rejected the status update',
    );
    deps.events.record(object, 'Warning', 'StatusRefused' satisfies DRScenarioEventReason, message);
    return undefined;
  }
}
