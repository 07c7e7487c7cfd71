/**
 * What to do about a scenario now: which spec is in force, which region is
 * active, whether to capture, whether a failover starts by itself. Pure.
 */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { accessProblem } from '../../domain/access.ts';
import { findCondition } from '../../domain/conditions.ts';
import { lastMove, type Move } from '../../domain/execution/last-move.ts';
import { oriented } from '../../domain/fencing/reverse.ts';
import { type Acceptance, accept, needsTrial, REFUSALS } from '../../domain/protection/acceptance.ts';
import { decideFailover, type FailoverDecision } from '../../domain/protection/automatic-failover.ts';
import type { PastCaptures } from '../../domain/protection/past-captures.ts';
import { nextCapture, soonestCapture } from '../../domain/protection/schedule.ts';
import { elsewhereOnly } from '../../domain/protection/verified-points.ts';
import { type ExecutionView, isFailingOver } from '../executions.ts';
import { type CaptureDecision, type Now, scheduled } from './capture/capture-due.ts';
import type { Judged } from './capture/outcome.ts';
import { failoverFacts } from './failover/failover-facts.ts';
import { type NameAway, namesAway } from './failover/names-away.ts';
import { isClosedIn } from './fencing/view.ts';
import { rightsOf, type ScenarioWorld } from './world.ts';

export interface Decision {
  readonly acceptance: Acceptance;
  /** As it is written. Undefined until a first spec was accepted; everything below is then idle. */
  readonly accepted: DRScenarioSpec | undefined;
  /** The same, in the direction in which protection flows. */
  readonly inForce: DRScenarioSpec | undefined;
  readonly acceptedGeneration: number | undefined;
  /** The newest spec, while only a capture can show whether it can come into force; `inForce` is then an earlier one. */
  readonly candidate: DRScenarioSpec | undefined;
  /** Undefined too while names answer with another region, and nothing is known of a failover. */
  readonly activeRegion: string | undefined;
  /** Names that have left the source, without a failover that ended well. */
  readonly away: readonly NameAway[];
  readonly running: ExecutionView | undefined;
  readonly capture: CaptureDecision;
  readonly failover: FailoverDecision;
}

/** @param judged what the capture that ended last has shown */
export function decide(world: ScenarioWorld, cache: PastCaptures, now: Now, judged?: Judged): Decision {
  const { parsed } = world;
  const acceptance = judge(world);
  const { acceptedSpec, acceptedGeneration, conditions = [] } = parsed.status;
  if (acceptance.kind !== 'accepted' || parsed.kind !== 'valid')
    return decideBy(
      acceptedSpec,
      acceptedGeneration,
      { acceptance, candidate: undefined },
      world,
      cache,
      now,
    );
  const { spec, generation } = parsed;
  const adopt = () => decideBy(spec, generation, { acceptance, candidate: undefined }, world, cache, now);
  const isProven = judged?.generation === generation && judged.refused === undefined;
  if (isProven || acceptedSpec === undefined || acceptedGeneration === generation) return adopt();
  if (spec.suspend || !needsTrial(acceptedSpec, spec)) return adopt();
  const base = { acceptance, candidate: oriented(spec, parsed.status.placement) };
  const isRefused = refusalIn(conditions, generation) !== undefined;
  const tried = decideBy(acceptedSpec, acceptedGeneration, base, world, cache, now, !isRefused);
  // Nothing will be captured for as long as that lasts: what a person asks for meanwhile is not to wait for it.
  const { capture } = tried;
  return !isRefused && capture.kind === 'held' && capture.reason !== 'ExecutionRunning' ? adopt() : tried;
}

/** What a capture said of this generation, kept in status until the spec or the source is another. */
export function refusalIn(conditions: readonly Condition[], generation: number): Condition | undefined {
  const accepted = findCondition(conditions, 'Accepted');
  const isOfIt = accepted?.status === 'False' && accepted.observedGeneration === generation;
  return isOfIt && [...REFUSALS].some((reason) => reason === accepted.reason) ? accepted : undefined;
}

