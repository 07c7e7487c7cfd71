/** Determines where the application runs from the status, fences, store and workloads, and whether that is certain. */
import type { RecordedMove } from '../../../api/move-record.ts';
import type { AttemptedPlacement, Placement } from '../../../api/v1alpha1/placement.ts';
import { fromRfc3339, toRfc3339 } from '../../../domain/base/time.ts';
import { initialPlacement, isOpenIn } from '../../../domain/executions/fencing/epochs.ts';
import { newestOf } from '../../../domain/executions/fencing/placement.ts';
import { judgeMove, type MoveEvidence } from '../../../domain/executions/fencing/recorded-moves.ts';
import { FENCE_READ_TIMEOUT, runsAfter } from '../../../recovery/fencing/fence.ts';
import { livePods } from '../../../recovery/fencing/stop-pods.ts';
import { answerWithin } from '../../optional-read.ts';
import { isOwnPlacement, type LocateContext, newestPlacement } from './read-fences.ts';
import type { OtherFences, Whereabouts } from './request.ts';

type Learned = Pick<Whereabouts, 'attempted' | 'inheritedEpoch'> & {
  readonly placement: Placement | undefined;
  readonly hasUnchecked?: true;
};

export async function locate(
  context: LocateContext & { readonly others?: OtherFences | undefined },
  signal: AbortSignal,
): Promise<{ readonly placement: Placement | undefined; readonly whereabouts: Whereabouts }> {
  const { request, before, observations, clock } = context;
  const fromFences = newestPlacement(request, before?.placement, observations);
  const { placement: recorded, hasUnchecked, ...learned } = await learnFromStore(context, fromFences, signal);
  const placement =
    recorded ??
    (request.startsInRecovery === true ? initialPlacement(request.spec, toRfc3339(clock.now())) : undefined);
  // The store comes first, because it also records how a move ended.
  const isUnexplained = request.recorded !== undefined && (learned.attempted ?? hasUnchecked) === undefined;
  const isKnown =
    (placement ?? request.targetPlacement) || request.activeRegion === request.spec.recovery.region;
  const { copy, uncertainty } = (isKnown ? undefined : context.others) ?? {};
  const attempted = isUnexplained ? ((await attemptInFences(context, placement, signal)) ?? copy) : undefined;
  // Only this operator moves the application, unless it was stopped or cut off.
  const wasCertain = before !== undefined && before.whereabouts?.doubt === undefined && observations.size > 0;
  const message = (wasCertain ? undefined : whyUncertain(context, placement)) ?? uncertainty;
  const doubt = message === undefined ? undefined : { message, isRecorded: hasUnchecked === true };
  const known = newestOf([before?.placement, request.placement]);
  const isMissed =
    placement?.execution !== undefined &&
    placement.epoch > (known?.epoch ?? 0) &&
    (fromRfc3339(placement.startedAt) ?? 0) > (request.createdAt ?? Infinity);
  return {
    placement: isMissed ? { ...placement, dnsOutdated: true } : placement,
    whereabouts: { ...learned, ...(attempted && { attempted }), doubt },
  };
}

/** `antipode recover` may have been unable to write to the store, and a region that forbids fencing has no fence. */
function whyUncertain(
  { request: { spec, regions, recorded }, observations }: LocateContext,
  placement: Placement | undefined,
): string | undefined {
  const { region: other } = placement?.active.region === spec.recovery.region ? spec.source : spec.recovery;
  const { verdict, isAbsent } = regions.find(({ region }) => region === other) ?? {};
  if (verdict === 'Failed' || isAbsent === true) return undefined;
  const observed = observations.get(other);
  const question = `so the operator cannot tell whether the application was recovered in ${other} without it`;
  if (observed === undefined) return `${other} is unreachable, ${question}. Restore access to its API server`;
  return observed.denied !== undefined && recorded === undefined
    ? `the store cannot be read, ${question}. Restore access to the store`
    : undefined;
}

