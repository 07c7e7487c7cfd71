/** Predicts the effect of a planned move, for its confirmation. The operator makes the final admission decision. Pure. */

import { formatBytes } from '../../base/progress.ts';
import { formatDuration, type Millis, millis, seconds } from '../../base/time.ts';
import { summarizePvcData } from '../../data/volumes/data-at-risk.ts';
import { type Downtime, predictDowntime } from '../../executions/admission/move-downtime.ts';
import { missingVolumes } from '../../executions/protection/copies.ts';
import { describeLossFully, lossOf } from '../../executions/protection/loss.ts';
import { activeRegionOf, type ScenarioFacts, specOf } from '../../records/scenario/facts.ts';
import { dependencyWarnings } from '../../records/scenario/order.ts';
import { oriented } from '../../records/scenario/reverse-replication.ts';
import { expectedRefusal, type Request } from './admission-preview.ts';
import { failoverNotes } from './failover-preview.ts';
import { gapWarnings } from './scenario-verdict.ts';

export type PlannedKind = 'Switchover' | 'Failback';

export interface MovePreview {
  /** The kind of move that leaves the active region. */
  readonly kind: PlannedKind;
  readonly from: string;
  readonly to: string;
  /** Why the operator would refuse the move. Undefined if no reason is known. */
  readonly blocker: string | undefined;
  /** The consequences, one sentence each. */
  readonly consequences: readonly string[];
}

export function previewMove(
  facts: ScenarioFacts,
  { skipPreflight, acceptEmpty }: Pick<Request, 'skipPreflight' | 'acceptEmpty'> = {},
): MovePreview {
  const { status } = facts.scenario;
  const spec = specOf(facts.scenario);
  const from = activeRegionOf(facts.scenario);
  const isInPrimary = from === spec.source.region;
  const to = (isInPrimary ? spec.recovery : spec.source).region;
  // The final capture copies every PVC that can be copied, also one whose last copy is old or damaged.
  const { atRisk } = summarizePvcData(status, oriented(spec, status.placement));
  const missing = missingVolumes(atRisk, status.uncopiedData);
  const loss = lossOf({ asOf: [], missing }, { endedAt: undefined, now: facts.now });
  const consequences = [
    describeDowntime(predictDowntime(status, spec)),
    `${from} is fenced and a final capture is taken; then the application starts in ${to} and DNS is switched`,
    `data loss: ${describeLossFully(loss)}`,
    ...(status.placement?.left?.region === to
      ? [`the application's leftover objects in ${to} are replaced`]
      : []),
    `if a step fails before DNS is switched, the application is rolled back to ${from}, without any writes that ${to} has accepted`,
    ...gapWarnings(facts, 'VolumeDataNotCopied'),
    ...failoverNotes(facts).map((note) => `note: ${note}`),
    ...dependencyWarnings(facts.scenario),
  ];
  const kind = isInPrimary ? 'Switchover' : 'Failback';
  const refusal = expectedRefusal(facts, { kind, from, skipPreflight, acceptEmpty });
  return { kind, from, to, blocker: refusal?.summary ?? refusal?.message, consequences };
}

const wholeSeconds = (time: Millis): Millis => seconds(Math.max(1, Math.round(time / 1000)));

function describeDowntime(downtime: Downtime | undefined): string {
  if (downtime === undefined)
    return 'the downtime cannot be predicted before the first capture and preflight check';
  const { bytesRead, bytesDownloaded } = downtime;
  const [capture, restore] = [wholeSeconds(downtime.capture), wholeSeconds(downtime.restore)];
  const reads = bytesRead === 0 ? '' : ` (reads ${formatBytes(bytesRead)})`;
  const downloads = bytesDownloaded === 0 ? '' : ` (downloads ${formatBytes(bytesDownloaded)})`;
  return `the predicted downtime is about ${formatDuration(millis(capture + restore))}: ${formatDuration(capture)} for the final capture${reads} and ${formatDuration(restore)} for the restore${downloads}`;
}
