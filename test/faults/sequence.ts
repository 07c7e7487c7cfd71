/**
 * Generates a sequence of user actions and overlapping faults from a seed. Pure. Regions are named by their role,
 * because the active region depends on how earlier steps ended.
 */
import { randomFrom } from '../e2e/volumes/random.ts';
import { episodeOf } from './episodes.ts';
import {
  DATA_FAULTS,
  type DataFault,
  type Dice,
  type Fault,
  type Intervention,
  type Sequence,
  type Step,
} from './sequence-types.ts';

const SIDE_FAULTS: readonly Fault[] = [
  { kind: 'lost', role: 'standby' },
  { kind: 'rebuilt', role: 'standby' },
  { kind: 'partitioned', role: 'standby' },
  { kind: 'unschedulable', role: 'standby' },
  { kind: 'store full' },
  { kind: 'store gone' },
  { kind: 'operator killed' },
  { kind: 'objective killed' },
  { kind: 'access withdrawn' },
];

export function generateSequence(seed: number, method?: Sequence['volumes']): Sequence {
  const dice = diceFrom(seed);
  const mode = dice.chance(0.6) ? 'Automatic' : 'Manual';
  const drawn = dice.chance(0.15) ? (seed % 2 === 0 ? 'Blocks' : 'Mover') : 'SnapshotHandle';
  const volumes = method ?? drawn;
  const switchover: readonly Step[] = dice.chance(0.25)
    ? [{ kind: 'start', operation: 'move' }, { kind: 'await', state: 'finished' }, { kind: 'settle' }]
    : [];
  const first = episodeOf(seed, dice, mode) ?? incident(dice, mode, true);
  // The second incident begins before Antipode has recovered from the first.
  const second = dice.chance(0.25) && first.at(-1)?.kind !== 'settle' ? incident(dice, mode, false) : [];
  const harmed = volumes !== 'SnapshotHandle' ? withDataFault(first, dice.pick(DATA_FAULTS)) : first;
  const steps = [...switchover, ...harmed, ...second];
  return {
    seed,
    mode,
    volumes,
    steps: steps.at(-1)?.kind === 'settle' ? steps : [...steps, { kind: 'settle' }],
  };
}

/** A volume is emptied as late as possible, so that no refresh repairs it before the incident. */
function withDataFault(steps: readonly Step[], data: DataFault): readonly Step[] {
  const index =
    data === 'prefill emptied' ? steps.findIndex(({ kind }) => kind === 'begin' || kind === 'start') : 0;
  return steps.toSpliced(index, 0, { kind: 'harm', data });
}

/** Removes the faults that end the operator's process. It exits when it cannot renew its lease. */
export const sparingOperator = (sequence: Sequence): Sequence => ({
  ...sequence,
  steps: sequence.steps.filter((step) =>
    step.kind === 'intervene'
      ? step.action === 'rotate key' || step.action === 'promote replica'
      : !('fault' in step && stopsOperator(step.fault)),
  ),
});

const stopsOperator = ({ kind }: Fault): boolean =>
  kind === 'operator killed' || kind === 'objective killed' || kind === 'leader frozen';

/**
 * One main event, overlapped by one or two other faults.
 * @param mayDestroy whether data may be destroyed. Doing so twice could leave nothing to recover from.
 */
function incident(dice: Dice, mode: Sequence['mode'], mayDestroy: boolean): readonly Step[] {
  const event = dice.pick(['outage', 'outage', 'outage', 'move', 'move', 'partition', 'test'] as const);
  const main = mainFault(dice, event, mayDestroy);
  const isAutomatic = event === 'outage' && mode === 'Automatic';
  const operation = event === 'move' || event === 'test' ? event : 'failover';
  const during: Step[] = [
    ...(mayDestroy && dice.chance(0.3) ? [{ kind: 'damage' } as const] : []),
    ...(main === undefined ? [] : [{ kind: 'begin', fault: main } as const]),
    ...(isAutomatic || (event === 'outage' && dice.chance(0.5))
      ? []
      : [{ kind: 'start', operation } as const]),
    { kind: 'await', state: 'started' },
  ];
  const candidates = SIDE_FAULTS.filter(
    ({ kind }) => kind !== 'rebuilt' || (mayDestroy && main?.kind !== kind),
  );
  const one = dice.pick(candidates);
  const others = candidates.filter(({ kind, role }) => kind !== one.kind && (role ?? kind) !== one.role);
  const side = dice.chance(0.5) ? [one, dice.pick(others)] : [one];
  // Damage needs a second recovery point, which a fault could prevent.
  const earliest = during[0]?.kind === 'damage' ? 1 : 0;
  for (const fault of side) during.splice(dice.between(earliest, during.length), 0, { kind: 'begin', fault });
  const canProgress = !side.some(stopsOperator);
  const wait: Step =
    canProgress && dice.chance(0.5)
      ? { kind: 'await', state: 'finished' }
      : { kind: 'hold', seconds: dice.between(1, 10) };
  const ending =
    event === 'outage' && dice.chance(0.65)
      ? [...endsOf(dice, side), { kind: 'recover' } as const, userStep(dice), ...endsOf(dice, [main])]
      : endsOf(dice, [...side, main]);
  return [userStep(dice), ...during, userStep(dice), wait, ...ending];
}

function mainFault(dice: Dice, event: string, mayDestroy: boolean): Fault | undefined {
  if (event === 'outage')
    return { kind: mayDestroy && dice.chance(0.2) ? 'rebuilt' : 'lost', role: 'active' };
  return event === 'partition' ? { kind: 'partitioned', role: 'active' } : undefined;
}

const userStep = (dice: Dice): Step =>
  dice.pick<Step>([
    { kind: 'write', rows: dice.between(2, 20) },
    { kind: 'edit', target: 'application' },
    { kind: 'edit', target: 'scenario' },
  ]);

/** Ends the faults in a random order. */
const endsOf = (dice: Dice, faults: readonly (Fault | undefined)[]): readonly Step[] =>
  faults
    .filter((fault) => fault !== undefined)
    .map((fault) => ({ fault, order: dice.between(0, 1000) }))
    .toSorted((a, b) => a.order - b.order)
    .map(({ fault }) => ({ kind: 'end', fault }));

function diceFrom(seed: number): Dice {
  const random = randomFrom(seed);
  const between = (low: number, high: number): number => low + Math.floor(random() * (high - low + 1));
  return {
    chance: (probability) => random() < probability,
    between,
    pick: (choices) => {
      const choice = choices[between(0, choices.length - 1)];
      if (choice === undefined) throw new Error('there is nothing to pick from');
      return choice;
    },
  };
}

export const describeFault = ({ kind, role }: Fault): string =>
  role === undefined ? kind : `${role} region ${kind}`;

export function describeStep(step: Step): string {
  if ('fault' in step) return `${step.kind}: ${describeFault(step.fault)}`;
  return Object.values(step).join(' ');
}

export const dataFaultsOf = ({ steps }: Sequence): readonly DataFault[] =>
  steps.flatMap((step) => (step.kind === 'harm' ? [step.data] : []));

export const interventionsOf = ({ steps }: Sequence): readonly Intervention[] =>
  steps.flatMap((step) => (step.kind === 'intervene' ? [step.action] : []));
