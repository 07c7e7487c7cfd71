/** A scenario's world with what its executions and the keeper of its gates have found since its status was written. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type GateStatus, REMEMBERED_MOVES } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { ConditionUpdate } from '../../../domain/conditions.ts';
import { newestOf, placementAfter } from '../../../domain/fencing/placement.ts';
import { specInForce } from '../../../domain/fencing/reverse.ts';
import { unproven } from '../../recovery-point/known-points.ts';
import type { ScenarioWorld } from '../world.ts';
import type { Fence, GateRequest, KeptGates } from './request.ts';

export interface GatesView {
  readonly world: ScenarioWorld;
  /** Whether protection flows the other way from now on. */
  readonly hasTurned: boolean;
  readonly conditions: readonly ConditionUpdate[];
}

export function gatesView(
  world: ScenarioWorld,
  request: GateRequest | undefined,
  kept: KeptGates | undefined,
): GatesView {
  const before = world.parsed.status;
  const placement = newestOf([
    kept?.placement,
    placementAfter(before.placement, world.executions, world.object.metadata.uid),
  ]);
  const lastSeen = [...(kept?.gates ?? []), ...(before.gates ?? [])];
  const gates =
    request?.regions.map(({ region }) => lastSeen.find((gate) => gate.region === region) ?? { region }) ??
    before.gates;
  const placed = { ...before, placement, gates, divergence: kept?.divergence ?? before.divergence };
  const status = { ...placed, movedBy: movedBy(world, placed) };
  const isCurrent = kept !== undefined && kept.placement?.epoch === placement?.epoch;
  const isNew = placement?.epoch !== before.placement?.epoch;
  const fence = isCurrent ? kept.fence : isNew ? LOOKING : undefined;
  const conditions = [
    ...closable(gates ?? [], kept),
    ...(fence === undefined ? [] : [fenced(unlessByHand(fence, status))]),
  ];
  if (specInForce(status)?.source.region === specInForce(before)?.source.region)
    return { world: { ...world, parsed: { ...world.parsed, status } }, hasTurned: false, conditions };
  // Points were compared with a region that is not the source any more.
  const points = { ...world.points, offered: world.points.offered.map(unproven) };
  const standing = status.conditions?.filter(({ type }) => !OF_DIRECTION.includes(type));
  const parsed = {
    ...world.parsed,
    status: { ...status, recoveryPoint: undefined, vanished: undefined, conditions: standing },
  };
  return { world: { ...world, parsed, points }, hasTurned: true, conditions };
}

/** Whether a gate is there, and so has to be settled before the scenario goes. */
export const hasGates = ({ gates = [] }: DRScenarioStatus): boolean =>
  gates.some(({ state }) => state !== undefined);

/** As last seen. */
export const isClosedIn = ({ gates = [] }: DRScenarioStatus, region: string): boolean =>
  gates.some((gate) => gate.region === region && (gate.state === 'Closed' || gate.state === 'Closing'));

/** The first capture in the other direction says them anew. */
const OF_DIRECTION = ['Replicated', 'VolumeDataProtected', 'SourceIntact'];

const LOOKING: Fence = { reason: 'RegionClosing', message: 'the regions are being looked at after the move' };

/** Nobody is to wait for the closing of a region that Antipode may only read, or that the scenario has given up. */
function unlessByHand(fence: Fence, { placement, gates = [], acceptedSpec }: DRScenarioStatus): Fence {
  if (placement === undefined || (fence.reason !== 'RegionSilent' && fence.reason !== 'PersonDecides'))
    return fence;
  const own = [acceptedSpec?.source.region, acceptedSpec?.recovery.region];
  const region = placement.left?.region ?? own.find((one) => one !== placement.active.region);
  const isGivenUp = fence.reason === 'RegionSilent' && acceptedSpec !== undefined && !own.includes(region);
  if (!isGivenUp && !gates.some((gate) => gate.region === region && gate.closable === false)) return fence;
  return {
    reason: 'NotFenced',
    message: `${region} is NOT closed: see by hand that the application runs in one region only`,
  };
}

const fenced = (fence: Fence): ConditionUpdate => ({
  type: 'Fenced',
  status: fence.reason === 'OtherRegionClosed' ? 'True' : 'False',
  ...fence,
});

/** Of a region that does not answer the last word stands. */
function closable(gates: readonly GateStatus[], kept: KeptGates | undefined): readonly ConditionUpdate[] {
  if (kept === undefined) return [];
  if (kept.denials.length > 0)
    return [{ type: 'Closable', status: 'False', reason: 'MayNotClose', message: kept.denials.join('; ') }];
  const message = 'a region that is left is closed, and the application can move both ways';
  return gates.length > 0 && gates.every((gate) => gate.closable === true)
    ? [{ type: 'Closable', status: 'True', reason: 'MayClose', message }]
    : [];
}

/** Without gates nothing comes back by itself, so no name is used up. */
function movedBy({ executions }: ScenarioWorld, status: DRScenarioStatus): DRScenarioStatus['movedBy'] {
  const { movedBy: names = [], placement } = status;
  const last = executions.find(
    ({ name, status: { phase } }) => name === placement?.execution && phase === 'Succeeded',
  );
  return last === undefined || !hasGates(status) || names.includes(last.name)
    ? status.movedBy
    : [...names, last.name].slice(-REMEMBERED_MOVES);
}

/** Whether the application's own objects wait there behind a gate, or are about to. */
export const isLeft = ({ placement, gates = [] }: DRScenarioStatus, region: string): boolean =>
  placement?.left?.region === region &&
  gates.some((gate) => gate.region === region && gate.closable === true);
