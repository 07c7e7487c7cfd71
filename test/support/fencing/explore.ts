/**
 * Visits, breadth first, every state that so many moves and so many mishaps can lead to, and holds three laws against them.
 *
 * `oneActive`: never Pods in both regions. Excepted is the time from
 *   - the beginning of a failover, which does not wait for the region that it leaves,
 *   - a region being opened while the other cannot be reached,
 *   - a person leaving out the step `withdraw`,
 * until the keeper's first look at both regions. After a failover that has not done all its steps, or with a
 * name left behind (see below), it lasts until its first look after a person or another move has decided.
 *
 * `namesServed`: when all is at rest, no name answers with a closed region. Excepted: a move that has not gone
 * back ends with the step of a name failed or left out; a person names a region that names do not answer with.
 * Both last until a move has brought the names to the application. And after a failover that has not done all
 * its steps, a source that an earlier move has closed stays so until a person decides.
 *
 * `wayOut`: without another move or mishap, each state can come to rest with Pods in exactly one region.
 * Only in the two cases in which `oneActive` waits for a person may that need a person's word.
 */
import { betweenMoves, LOOK } from './keeping.ts';
import { beginnings, duringMove } from './moving.ts';
import { isShut, mishaps, REGIONS, type Rules, regionIn, type Turn, type World, written } from './world.ts';

export interface Size {
  readonly moves: number;
  /** A failure, crash, delayed write or lost region, and whatever a person asks. */
  readonly mishaps: number;
  readonly names: number;
}

export interface Explored {
  readonly states: number;
  /** All that has happened in some history. */
  readonly happened: ReadonlySet<string>;
  /** With a shortest history that breaks it. */
  readonly broken?: { readonly law: 'oneActive' | 'namesServed' | 'wayOut'; readonly by: readonly string[] };
}

interface State {
  readonly world: World;
  readonly cause?: readonly [what: string, before: State];
  /** Those that lead here without a new move or mishap. */
  readonly sources: State[];
}

export function explore(size: Size, given: Rules): Explored {
  const numberOf = numbering();
  const keyOf = (world: World) => Object.values(world).map(numberOf).join();
  const rules = { ...given, reduce: remembering(given.reduce, numberOf) };
  const first = firstWorld(size);
  const states = new Map<string, State>([[keyOf(first), { world: first, sources: [] }]]);
  const [happened, well] = [new Set<string>(), new Set<State>()];
  const broken = (law: NonNullable<Explored['broken']>['law'], state: State): Explored => ({
    states: states.size,
    happened,
    broken: { law, by: historyOf(state) },
  });
  for (const state of states.values()) {
    const { world } = state;
    if (world.home.hasPods && world.away.hasPods && !world.mayOverlap) return broken('oneActive', state);
    for (const [what, next] of turnsFrom(world, rules)) {
      const key = keyOf(next);
      const reached = states.get(key) ?? { world: next, cause: [what, state], sources: [] };
      states.set(key, reached);
      happened.add(what);
      if (next.mishapsLeft === world.mishapsLeft && next.movesLeft === world.movesLeft)
        reached.sources.push(state);
      const isAtRest = what === LOOK && reached === state && world.gone === undefined;
      if (isAtRest && isClosedNamed(world) && !waitsForPeople(world)) return broken('namesServed', state);
      if (isAtRest && world.home.hasPods !== world.away.hasPods && world.late === undefined) well.add(state);
    }
  }
  for (const { sources } of well) for (const source of sources) well.add(source);
  const stuck = [...states.values()].find((state) => !well.has(state));
  return stuck === undefined ? { states: states.size, happened } : broken('wayOut', stuck);
}

const waitsForPeople = (world: World): boolean => world.areNamesLeftToPeople || world.isFailoverUnfinished;

const isClosedNamed = (world: World): boolean =>
  Object.values(world.names).some((region) => isShut(regionIn(world, region), region));

const historyOf = ({ cause }: State): readonly string[] =>
  cause === undefined ? [] : [...historyOf(cause[1]), cause[0]];

function turnsFrom(world: World, rules: Rules): readonly Turn[] {
  const { run, gone, late } = world;
  const arrived = late && { ...(written(world, late, rules) ?? world), late: undefined };
  return [
    ...(run === undefined
      ? [...betweenMoves(world, rules), ...beginnings(world, rules)]
      : duringMove(world, run, rules)),
    ...(gone === undefined
      ? mishaps(world, () => REGIONS.map((region) => [`${region} is gone`, { ...world, gone: region }]))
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

/** Parts of worlds with the same number are equal. Most are shared with the world before, and are read once. */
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

/** The same journal comes up in thousands of worlds. */
function remembering(reduce: Rules['reduce'], numberOf: (part: unknown) => unknown): Rules['reduce'] {
  const known = new Map<string, World['steps']>();
  return (steps, pass) => {
    const key = JSON.stringify([numberOf(steps), pass.request, ...pass.observations]);
    const next = known.get(key) ?? reduce(steps, pass);
    known.set(key, next);
    return next;
  };
}
