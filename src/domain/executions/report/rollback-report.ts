/** Builds the report of a planned move that was rolled back. It has one only if something needs attention. Pure. */

import { parseRefKey } from '../../../api/object.ts';
import { firstFew } from '../../base/first-few.ts';
import { elapsed, formatDuration, fromRfc3339, millis } from '../../base/time.ts';
import { passedFenceWarning } from '../../records/journal/passed-fences.ts';
import { describeWrites, rolledBackWrites } from '../../records/journal/rollback-writes.ts';
import { subjectOf } from '../../records/journal/step-kinds.ts';
import { NOTHING, UNKNOWN } from '../protection/loss.ts';
import type { ExecutionReport } from './report.ts';
import type { ReportFacts } from './report-facts.ts';
import { lossFields } from './report-loss.ts';

export function rollbackReport(facts: ReportFacts): ExecutionReport | undefined {
  const { plan, steps, startedAt, now, dataNotes = [] } = facts;
  const writes = rolledBackWrites(steps);
  const isPassed = facts.passedFences?.includes('to') === true;
  const warnings = [
    ...(isPassed ? [passedFenceWarning(plan.recoveryRegion)] : []),
    ...(writes === undefined
      ? []
      : [`${describeWrites(writes, plan.sourceRegion, plan.recoveryRegion)}: ${whereWritesAre(facts)}`]),
    // The restart of the source came last, and matters most.
    ...dataNotes.toReversed(),
  ];
  if (warnings.length === 0) return undefined;
  const stoppedAt = fromRfc3339(steps.find(({ kind }) => kind === 'Close')?.startedAt ?? '') ?? startedAt;
  const took = millis(Math.max(0, Math.round(elapsed(stoppedAt, now))));
  return {
    ...lossFields(writes === undefined && !isPassed ? NOTHING : UNKNOWN),
    lossIsGrowing: writes !== undefined && writes.until === undefined,
    achievedRtoMillis: took,
    took: formatDuration(took),
    objectsRestored: 0,
    warnings,
  };
}

function whereWritesAre({ plan: { move }, manifest, steps }: ReportFacts): string {
  const pvcs = (manifest?.objects ?? [])
    .flatMap(({ key }) => parseRefKey(key) ?? [])
    .filter(({ kind }) => kind === 'PersistentVolumeClaim')
    .map(({ namespace, name }) => `${namespace}/${name}`);
  const place =
    pvcs.length === 0 ? `any in namespace ${firstFew(move?.to.namespaces ?? [], 5)}` : firstFew(pvcs, 5);
  const promoted = steps.filter((step) => step.kind === 'Promote' && step.startedAt !== undefined);
  const replicas =
    promoted.length === 0
      ? ''
      : ` Reverting replicator ${firstFew(promoted.map(subjectOf), 3)} may discard the writes that it accepted.`;
  return `${place}. Their volumes stay until you release them (kubectl get pv -l antipode.dev/kept-for). To read one, delete its PVC, remove its spec.claimRef and bind it in another namespace.${replicas}`;
}
