/** Reports move records that the operator could neither use nor repair, and decides whether one may hide a move. Pure. */

import { type ConditionUpdate, findCondition } from '../../../domain/base/conditions.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { condition } from '../condition.ts';
import type { RecordedMoves } from './move-recorder.ts';
import type { FencingView } from './view.ts';

type Findings = Pick<RecordedMoves, 'unusable' | 'writeProblem'>;

const type = 'MovesRecorded';

function conditionOf({ unusable = [], writeProblem }: Findings): ConditionUpdate {
  if (writeProblem !== undefined) {
    const message = `the last move is not recorded in the store, so it may be forgotten if the objective cluster is lost: ${writeProblem}. Let the operator write to antipode/moves/`;
    return { type, status: 'False', reason: 'MoveRecordNotWritten', message };
  }
  if (unusable.length === 0)
    return condition(type, 'True', 'MoveRecordsIntact', 'all move records in the store are readable');
  const message = `a move record is damaged, or not signed with an installed key, so the application may have been recovered elsewhere. Restore the file or its key. If the application runs only in its active region, you can instead delete it from the store: ${firstFew(unusable, 3)}`;
  return { type, status: 'False', reason: 'MoveRecordUnreadable', message };
}

export function withRecordProblem(view: FencingView, findings: Findings | undefined): FencingView {
  if (findings?.unusable === undefined) return view;
  const { conditions, placement, gates = [] } = view.inputs.parsed.status;
  const recorded = conditionOf(findings);
  if (recorded.status === 'True' && findCondition(conditions, type) === undefined) return view;
  // Fences show a move too. A region that forbids them shows none.
  const mayHideMove =
    findings.unusable.length > 0 && placement === undefined && !gates.every(({ closable }) => closable);
  const doubt = mayHideMove
    ? { message: recorded.message, isRecorded: true, isUnreadable: true }
    : view.inputs.doubt;
  return { ...view, inputs: { ...view.inputs, doubt }, conditions: [...view.conditions, recorded] };
}
