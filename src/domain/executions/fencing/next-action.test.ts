/** Runs `nextAction` against generated regions, whose fences, Pods and DNS records need not agree with the placement. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { isOpenIn, mayReplace } from './epochs.ts';
import { type FencingAction, type FencingRun, nextAction } from './next-action.ts';

const [HOME, AWAY, FORMER] = [scenarioSpec.source.region, scenarioSpec.recovery.region, 'former'];
const sideOf = (region: string): Side => ({ region, namespaces: ['shop'] });
const placed = (region: string, epoch: number): Placement => ({
  epoch,
  state: 'Whole',
  startedAt: '',
  active: sideOf(region),
  left: sideOf(region === HOME ? AWAY : HOME),
});

interface Region {
  readonly isReachable: boolean;
  readonly isFailed: boolean;
  readonly isReadOnly: boolean;
  readonly hasPods: boolean;
  readonly hasDnsRecord: boolean;
  readonly arePodsSlow: boolean;
  readonly fence: Placement | undefined;
}

interface World {
  readonly regions: Readonly<Record<string, Region>>;
  readonly placement: Placement | undefined;
  readonly fenceStandby: boolean;
  readonly hasUnfinishedFailover: boolean;
  readonly hasOtherFences: boolean;
  readonly awakeEpoch: number | undefined;
  readonly isStoreSlow: boolean;
}

const rarely = fc.nat(4).map((n) => n === 2);
const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 3 });
const anyFence = fc
  .tuple(fc.constantFrom(HOME, AWAY), fc.constantFrom(3, 6, 9))
  .map((args) => placed(...args));
const anyRegion: fc.Arbitrary<Region> = fc.record({
  isReachable: rarely.map((is) => !is),
  isFailed: rarely,
  isReadOnly: rarely,
  hasPods: fc.boolean(),
  hasDnsRecord: rarely,
  arePodsSlow: fc.boolean(),
  fence: maybe(anyFence),
});
const anyPlacement: fc.Arbitrary<Placement> = fc
  .tuple(
    fc.constantFrom(HOME, AWAY),
    fc.constantFrom<Partial<Placement>>(
      { execution: 'move' },
      { execution: 'move', closedAt: 'then' },
      { execution: 'move', earlier: [sideOf(FORMER)] },
      { execution: 'move', state: 'Partial', left: undefined },
      { execution: 'recover', emergency: true, state: 'Partial' },
      { standby: true },
      { standby: true, earlier: [sideOf(FORMER)] },
      {},
    ),
  )
  .map(([region, origin]) => ({ ...placed(region, 6), ...origin }));
const anyWorld: fc.Arbitrary<World> = fc.record({
  regions: fc.record({ [HOME]: anyRegion, [AWAY]: anyRegion, [FORMER]: anyRegion }),
  placement: maybe(anyPlacement),
  fenceStandby: fc.boolean(),
  hasUnfinishedFailover: rarely,
  hasOtherFences: rarely,
  awakeEpoch: maybe(fc.constant(6)),
  isStoreSlow: rarely,
});

/** An action, with the regions as it found and left them. */
interface Step {
  readonly action: FencingAction;
  readonly placement: Placement | undefined;
  readonly before: World['regions'];
  readonly after: World['regions'];
}

const isFenced = (regions: World['regions'], name: string): boolean => {
  const fence = regions[name]?.fence;
  return fence !== undefined && !isOpenIn(fence, name);
};

/** An unreachable region may well serve users, until it is marked Failed. */
const mayServe = (regions: World['regions'], name: string): boolean =>
  regions[name]?.isFailed === false && (regions[name].hasPods || !regions[name].isReachable);

