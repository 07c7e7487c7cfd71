/**
 * Models the events between moves: the fence reconciler runs, or an administrator activates a region. The decisions
 * use production code, but their order is duplicated here from src/domain/executions/fencing/next-action.ts.
 */

import type { Placement } from '../../../src/api/v1alpha1/placement.ts';
import { decideFencing, type FencingFacts } from '../../../src/domain/executions/fencing/decisions.ts';
import { nextEpoch } from '../../../src/domain/executions/fencing/epochs.ts';
import { requestedPlacement } from '../../../src/domain/executions/fencing/placement.ts';
import { scenarioSpec } from '../dr-execution/world.ts';
import {
  changed,
  delayed,
  isRegionFenced,
  REGIONS,
  type Rules,
  regionIn,
  STARTED_AT,
  type Transition,
  type World,
  withFault,
  written,
} from './world.ts';

export const RECONCILE = 'the fence reconciler runs';

export function betweenMoves(world: World, rules: Rules): readonly Transition[] {
  const { placement } = world;
  return [
    ...(placement === undefined
      ? [[RECONCILE, afterReconcile(world)] as const]
      : reconciles(world, placement, rules)),
    ...(needsDecision(world) ? manualDecisions(world) : withFault(world, () => manualDecisions(world))),
  ];
}

const needsDecision = ({
  isFailoverUnfinished,
  areNamesLeftToPeople,
  mayOverlap,
  placement,
}: World): boolean =>
  isFailoverUnfinished || (mayOverlap && areNamesLeftToPeople && placement?.execution !== undefined);

const afterReconcile = (world: World): World => ({
  ...world,
  mayOverlap: world.mayOverlap && (world.gone !== undefined || needsDecision(world)),
});

function factsOf(world: World, placement: Placement): FencingFacts {
  const { gone } = world;
  const hasPods = (region: string) => regionIn(world, region).hasPods;
  const reachable = REGIONS.filter((region) => region !== gone);
  return {
    placement,
    observations: new Map(
      reachable.map((region) => [region, { fence: regionIn(world, region).fence, denied: undefined }]),
    ),
    failed: gone === undefined ? [] : [gone],
    dnsRegions: Object.values(world.names),
    runsOnlyInLeft: gone === undefined && !hasPods(placement.active.region) && REGIONS.some(hasPods),
  };
}

function reconciles(world: World, placement: Placement, rules: Rules): readonly Transition[] {
  const { active, left } = placement;
  const facts = factsOf(world, placement);
  const decision = left && decideFencing(facts, left);
  const close =
    left && decision?.kind === 'close' ? { region: left.region, fence: decision.fence } : undefined;
  const open = { region: active.region, fence: placement };
  const opened = (before: World, isLeftEmpty: boolean): World => {
    const after = rules.mayOpen(facts, isLeftEmpty) ? written(before, open, rules) : undefined;
    const isBlind =
      after !== undefined &&
      world.gone !== undefined &&
      isRegionFenced(regionIn(world, active.region), active.region);
    return { ...(after ?? before), isFenced: false, mayOverlap: world.mayOverlap || isBlind };
  };
  const closing = close && written(world, close, rules);
  if (close === undefined || closing === undefined) {
    const isFenced = left === undefined && placement.state === 'Whole';
    return [[RECONCILE, afterReconcile({ ...opened(world, false), isFenced })]];
  }
  const closed = changed(closing, close.region, { hasPods: false });
  const reverses = active.region === 'away' && placement.state === 'Whole' && world.gone === undefined;
  const direction = reverses && { reversed: { home: 'home', away: 'away', strangers: [] } };
  const settled = { ...placement, closedAt: STARTED_AT, ...direction };
  return [
    [RECONCILE, afterReconcile({ ...opened(closed, true), placement: settled, isFenced: true })],
    ...withFault(world, () => [
      ['the fence reconciler fences, and Pods are slow to terminate', opened(closing, false)],
      ...delayed(world, 'the fence reconciler', close),
      ...delayed(closed, 'the fence reconciler', rules.mayOpen(facts, true) ? open : undefined),
    ]),
  ];
}

/** An administrator activates a region that has the application's workloads. */
function manualDecisions(world: World): readonly Transition[] {
  const known = [world.placement, world.aim, world.home.fence, world.away.fence];
  return REGIONS.filter((region) => regionIn(world, region).wantsPods).flatMap((region): Transition[] => {
    const placement = requestedPlacement(`${region}@${nextEpoch(known)}`, known, scenarioSpec);
    const areNamesLeftToPeople = Object.values(world.names).some((named) => named !== region);
    const next = { ...world, placement, areNamesLeftToPeople, isFenced: false, isFailoverUnfinished: false };
    return placement === undefined ? [] : [[`an administrator activates ${region}`, next]];
  });
}
