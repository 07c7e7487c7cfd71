/** Plans what a move adds to a restore: its epoch, both sides, and the steps that fence and unfence them. Pure. */

import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_EARLIER_REGIONS, type MovePlan, type Side } from '../../../api/v1alpha1/placement.ts';
import { isCopied } from '../../../domain/data/volumes/storage.ts';
import type { Unfinished } from '../../../domain/executions/admission/resume.ts';
import { mayClear } from '../../../domain/executions/fencing/decisions.ts';
import { mayGetOrder } from '../../../domain/executions/fencing/orders.ts';
import { arrivalIn } from '../../../domain/executions/fencing/placement.ts';
import { membersOf, needsMembers, sideOf } from '../../../domain/executions/fencing/pod-membership.ts';
import { adoptionPolicyOf } from '../../../domain/graph/gitops/adoption.ts';
import { namespaceMapper } from '../../../domain/objects/namespace-mapping.ts';
import { isPlannedMove } from '../../../domain/records/journal/plan-kind.ts';
import { pendingStep, type StepKind } from '../../../domain/records/journal/step-kinds.ts';
import { selectsAll } from '../../../domain/records/scenario/selection.ts';
import type { TransformedPoint } from '../../../replication/engine.ts';
import type { AdmissionWorld } from '../admission/gather-admission.ts';

export interface PlannedMove {
  readonly move: MovePlan;
  /** These steps go between `prepare` and the restore steps. */
  readonly steps: readonly StepStatus[];
  /** The unfinished failover whose point this one restores too. */
  readonly continued: Unfinished | undefined;
}

export function planMove(
  { facts, whereabouts = { epoch: 0 }, mayFenceSource = false }: AdmissionWorld,
  spec: DRScenarioSpec,
  point: TransformedPoint,
): PlannedMove {
  const { epoch, placement, attempted, fences = [], reversed, unfenced = [] } = whereabouts;
  const fenceOf = (region: string) => fences.find((fence) => fence.region === region);
  const isPlanned = isPlannedMove(facts.spec.kind);
  const { region: target } = spec.recovery;
  const { state } = fenceOf(target) ?? {};
  const isClearable = mayClear(fences, placement, target);
  const left = placement?.left?.region === target && isClearable ? placement : undefined;
  const { unfinished } = facts.scenario ?? {};
  const { namespaces } = spec.resources;
  const members = selectsAll(spec.resources) ? undefined : membersOf(point.captured.objects, namespaces);
  const from = sideOf(spec.source.region, namespaces, members);
  const { closable } = fenceOf(from.region) ?? {};
  const closes =
    isPlanned || (facts.source.isUnreachable !== true && closable !== false && from.tooMany !== true);
  const mayFence = mayGetOrder(from.region, mayFenceSource, fences) && from.tooMany !== true;
  const mayOrder = !isPlanned && mayFence && facts.source.isSelfFencing === true;
  const agent = mayOrder ? facts.source.clusterUid : undefined;
  const continues = !isPlanned && [placement, attempted].some((one) => one?.active.region === target);
  const hasSamePoint = unfinished?.plan.pointDigest === point.digest;
  // A final capture would replace the PVCs with which an earlier attempt is running.
  const keepsTarget = continues && (hasSamePoint || placement?.active.region === target);
  const captures = closes && facts.spec.recoveryPoint === 'latest' && !keepsTarget;
  const continued = hasSamePoint && !captures ? unfinished : undefined;
  const isFenced = state === 'Closed' || state === 'Closing';
  const isFencedOut = isFenced && placement?.active.region !== target;
  // Keep what an earlier attempt restored in the target, and the writes since, unless a later move has fenced it.
  const earlier = unfinished?.plan.move;
  const resumes =
    !isPlanned &&
    !isFencedOut &&
    earlier?.returns === true &&
    (placement?.active.region === target ||
      (continued !== undefined && earlier.epoch > (placement?.epoch ?? 0)));
  // An attempt that is not resumed has left PVCs with the data of another point. Its execution may have been deleted.
  const isAbandoned =
    isClearable &&
    placement?.active.region !== target &&
    (unfinished === undefined ? unfenced.some(({ region }) => region === target) : continued === undefined);
  // A deployer may have created PVCs in the target. Only a fence keeps it from recreating them while they are replaced.
  const adoptsPvcs =
    isClearable &&
    placement?.active.region !== target &&
    adoptionPolicyOf(spec) !== 'Identical' &&
    point.manifest.volumes?.some(isCopied) === true;
  const clears =
    !resumes &&
    (left !== undefined ||
      isFencedOut ||
      isAbandoned ||
      adoptsPvcs ||
      (isPlanned && unfinished !== undefined));
  const { departure } = (resumes ? earlier : left) ?? {};
  const { retiredRegions = [] } = spec.failover;
  const others = unfenced.filter(
    ({ region }) => ![spec.source.region, target, ...retiredRegions].includes(region),
  );
  const move: MovePlan = {
    epoch,
    ...arrivalIn(target, [placement, attempted]),
    ...(others.length > 0 && { earlier: others.slice(-MAX_EARLIER_REGIONS) }),
    ...(clears && left !== undefined && left.settled !== true && { unsettledSince: left.startedAt }),
    from,
    to: targetSide(left?.left ?? sideOf(target, [], []), namespaces.map(namespaceMapper(spec)), point),
    ...(isPlanned && { planned: true }),
    ...(continues && { continues }),
    ...(closable === true && { closable }),
    ...(agent !== undefined && { agent }),
    ...((clears || resumes) && { returns: true }),
    ...((resumes ? earlier.fenced : left) && { fenced: true }),
    ...(departure && { departure }),
    ...(reversed && { reversed }),
  };
  const rows: readonly (readonly [StepKind, boolean])[] = [
    ['Close', closes],
    ['Capture', captures],
    ['Clear', clears],
    ['SelfFence', agent !== undefined],
    ['Open', isPlanned || clears || isFenced],
  ];
  const stepOf = (kind: StepKind): StepStatus => ({
    ...pendingStep(kind),
    ...(!isPlanned && ['Close', 'Capture', 'SelfFence'].includes(kind) && { optional: true }),
  });
  return { move, continued, steps: rows.flatMap(([kind, isNeeded]) => (isNeeded ? [stepOf(kind)] : [])) };
}

/** Computes the target side. In a shared namespace, only the arriving objects and earlier members belong to it. */
export function targetSide(
  before: Side,
  namespaces: readonly string[],
  { manifest }: TransformedPoint,
): Side {
  const isAllOwn =
    !needsMembers(before) && namespaces.every((namespace) => before.namespaces.includes(namespace));
  const members = isAllOwn
    ? undefined
    : [...(before.members ?? []), ...membersOf(manifest.objects, namespaces)];
  return sideOf(before.region, namespaces, members);
}