function decideBy(
  accepted: DRScenarioSpec | undefined,
  acceptedGeneration: number | undefined,
  judgement: Pick<Decision, 'acceptance' | 'candidate'>,
  world: ScenarioWorld,
  cache: PastCaptures,
  now: Now,
  isUntried = false,
): Decision {
  const { placement } = world.parsed.status;
  const inForce = accepted && oriented(accepted, placement);
  const base = { ...judgement, accepted, inForce, acceptedGeneration };
  if (inForce === undefined) {
    const held: CaptureDecision = { kind: 'held', reason: 'InvalidSpec', message: 'no spec is in force yet' };
    return {
      ...base,
      activeRegion: undefined,
      away: [],
      running: undefined,
      capture: held,
      failover: { kind: 'manual' },
    };
  }
  const move = lastMove(world.executions, world.object.metadata.uid, placement);
  const elsewhere = namesAway(world, inForce);
  const known = activeRegionOf(world, inForce, move, elsewhere);
  const isDecided = known !== undefined && known !== inForce.source.region && move?.isWhole !== false;
  const away = isDecided ? [] : elsewhere;
  const activeRegion = known ?? (away.length === 0 ? inForce.source.region : undefined);
  const running = world.executions.find(isFailingOver);
  // The recovery region was changed: it has nothing until one is made for it.
  const isBare = elsewhereOnly(world.points.offered, inForce.recovery.region) !== undefined;
  const plan = isUntried || isBare ? soonestCapture : nextCapture;
  return {
    ...base,
    activeRegion,
    away,
    running,
    capture:
      holding(world, inForce, activeRegion, away, running) ?? scheduled(world, inForce, cache, now, plan),
    failover: decideFailover(failoverFacts(world, inForce, activeRegion, now.instant)),
  };
}

function judge(world: ScenarioWorld): Acceptance {
  const { parsed, regions, objectiveRegion } = world;
  if (parsed.kind === 'invalid') return { kind: 'rejected', reason: 'InvalidSpec', message: parsed.message };
  const acceptance = accept(parsed.spec, { regions, objectiveRegion });
  const denied = acceptance.kind === 'accepted' ? deniedTo(world, parsed.spec) : undefined;
  return denied === undefined ? acceptance : { kind: 'rejected', reason: 'AccessDenied', message: denied };
}

/** Why the owners of the regions do not let a spec do what it says, as things are now. */
const deniedTo = (world: ScenarioWorld, spec: DRScenarioSpec): string | undefined =>
  accessProblem(spec, {
    ...rightsOf(world),
    source: world.regions.get(spec.source.region)?.access,
    recovery: world.regions.get(spec.recovery.region)?.access,
  });

/**
 * Where the last failover went that has brought up what users ask for; before any, what status remembers. Of one
 * that was only partly done a person may have given the names back to the source.
 */
function activeRegionOf(
  { parsed: { status } }: ScenarioWorld,
  { source, dns }: DRScenarioSpec,
  move: Move | undefined,
  away: readonly NameAway[],
): string | undefined {
  const isTakenBack = move?.isWhole === false && dns.records.length > 0 && away.length === 0;
  return isTakenBack ? source.region : (move?.region ?? status.activeRegion);
}

/** Why nothing is captured for now; undefined when something may be. */
function holding(
  world: ScenarioWorld,
  spec: DRScenarioSpec,
  activeRegion: string | undefined,
  away: readonly NameAway[],
  running: ExecutionView | undefined,
): CaptureDecision | undefined {
  if (running !== undefined) {
    return { kind: 'held', reason: 'ExecutionRunning', message: `execution ${running.name} is running` };
  }
  const denied = deniedTo(world, spec);
  if (denied !== undefined) return { kind: 'held', reason: 'AccessDenied', message: denied };
  if (spec.suspend) return { kind: 'held', reason: 'Suspended', message: 'spec.suspend is true' };
  if (away.length > 0) {
    const message = 'names answer with another region than the source: see the condition DNSReady';
    return { kind: 'held', reason: 'NamesElsewhere', message };
  }
  if (activeRegion !== spec.source.region) {
    const message = `the workload runs in ${activeRegion} since a failover and is not protected there`;
    return { kind: 'held', reason: 'FailedOver', message };
  }
  if (world.regions.get(spec.source.region)?.verdict === 'Failed') {
    return { kind: 'held', reason: 'SourceFailed', message: `region ${spec.source.region} is failed` };
  }
  if (isClosedIn(world.parsed.status, spec.source.region)) {
    return {
      kind: 'held',
      reason: 'GateClosed',
      message: `${spec.source.region} is closed: see the condition Fenced`,
    };
  }
  return undefined;
}
