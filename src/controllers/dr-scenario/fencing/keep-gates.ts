/**
 * One look of the keeper. It brings the gates to what the placement says, one stage after the other:
 *
 *   close the region that was left ─► open the active one ─► keep what the closed one had ─► turn round
 */
import type { GateStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { announcedNames } from '../../../dns/external-dns.ts';
import { decideClosing, isClosed, type KeepFacts, mayOpen } from '../../../domain/fencing/keep.ts';
import { toRfc3339 } from '../../../domain/time.ts';
import { closeGate, openGate } from '../../../fencing/fence.ts';
import { livePods, wakePods } from '../../../fencing/pods.ts';
import { describeError } from '../../../kube/log.ts';
import { explainFailure } from '../explain-failure.ts';
import { type KeeperDeps, lookAtGates, newestPlacement, type Seen } from './look-at-gates.ts';
import type { Fence, GateRequest, KeptGates } from './request.ts';
import { settle } from './settle.ts';

type Facts = Omit<KeepFacts, 'sights'> & { readonly sights: ReadonlyMap<string, Seen> };

/** What goes wrong is told in the result; thrown is only the abort of `signal`. */
export async function keepGates(
  request: GateRequest,
  before: KeptGates | undefined,
  deps: KeeperDeps,
  signal: AbortSignal,
): Promise<KeptGates> {
  const sights = await lookAtGates(request, deps, signal);
  const placement = newestPlacement(request, before?.placement, sights);
  const told = (kept: Pick<KeptGates, 'placement' | 'fence' | 'divergence'>): KeptGates => ({
    ...kept,
    divergence: kept.divergence ?? before?.divergence,
    gates: [...sights].map(([region, sight]) => gateStatus(region, sight, kept.placement)),
    denials: [...sights.values()].flatMap(({ denied }) => denied ?? []),
  });
  const active = placement?.active.region ?? request.spec.source.region;
  const { gate } = sights.get(active) ?? {};
  if (gate !== undefined && gate.epoch > (placement?.epoch ?? 0) && isClosed(sights.get(active), active))
    return told({
      placement,
      fence: personDecides(request, `${active} was closed by a move whose end is not known here`),
    });
  if (placement === undefined) return told({ placement, fence: undefined });
  const isAwake = before?.placement?.epoch === placement.epoch && wasOpen(before, active);
  try {
    const failed = request.regions.flatMap(({ region, verdict }) => (verdict === 'Failed' ? [region] : []));
    const facts = {
      placement,
      sights,
      failed,
      ...(await signsOfUse(request, placement, sights, deps, signal)),
    };
    const unclosed = placement.left && (await closeLeft(request, facts, placement.left, signal));
    const isEmpty = unclosed === undefined && sights.has(placement.left?.region ?? '');
    const unopened = await openActive(facts, { isEmpty, isAwake }, signal);
    const fence =
      unclosed && unopened
        ? { ...unopened, message: `${unopened.message}: ${unclosed.message}` }
        : (unopened ?? unclosed);
    if (fence !== undefined) return told({ placement, fence });
    if (isEmpty && placement.closedAt === undefined) {
      // The rest takes longer, and other scenarios may still have to close theirs.
      const closedAt = toRfc3339(deps.clock.now());
      return told({
        placement: { ...placement, closedAt },
        fence: closing(`what ${placement.left?.region} had of its own is being listed`),
      });
    }
    const settled = await settle(request, placement, sights, deps, signal);
    return told({ ...settled, fence: atRest(request, settled.placement) });
  } catch (error) {
    signal.throwIfAborted();
    const fence = closing(`${explainFailure(error)}; it is tried again`);
    const { namespace, name } = request.scenario;
    if (fence.message !== before?.fence?.message)
      deps.log.warn(
        { scenario: `${namespace}/${name}`, error: describeError(error) },
        'the gates are not settled',
      );
    return { ...told({ placement, fence }), hasFailed: true };
  }
}

/** Whether that look has found the region open, and left nothing there to be woken. */
const wasOpen = ({ gates, fence }: KeptGates, active: string): boolean =>
  gates.some(({ region, state }) => region === active && state === 'Open') &&
  fence?.reason !== 'GateClosed' &&
  fence?.reason !== 'RegionClosing';

const closing = (message: string): Fence => ({ reason: 'RegionClosing', message });

const personDecides = ({ scenario: { namespace, name } }: GateRequest, why: string): Fence => ({
  reason: 'PersonDecides',
  message: `${why}. Say where the application is to run, and the other region is closed: kubectl dr open ${name} REGION -n ${namespace}`,
});

function atRest(request: GateRequest, { active, left, state, settled }: Placement): Fence {
  if (left === undefined && state === 'Partial')
    return personDecides(
      request,
      `not all came up in ${active.region}, so nothing is closed until another failover has finished it`,
    );
  if (left !== undefined && settled !== true)
    return {
      reason: 'RegionSilent',
      message: `${left.region} is closed; what it had of its own is listed when both regions answer`,
    };
  const message = `it can run in ${active.region} alone${left === undefined ? '' : `: ${left.region} is closed`}`;
  return { reason: 'OtherRegionClosed', message };
}

/** @returns why it is not closed; undefined when it is. @throws KubeError */
async function closeLeft(
  request: GateRequest,
  facts: Facts,
  left: Side,
  signal: AbortSignal,
): Promise<Fence | undefined> {
  const { region } = left;
  const decision = decideClosing(facts, left);
  const seen = facts.sights.get(region);
  if (decision.kind === 'denied')
    return {
      reason: 'NotFenced',
      message: `${region} is NOT closed, so stop the application there by hand; ${decision.why}`,
    };
  if (decision.kind === 'doubt')
    return personDecides(request, `${region} is NOT closed, because ${decision.why}`);
  if (decision.kind === 'close' && seen !== undefined) {
    const { kind, message } = await closeGate(seen.place, decision.gate, decision.gate.left ?? left, signal);
    return kind === 'done' ? undefined : closing(`${region} is being closed: ${message}`);
  }
  if (facts.placement.closedAt !== undefined) return undefined;
  return {
    reason: 'RegionSilent',
    message: `${region} does not answer and is NOT closed: it may serve whoever still reaches it`,
  };
}

/** Also where it was never closed: its gate tells a later operator that the application is there. @throws KubeError */
async function openActive(
  facts: Facts,
  { isEmpty, isAwake }: { readonly isEmpty: boolean; readonly isAwake: boolean },
  signal: AbortSignal,
): Promise<Fence | undefined> {
  const { placement, sights } = facts;
  const { region } = placement.active;
  const seen = sights.get(region);
  const wasClosed = isClosed(seen, region);
  const stillClosed: Fence = {
    reason: 'GateClosed',
    message: `${region}, where it is to run, is not open yet`,
  };
  if (seen === undefined || !mayOpen(facts, isEmpty)) return wasClosed ? stillClosed : undefined;
  const { kind } = await openGate(seen.place, placement, signal);
  if (kind === 'done' && !isAwake && !(await wakePods(seen.place.cluster, placement, signal)))
    return closing(`Pods in ${region} are made again as soon as they have ended`);
  return wasClosed || (kind === 'waiting' && seen.gate !== undefined) ? stillClosed : undefined;
}

/** Asked right before a region is closed, and only then: somebody may have gone back to it a moment ago. @throws KubeError */
async function signsOfUse(
  { scenario, spec: { dns } }: GateRequest,
  { active, left }: Placement,
  sights: ReadonlyMap<string, Seen>,
  { objective }: KeeperDeps,
  signal: AbortSignal,
): Promise<Pick<KeepFacts, 'named' | 'runsOnlyInLeft'>> {
  const [here, there] = [sights.get(active.region), left && sights.get(left.region)];
  if (!left || !there || there.denied !== undefined || isClosed(there, left.region))
    return { named: [], runsOnlyInLeft: false };
  const hostnames = dns.records.map(({ hostname }) => hostname);
  const names = hostnames.length === 0 ? [] : await announcedNames(objective, scenario, signal);
  const hasPods = async ({ place }: Seen, side: Side) =>
    (await livePods(place.cluster, side, signal)).length > 0;
  return {
    named: names.filter(({ hostname }) => hostnames.includes(hostname)).flatMap(({ region }) => region ?? []),
    runsOnlyInLeft: here !== undefined && !(await hasPods(here, active)) && (await hasPods(there, left)),
  };
}

function gateStatus(region: string, sight: Seen, placement: Placement | undefined): GateStatus {
  const status = { region, closable: sight.denied === undefined };
  if (sight.gate === undefined) return status;
  const isEnding = placement?.left?.region === region && placement.closedAt === undefined;
  const closed = isEnding ? 'Closing' : 'Closed';
  return { ...status, epoch: sight.gate.epoch, state: isClosed(sight, region) ? closed : 'Open' };
}
