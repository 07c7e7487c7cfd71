/** What a move has in its plan beyond a restore: its epoch, both sides, and the steps that close and open them. Pure. */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { MovePlan, Side } from '../../../api/v1alpha1/placement.ts';
import { isPlannedMove } from '../../../domain/execution/move-kinds.ts';
import { pendingStep, type StepKind } from '../../../domain/execution/step-kinds.ts';
import { membersOf, selectsAll, sideOf } from '../../../domain/fencing/side.ts';
import { renaming } from '../../../domain/renaming.ts';
import type { TransformedPoint } from '../../../replication/points/transformed-point.ts';
import type { AdmissionWorld } from '../gather-admission.ts';

export interface PlannedMove {
  readonly move: MovePlan;
  /** Between the first step and those that restore. */
  readonly steps: readonly StepStatus[];
}

export function planMove(
  { facts, whereabouts = { epoch: 0 } }: AdmissionWorld,
  spec: DRScenarioSpec,
  point: TransformedPoint,
): PlannedMove {
  const { epoch, placement, gates = [], reversed } = whereabouts;
  const gateOf = (region: string) => gates.find((gate) => gate.region === region);
  const isPlanned = isPlannedMove(facts.spec.kind);
  const { region: target } = spec.recovery;
  const { state, closable } = gateOf(target) ?? {};
  const left = placement?.left?.region === target && closable === true ? placement : undefined;
  const { unfinished } = facts.scenario ?? {};
  const isClosed = state === 'Closed' || state === 'Closing';
  const isKeptOut = isClosed && placement?.active.region !== target;
  // What an earlier try has brought up there stays, with what was written to it since; unless a later one has closed it.
  const earlier = unfinished?.plan.move;
  const goesOn =
    !isPlanned &&
    !isKeptOut &&
    earlier?.returns === true &&
    (placement?.active.region === target ||
      (unfinished?.plan.pointDigest === point.digest && earlier.epoch > (placement?.epoch ?? 0)));
  const clears = !goesOn && (left !== undefined || isKeptOut || (isPlanned && unfinished !== undefined));
  const { departure } = (goesOn ? earlier : left) ?? {};
  const { namespaces } = spec.resources;
  const move: MovePlan = {
    epoch,
    from: sideOf(
      spec.source.region,
      namespaces,
      selectsAll(spec.resources) ? undefined : membersOf(point.captured.objects, namespaces),
    ),
    to: arrivingAt(left?.left ?? sideOf(target, [], []), namespaces.map(renaming(spec)), point),
    ...(isPlanned && { planned: true }),
    ...(gateOf(spec.source.region)?.closable === true && { closable: true }),
    ...((clears || goesOn) && { returns: true }),
    ...(departure && { departure }),
    ...(reversed && { reversed }),
  };
  const rows: readonly (readonly [StepKind, boolean])[] = [
    ['Close', isPlanned],
    ['Capture', isPlanned],
    ['Clear', clears],
    ['Open', isPlanned || clears || isClosed],
  ];
  return { move, steps: rows.flatMap(([kind, isNeeded]) => (isNeeded ? [pendingStep(kind)] : [])) };
}

/** Where others may live, only what comes is the scenario's, and what was before. */
export function arrivingAt(
  before: Side,
  namespaces: readonly string[],
  { manifest }: TransformedPoint,
): Side {
  const isAllOwn = before.members === undefined && namespaces.every((one) => before.namespaces.includes(one));
  const members = isAllOwn
    ? undefined
    : [...(before.members ?? []), ...membersOf(manifest.objects, namespaces)];
  return sideOf(before.region, namespaces, members);
}
