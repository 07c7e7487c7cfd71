/** Generates the incidents whose steps need a certain order. The last digit of the seed selects one. Pure. */
import type { Dice, Fault, Intervention, Sequence, Step } from './sequence-types.ts';

type Episode = (dice: Dice, mode: Sequence['mode']) => readonly Step[];

const SETTLE: Step = { kind: 'settle' };
const WRITE: Step = { kind: 'edit', target: 'application' };
const LOST: Fault = { kind: 'lost', role: 'active' };
const STOPPED: Fault = { kind: 'operator killed' };

const intervene = (action: Intervention): Step => ({ kind: 'intervene', action });
const during = (fault: Fault, ...steps: readonly Step[]): readonly Step[] => [
  { kind: 'begin', fault },
  ...steps,
  { kind: 'end', fault },
];
const offline = (action: Intervention): readonly Step[] =>
  during(STOPPED, ...during({ kind: 'objective killed' }, intervene(action)));

const plannedMove = (...meanwhile: readonly Step[]): readonly Step[] => [
  { kind: 'start', operation: 'move' },
  { kind: 'await', state: 'started' },
  ...meanwhile,
  { kind: 'await', state: 'finished' },
];

const outage = (mode: Sequence['mode'], ...meanwhile: readonly Step[]): readonly Step[] =>
  during(
    LOST,
    ...(mode === 'Manual' ? [{ kind: 'start', operation: 'failover' } as const] : []),
    { kind: 'await', state: 'started' },
    ...meanwhile,
    { kind: 'recover' },
  );

const anyMove = (dice: Dice, mode: Sequence['mode'], ...meanwhile: readonly Step[]): readonly Step[] =>
  dice.chance(0.5) ? plannedMove(...meanwhile) : outage(mode, ...meanwhile);

/** The restored operator lacks one of its three sources: the store, or the fence of either region. */
const restore = (dice: Dice): readonly Step[] => [
  SETTLE,
  WRITE,
  ...during(
    dice.pick<Fault>([
      { kind: 'store gone' },
      { kind: 'partitioned', role: 'active' },
      { kind: 'lost', role: 'standby' },
    ]),
    ...offline('restore etcd'),
    { kind: 'hold', seconds: 15 },
  ),
];

const restoredFromBeforeMove: Episode = (dice, mode) => [
  ...offline('back up etcd'),
  SETTLE,
  ...anyMove(dice, mode),
  ...restore(dice),
];

const restoredFromMidMove: Episode = (dice, mode) => [
  ...anyMove(dice, mode, ...offline('back up etcd')),
  ...restore(dice),
];

/** The old region and the operator return first, and the operator cannot reach the region that now serves. */
const emergencyRecovery: Episode = (dice) => {
  // With a full store, the command cannot record its move there.
  const recovery = dice.chance(0.5)
    ? during({ kind: 'store full' }, intervene('recover'))
    : [intervene('recover')];
  return during({ kind: 'partitioned', role: 'standby' }, ...during(STOPPED, ...during(LOST, ...recovery)), {
    kind: 'hold',
    seconds: 30,
  });
};

/** The replica is promoted before Antipode has any reason to expect it. */
const manualPromotion: Episode = (_dice, mode) => [
  { kind: 'begin', fault: { kind: 'partitioned', role: 'standby' } },
  ...during(
    LOST,
    intervene('promote replica'),
    { kind: 'hold', seconds: 15 },
    { kind: 'end', fault: { kind: 'partitioned', role: 'standby' } },
    ...(mode === 'Manual' ? [{ kind: 'start', operation: 'failover' } as const] : []),
    { kind: 'recover' },
  ),
  SETTLE,
  ...plannedMove(),
];

const frozenLeader: Episode = (dice, mode) => {
  const wait = dice.pick<Step>([
    { kind: 'await', state: 'finished' },
    { kind: 'hold', seconds: dice.between(1, 5) },
  ]);
  return anyMove(dice, mode, ...during({ kind: 'leader frozen' }, wait));
};

const keyRotation: Episode = (dice, mode) => [
  intervene('rotate key'),
  ...anyMove(dice, mode),
  intervene('rotate key'),
  SETTLE,
  ...plannedMove(intervene('rotate key')),
];

const EPISODES: Readonly<Record<number, Episode>> = {
  0: restoredFromBeforeMove,
  1: emergencyRecovery,
  4: restoredFromMidMove,
  5: manualPromotion,
  6: frozenLeader,
  7: keyRotation,
};

/** @returns undefined if the seed has an ordinary incident */
export function episodeOf(seed: number, dice: Dice, mode: Sequence['mode']): readonly Step[] | undefined {
  const episode = EPISODES[seed % 10];
  return episode && [WRITE, ...episode(dice, mode), SETTLE];
}
