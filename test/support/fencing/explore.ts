/**
 * A model checker for fencing. It visits, breadth first, every state that the given numbers of moves and faults can
 * reach, and checks three invariants.
 *
 * `oneActive`: Pods never run in both regions. An overlap is allowed from
 *   - the start of a failover, which does not wait for the region that it leaves,
 *   - unfencing a region while the other is unreachable, or
 *   - an administrator skipping the `withdraw` step,
 * until the fence reconciler first sees both regions. After an incomplete failover, or with an unswitched DNS record
 * (see below), it is allowed until the first reconcile after an administrator or another move has decided.
 *
 * `namesServed`: in a stable state, no DNS record points to a fenced region. There are two exceptions, which last
 * until a move switches the records: a move that was not rolled back ends with a failed or skipped DNS step, or an
 * administrator activates a region that the records do not point to. Also, after an incomplete failover, a source
 * that an earlier move fenced stays fenced until an administrator decides.
 *
 * `wayOut`: without further moves or faults, every state can reach a stable one with Pods in exactly one region.
 * That may need an administrator's decision only in the two cases in which `oneActive` waits for one.
 */
import { betweenMoves, RECONCILE } from './between-moves.ts';
import { beginnings, duringMove } from './during-moves.ts';
import {
  isRegionFenced,
  REGIONS,
  type Rules,
  regionIn,
  type Transition,
  type World,
  withFault,
  written,
} from './world.ts';

export interface Size {
  readonly moves: number;
  /** The number of faults: failures, crashes, delayed writes, lost regions and user requests. */
  readonly mishaps: number;
  readonly names: number;
}

export interface Explored {
  readonly states: number;
  /** Every event that occurred in at least one history. */
  readonly happened: ReadonlySet<string>;
  /** The violated invariant, with a shortest counterexample. */
  readonly broken?: { readonly law: 'oneActive' | 'namesServed' | 'wayOut'; readonly by: readonly string[] };
}

interface State {
  readonly world: World;
  readonly cause?: readonly [what: string, before: State];
  /** The states that lead here without a new move or fault. */
  readonly sources: State[];
}

export function explore(size: Size, given: Rules): Explored {
  const numberOf = numbering();
  const keyOf = (world: World) => Object.values(world).map(numberOf).join();
  const rules = { ...given, reduce: memoize(given.reduce, numberOf) };
  const first = firstWorld(size);
  const states = new Map<string, State>([[keyOf(first), { world: first, sources: [] }]]);
  const [happened, recoverable] = [new Set<string>(), new Set<State>()];
  const broken = (law: NonNullable<Explored['broken']>['law'], state: State): Explored => ({
    states: states.size,
    happened,
    broken: { law, by: historyOf(state) },
  });
  for (const state of states.values()) {
    const { world } = state;
    if (world.home.hasPods && world.away.hasPods && !world.mayOverlap) return broken('oneActive', state);
    for (const [what, next] of transitionsFrom(world, rules)) {
      const key = keyOf(next);
      const reached = states.get(key) ?? { world: next, cause: [what, state], sources: [] };
      states.set(key, reached);
      happened.add(what);
      if (next.mishapsLeft === world.mishapsLeft && next.movesLeft === world.movesLeft)
        reached.sources.push(state);
      const isAtRest = what === RECONCILE && reached === state && world.gone === undefined;
      if (isAtRest && pointsToFencedRegion(world) && !needsAdministrator(world))
        return broken('namesServed', state);
      if (isAtRest && world.home.hasPods !== world.away.hasPods && world.late === undefined)
        recoverable.add(state);
    }
  }
  for (const { sources } of recoverable) for (const source of sources) recoverable.add(source);
  const stuck = [...states.values()].find((state) => !recoverable.has(state));
  return stuck === undefined ? { states: states.size, happened } : broken('wayOut', stuck);
}

const needsAdministrator = (world: World): boolean =>
  world.areNamesLeftToPeople || world.isFailoverUnfinished;

const pointsToFencedRegion = (world: World): boolean =>
  Object.values(world.names).some((region) => isRegionFenced(regionIn(world, region), region));

const historyOf = ({ cause }: State): readonly string[] =>
  cause === undefined ? [] : [...historyOf(cause[1]), cause[0]];

function transitionsFrom(world: World, rules: Rules): readonly Transition[] {
  const { run, gone, late } = world;
  const arrived = late && { ...(written(world, late, rules) ?? world), late: undefined };
  return [
    ...(run === undefined
      ? [...betweenMoves(world, rules), ...beginnings(world, rules)]
      : duringMove(world, run, rules)),
    ...(gone === undefined
      ? withFault(world, () => REGIONS.map((region) => [`${region} is gone`, { ...world, gone: region }]))
      : [[`${gone} is back`, { ...world, gone: undefined }] as const]),
    ...(arrived === undefined ? [] : [['the delayed write arrives', arrived] as const]),
  ];
}

const firstWorld = (size: Size): World => ({
  home: { wantsPods: true, hasPods: true },
  away: { wantsPods: false, hasPods: false },
  names: Object.fromEntries(Array.from({ length: size.names }, (_, index) => [`dns/${index + 1}`, 'home'])),
  gone: undefined,
  late: undefined,
  run: undefined,
  steps: [],
  control: {},
  placement: undefined,
  aim: undefined,
  isFenced: true,
  movesLeft: size.moves,
  mishapsLeft: size.mishaps,
  mayOverlap: false,
  isFailoverUnfinished: false,
  areNamesLeftToPeople: false,
});

/** Gives equal parts of a state the same number. Most parts are shared between states, and are serialised once. */
function numbering(): (part: unknown) => unknown {
  const [byText, byPart] = [new Map<string, number>(), new Map<object, number>()];
  const numberOf = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part;
    const known = byPart.get(part);
    if (known !== undefined) return known;
    const text = JSON.stringify(Array.isArray(part) ? part.map(numberOf) : part);
    const number = byText.get(text) ?? byText.size;
    byText.set(text, number);
    byPart.set(part, number);
    return number;
  };
  return numberOf;
}

/** Memoises the reducer, because the same journal occurs in thousands of states. */
function memoize(reduce: Rules['reduce'], numberOf: (part: unknown) => unknown): Rules['reduce'] {
  const known = new Map<string, World['steps']>();
  return (steps, pass) => {
    const key = JSON.stringify([numberOf(steps), pass.request, ...pass.observations]);
    const next = known.get(key) ?? reduce(steps, pass);
    known.set(key, next);
    return next;
  };
}