function stepsOf(world: World): readonly Step[] {
  const { placement, fenceStandby, isStoreSlow } = world;
  let { regions } = world;
  const namesWhere = (holds: (region: Region) => boolean): string[] =>
    Object.entries(regions).flatMap(([name, region]) => (holds(region) ? [name] : []));
  const observe = (): FencingRun['observations'] =>
    new Map(
      namesWhere(({ isReachable }) => isReachable).map((name) => [
        name,
        { fence: regions[name]?.fence, denied: regions[name]?.isReadOnly === true ? 'read-only' : undefined },
      ]),
    );
  const write = (name: string, fence: Placement | undefined): NonNullable<FencingRun['fenced']> => {
    const region = regions[name];
    if (region?.isReachable !== true) throw new Error(`a write to ${name}, which is unreachable`);
    if (fence !== undefined && !mayReplace(region.fence, fence)) return { kind: 'failed', message: '' };
    const stops = fence !== undefined && !isOpenIn(fence, name);
    const hasPods = region.hasPods && (!stops || region.arePodsSlow);
    regions = { ...regions, [name]: { ...region, fence, hasPods } };
    return { kind: stops && hasPods ? 'waiting' : 'done', message: '' };
  };
  const perform = (action: FencingAction): Partial<FencingRun> => {
    switch (action.kind) {
      case 'LiftStandby':
        for (const name of action.regions) write(name, undefined);
        return { placement: undefined, observations: observe() };
      case 'PlanStandby':
        return { placement: { ...placed(HOME, (placement?.epoch ?? 0) + 3), standby: true } };
      case 'ListMembers':
        return { members: isStoreSlow ? undefined : 'Listed' };
      case 'AwaitMembers':
        return { members: 'Listed' };
      case 'FenceEarlier':
        for (const { region } of action.sides) write(region, action.placement);
        return { placement: { ...action.placement, earlier: undefined } };
      case 'CheckUse': {
        const [inActive, inLeft] = [regions[action.placement.active.region], regions[action.left.region]];
        return {
          dnsRegions: namesWhere(({ hasDnsRecord }) => hasDnsRecord),
          runsOnlyInLeft: inActive?.isReachable === true && !inActive.hasPods && inLeft?.hasPods === true,
        };
      }
      case 'FencePrevious':
        return { fenced: write(action.left.region, action.fence) };
      case 'UnfenceActive':
        return { unfenced: write(action.placement.active.region, action.placement) };
      case 'EndFencing':
        return { enforcement: action.enforcement };
      case 'RecordFenced':
        return { placement: { ...action.placement, closedAt: 'now' } };
      case 'AddWorkloads':
      case 'CatchUpDns':
      case 'WakePods':
      case 'ReverseUnfenced':
      case 'Settle':
      case 'CheckRisks':
        return {};
    }
  };
  const spec = { ...scenarioSpec, gitOps: { fenceStandby } };
  const scenario = { namespace: 'dr', name: 'shop' };
  let run: FencingRun = {
    ...world,
    request: { scenario, spec, targetPlacement: undefined, point: 'newest' },
    observations: observe(),
    failed: namesWhere(({ isFailed }) => isFailed),
    dnsRegions: [],
    runsOnlyInLeft: false,
    done: [],
  };
  const steps: Step[] = [];
  for (let action = nextAction(run); action.kind !== 'Report'; action = nextAction(run)) {
    if (run.done.includes(action.kind)) throw new Error(`${action.kind} is repeated`);
    const before = regions;
    const found = perform(action);
    steps.push({ action, placement: run.placement, before, after: regions });
    run = { ...run, ...found, done: [...run.done, action.kind] };
  }
  return steps;
}

/** @param check returns whether the step was a case of the rule. A rule without enough cases fails. */
async function expectOfEveryStep(check: (step: Step, world: World) => boolean): Promise<void> {
  let cases = 0;
  await fc.assert(
    fc.property(anyWorld, (world) => {
      cases += stepsOf(world).filter((step) => check(step, world)).length;
    }),
    { numRuns: 5000 },
  );
  expect(cases).toBeGreaterThan(20);
}

const newlyFenced = ({ before, after }: Step): string[] =>
  Object.keys(after).filter((name) => !isFenced(before, name) && isFenced(after, name));

test('no action fences the only serving region, unless that is the way to the chosen one', async () => {
  await expectOfEveryStep((step) => {
    const { placement, before } = step;
    const active = placement?.active.region ?? HOME;
    expect(newlyFenced(step)).not.toContain(active);
    // A former region has outdated data, and is fenced in any case.
    const [left] = newlyFenced(step).filter((name) => name !== FORMER);
    const isChosenManually = (placement?.execution ?? placement?.standby) === undefined;
    // After a rollback, the active region cannot be unfenced until the other one is fenced.
    const { isReachable, isFailed, isReadOnly } = before[active] ?? {};
    const awaitsUnfencing = isFenced(before, active) && isReachable && !isFailed && !isReadOnly;
    if (left === undefined || isChosenManually || awaitsUnfencing) return false;
    expect([HOME, AWAY].filter((name) => mayServe(before, name))).not.toEqual([left]);
    expect(before[left]?.hasDnsRecord).toBe(false);
    return true;
  });
});

test('the active region is unfenced only once the previous one is fenced and empty, or is lost', async () => {
  await expectOfEveryStep(({ action, placement, before, after }) => {
    const [active, left] = [placement?.active.region ?? HOME, placement?.left?.region];
    if (left === undefined || action.kind === 'LiftStandby') return false;
    if (!isFenced(before, active) || isFenced(after, active)) return false;
    const { isReachable, isFailed, hasPods } = before[left] ?? {};
    const isLost = isReachable === false && (isFailed === true || placement?.execution === undefined);
    expect(isLost || (isFenced(before, left) && hasPods === false)).toBe(true);
    return true;
  });
});

test('nothing is done while the placement may be outdated', async () => {
  await expectOfEveryStep((_, { regions, placement, hasUnfinishedFailover, hasOtherFences }) => {
    const active = placement?.active.region ?? HOME;
    const { isReachable, fence } = regions[active] ?? {};
    const isFencedLater = isFenced(regions, active) && (fence?.epoch ?? 0) > (placement?.epoch ?? 0);
    const hasOwnFence = Object.values(regions).some((one) => one.isReachable && one.fence !== undefined);
    expect(hasUnfinishedFailover).toBe(false);
    expect(isReachable === true && isFencedLater).toBe(false);
    expect(hasOtherFences && !hasOwnFence && active === HOME).toBe(false);
    return true;
  });
});

test('a standby fence is lifted only if its setting is gone and no fence shows a later move', async () => {
  await expectOfEveryStep(({ action, before }, { placement, fenceStandby }) => {
    if (action.kind !== 'LiftStandby') return false;
    const epochs = Object.values(before).map((one) => (one.isReachable ? (one.fence?.epoch ?? 0) : 0));
    expect([placement?.standby, placement?.earlier, fenceStandby]).toEqual([true, undefined, false]);
    expect(Math.max(...epochs)).toBeLessThanOrEqual(placement?.epoch ?? 0);
    return true;
  });
});