async function learnFromStore(
  context: LocateContext,
  placement: Placement | undefined,
  signal: AbortSignal,
): Promise<Learned> {
  const { request } = context;
  const { scenario, spec, recorded = [], unverified = [] } = request;
  const active = placement?.active.region ?? spec.source.region;
  const isNewer = ({ epoch }: { readonly epoch: number }): boolean => epoch > (placement?.epoch ?? 0);
  let inheritedEpoch: number | undefined;
  for (const { scenario: writer, epoch, move } of recorded.filter(isNewer)) {
    const isSameObject = writer.uid === scenario.uid;
    const isElsewhere =
      move !== undefined &&
      isNewer(move) &&
      isOwnPlacement(request, move) &&
      (move.active.region !== active || move.outcome !== 'Complete');
    // A scenario with a history of its own has no use for the epochs of another installation.
    if (isSameObject || placement === undefined) inheritedEpoch ??= epoch;
    if (!isElsewhere) {
      if (isSameObject) break;
      continue;
    }
    const target = await observeTarget(context, move, signal);
    const { outcome: _outcome, namespaceUid: _uid, emergency, ...sides } = move;
    switch (judgeMove(move, { isSameObject, target })) {
      case 'adopt':
        return { placement: { ...sides, state: 'Whole', ...(emergency && { emergency }) }, inheritedEpoch };
      case 'doubt':
        return { placement, attempted: { ...sides, fromStore: true }, inheritedEpoch };
      case 'unchecked':
        return { placement, hasUnchecked: true };
      case 'dismiss':
        break;
    }
  }
  // A record that may be forged is never adopted, and raises doubt only once its target is seen to run that deployment.
  for (const move of unverified.flatMap((record) => record.move ?? []).filter(isNewer)) {
    if (move.active.region === active || !isOwnPlacement(request, move)) continue;
    const { epoch, startedAt, left } = move;
    const attempted = { epoch, startedAt, active: move.active, left, fromStore: true } as const;
    // A failed read must not end the doubt, or the outdated placement would be enforced.
    if (epoch === request.targetPlacement?.epoch || (await observeTarget(context, move, signal))?.runsIt)
      return { placement, attempted, inheritedEpoch };
  }
  return { placement, inheritedEpoch };
}

async function observeTarget(
  { observations, clock }: LocateContext,
  move: RecordedMove,
  signal: AbortSignal,
): Promise<MoveEvidence['target']> {
  const observed = observations.get(move.active.region);
  if (observed === undefined) return undefined;
  const { cluster } = observed.place;
  const answer = await answerWithin(clock, FENCE_READ_TIMEOUT, signal, (bounded) =>
    runsAfter(move, cluster, bounded),
  );
  return answer.kind === 'answered' ? { runsIt: answer.value } : undefined;
}

/** Finds a move that only the fence in its target records, unless its Pods are seen to be gone. */
async function attemptInFences(
  { request, observations, clock }: LocateContext,
  placement: Placement | undefined,
  signal: AbortSignal,
): Promise<AttemptedPlacement | undefined> {
  const known = Math.max(placement?.epoch ?? 0, request.targetPlacement?.epoch ?? 0);
  const active = placement?.active.region ?? request.spec.source.region;
  for (const [region, { fence, place }] of observations) {
    if (region === active || fence?.state !== 'Moving' || fence.epoch <= known) continue;
    if (!isOpenIn(fence, region) || !isOwnPlacement(request, fence)) continue;
    const pods = await answerWithin(clock, FENCE_READ_TIMEOUT, signal, (bounded) =>
      livePods(place.cluster, fence.active, bounded),
    );
    const { epoch, execution, startedAt, arrivedAt, left, earlier } = fence;
    if (pods.kind !== 'answered' || pods.value.length > 0)
      return { epoch, execution, startedAt, arrivedAt, active: fence.active, left, earlier };
  }
  return undefined;
}
