/** Maps each kind of execution to its implementation. */

import { restoresPvcData } from '../../../domain/executions/pvc-restore.ts';
import { kindFor, kindOf, type PlanKind } from '../../../domain/records/journal/plan-kind.ts';
import type { AdmissionWorld } from '../admission/gather-admission.ts';
import type { ActWorld } from '../gather.ts';
import { drTest } from './dr-test.ts';
import type { ExecutionKind } from './kind.ts';
import { applicationMove } from './move.ts';
import { pvcRestore, restore } from './restore.ts';

const KINDS: Readonly<Record<PlanKind, ExecutionKind>> = {
  Failover: applicationMove,
  PlannedMove: applicationMove,
  Test: drTest,
  Restore: restore,
};

export function requestedKind(spec: AdmissionWorld['facts']['spec']): ExecutionKind {
  const kind = kindFor(spec);
  if (kind === undefined) throw new Error(`a ${spec.kind} has no steps`);
  return restoresPvcData(spec) ? pvcRestore : KINDS[kind];
}

/** The plan of a PVC restore looks like that of any other Restore, so the spec decides. */
export const runningKind = ({ plan, execution }: ActWorld): ExecutionKind =>
  restoresPvcData(execution.spec) ? pvcRestore : KINDS[kindOf(plan)];
