/** Chooses the setup and the steps of a random run. Each run enables only a few actions, so that rare pairs meet. */

import { WITH_ADD_ON } from '../actions/add-on.ts';
import { ACTIONS } from '../actions/catalogue.ts';
import { WITH_DATABASE } from '../actions/database.ts';
import { NOT_WITH_LAYOUT, PLACEMENT_ACTIONS } from '../actions/placement.ts';
import { type Dice, dice } from '../kernel/random.ts';
import { DEFAULT_SETUP, type Setup, settingsOf } from '../sequence.ts';
import type { World } from '../world/world.ts';

/** Within an operation, within a capture interval, and beyond the RPO. */
const PAUSES = [
  'wait 1',
  'wait 3',
  'wait 6',
  'wait 12',
  'wait 30',
  'settle',
  'settle',
  'settle',
  'settle',
  'wait 130',
];

const SEARCH_LIMIT = 50_000;
/** Fresh seeds are smaller, so only `WITH=database=cluster` reaches these. */
const FIRST_DATABASE_SEED = 10_000_000_000;
/** Likewise for `WITH=addOn=…`. */
const FIRST_ADD_ON_SEED = 2 * FIRST_DATABASE_SEED;
/** Likewise for `WITH=storage=…`. */
const FIRST_STORAGE_SEED = 3 * FIRST_DATABASE_SEED;
/** Likewise for `WITH=credentials=identity`. */
const FIRST_IDENTITY_SEED = 4 * FIRST_DATABASE_SEED;
/** Likewise for `WITH=rpo=…`. */
const FIRST_RPO_SEED = 5 * FIRST_DATABASE_SEED;
/** `WITH=long` adds this to a seed of any range. */
const LONG = 10 * FIRST_DATABASE_SEED;

/** A long run has many more pairs of actions for its setup's cost, and favours the common actions less. */
const shapeOf = (seed: number) =>
  seed >= LONG
    ? ({ actions: [14, 20], steps: [10, 14], bias: 0.5 } as const)
    : ({ actions: [3, 7], steps: [3, 7], bias: 1 } as const);

const SHARE_WITH_POOLS = 0.3;

function withPools(setup: Setup, seed: number): Setup {
  const random = dice(`pools ${seed}`);
  if (!random.chance(SHARE_WITH_POOLS)) return setup;
  const layout = random.pick(['single', 'shared', 'shared', 'near', 'spread', 'operated'] as const);
  const storage = random.pick(['cloud', 'local', 'local'] as const);
  if (layout === 'single') return { ...setup, nodes: 'pools', storage };
  const hasOthers = layout !== 'operated' && random.chance(0.2);
  return {
    ...setup,
    nodes: 'pools',
    storage,
    layout,
    applications: hasOthers ? [random.pick(['shop', 'blog'] as const), 'login'] : ['login'],
    replicator: 'none',
    addOn: layout === 'operated' ? 'prepared' : 'none',
  };
}

export function randomSetup(seed: number): Setup {
  const random = dice(`setup ${seed}`);
  const protection = random.pick(['scenarios', 'both', 'policy', 'policy'] as const);
  const setup: Setup = {
    ...DEFAULT_SETUP,
    timing: String(seed),
    applications: random.pick<Setup['applications']>([
      ['shop'],
      ['shop'],
      ['shop'],
      ['shop'],
      ['login'],
      ['login'],
      ['blog'],
      ['blog'],
      ['shop', 'login'],
      ['shop', 'login'],
      ['login', 'blog'],
      ['site'],
      ['site'],
      ['shop', 'site'],
      ['shop', 'login', 'blog'],
    ]),
    protection,
    failover: random.pick(['Manual', 'Manual', 'Manual', 'Automatic', 'Automatic', 'AutomaticWithApproval']),
    cutover: random.chance(0.15) ? 'OnRequest' : 'AfterReady',
    copies: random.pick(['live', 'snapshots']),
    binding: random.pick(['Immediate', 'WaitForFirstConsumer']),
    operators: random.chance(0.15) ? 'sharded' : 'one',
    replicator: protection !== 'policy' && random.chance(0.3) ? 'webhook' : 'none',
    maxDataLoss: dice(`loss ${seed}`).pick(['hour', 'rpo']),
    agents: dice(`agents ${seed}`).chance(0.15) ? 'missing' : 'running',
    movers: dice(`movers ${seed}`).pick([
      'waiting',
      'waiting',
      'waiting',
      'waiting',
      'unattached',
      'unattached',
    ]),
  };
  if (seed % LONG >= FIRST_RPO_SEED) {
    const slow = { ...setup, storage: 'cloud', copies: 'snapshots', rpo: '60' } as const;
    const database = {
      ...slow,
      applications: ['login'],
      replicator: 'none',
      database: 'cluster',
    } satisfies Setup;
    return random.pick<Setup>([
      slow,
      { ...database, backups: 'online' },
      { ...database, backups: 'logged' },
      { ...database, rpo: '240' },
    ]);
  }
  if (seed % LONG >= FIRST_IDENTITY_SEED) return { ...setup, credentials: 'identity' };
  if (seed % LONG >= FIRST_STORAGE_SEED) {
    const storage = random.pick(['cloud', 'local'] as const);
    // The applications themselves, and the volumes that their moves retain, must fit on one node.
    return { ...setup, storage, volumesPerNode: random.pick([storage === 'cloud' ? 6 : 12, 25]) };
  }
  if (seed % LONG < FIRST_DATABASE_SEED) return withPools(setup, seed);
  const login: Setup = { ...setup, applications: ['login'], replicator: 'none' };
  if (seed % LONG < FIRST_ADD_ON_SEED) {
    const isLocal = login.copies === 'live' && dice(`backups ${seed}`).pick([false, true]);
    return { ...login, database: 'cluster', ...(isLocal && { backups: 'local' }) };
  }
  const addOn = random.pick(['scenario', 'prepared', 'missing'] as const);
  const habits = random.pick(['plain', 'strict'] as const);
  return {
    ...login,
    database: 'none',
    addOn,
    habits,
    duties: habits === 'strict' && seed % 2 === 0 ? 'routing' : 'none',
    queueInTests: random.pick(['omitted', 'listed'] as const),
    operatorScope: addOn === 'scenario' ? random.pick(['cluster', 'namespace'] as const) : 'cluster',
  };
}

function weighted<T>(random: Dice, items: readonly T[], weightOf: (item: T) => number): T | undefined {
  let left = random.next() * items.reduce((sum, item) => sum + weightOf(item), 0);
  return items.find((item) => (left -= weightOf(item)) < 0);
}

/** Omits the actions that the setup rules out. */
function enabledActions(random: Dice, setup: Setup, seed: number): string[] {
  const { actions, bias } = shapeOf(seed);
  const weightOf = (name: string): number => {
    if (setup.database === 'cluster' && !WITH_DATABASE.includes(name)) return 0;
    if (setup.addOn !== 'none' && !WITH_ADD_ON.includes(name) && !(name in PLACEMENT_ACTIONS)) return 0;
    if (setup.layout !== 'single' && NOT_WITH_LAYOUT.includes(name)) return 0;
    const weight = ACTIONS[name]?.weight ?? 1;
    return typeof weight === 'number' ? weight : weight(setup);
  };
  const enabled = new Set<string>();
  const enable = (name: string | undefined): void => {
    if (name === undefined || enabled.has(name)) return;
    enabled.add(name);
    const needs = ACTIONS[name]?.needs ?? ACTIONS[name]?.precedes ?? [];
    if (needs.length > 0 && !needs.some((other) => enabled.has(other))) enable(random.pick(needs));
  };
  for (let count = random.between(actions[0], actions[1]); count > 0; count--)
    enable(weighted(random, Object.keys(ACTIONS), (name) => weightOf(name) ** bias));
  return [...enabled];
}

/** The next seeds whose runs enable all of the wanted actions and settings, such as `undo` and `copies=live`. */
export function seedsWith(wanted: readonly string[], from: number, count: number): number[] {
  const range = [
    { setting: /^rpo=(?!easy)/, start: FIRST_RPO_SEED },
    { setting: /^database=cluster/, start: FIRST_DATABASE_SEED },
    { setting: /^addOn=(?!none)/, start: FIRST_ADD_ON_SEED },
    { setting: /^storage=(?!instant)/, start: FIRST_STORAGE_SEED },
    { setting: /^credentials=identity/, start: FIRST_IDENTITY_SEED },
  ].find(({ setting }) => wanted.some((one) => setting.test(one)) && !wanted.includes('nodes=pools'));
  const inRange = range === undefined ? from : range.start + (from % FIRST_DATABASE_SEED);
  const first = wanted.includes('long') ? LONG + (inRange % LONG) : inRange;
  const seeds: number[] = [];
  for (let seed = first; seeds.length < count; seed++) {
    if (seed - (seeds.at(-1) ?? first) > SEARCH_LIMIT)
      throw new Error(`WITH: no run has all of ${wanted.join(', ')}. Check the names, or give fewer`);
    const setup = randomSetup(seed);
    const has = [...enabledActions(dice(`steps ${seed}`), setup, seed), ...settingsOf(setup), 'long'];
    if (wanted.every((one) => has.includes(one))) seeds.push(seed);
  }
  return seeds;
}

/** Any order can occur, but new actions are preferred, in the order in which they affect each other. */
function urgency(name: string, used: ReadonlySet<string>): number {
  const { needs, precedes } = ACTIONS[name] ?? {};
  if (used.has(name) || needs?.every((other) => !used.has(other))) return 1;
  return (needs ?? precedes) === undefined ? 5 : 12;
}

/** Each step is chosen when it is due, from what is possible then. */
export function* randomSteps(seed: number, world: World): Generator<string> {
  const random = dice(`steps ${seed}`);
  const enabled = enabledActions(random, world.setup, seed);
  const focus = random.pick(world.setup.applications);
  const used = new Set<string>();
  const choose = (names: readonly string[]): string | undefined => {
    const possible = names
      .map((name) => ({ name, choices: ACTIONS[name]?.choices(world) ?? [] }))
      .filter(({ choices }) => choices.length > 0);

    const action = weighted(random, possible, ({ name }) => urgency(name, used));
    if (action === undefined) return undefined;
    used.add(action.name);
    return `${action.name} ${weighted(random, action.choices, ({ label }) => (label.includes(focus) ? 5 : 1))?.label}`.trim();
  };
  const [fewest, most] = shapeOf(seed).steps;
  for (let count = random.between(fewest, most); count > 0; count--) {
    const step = choose(enabled);
    if (step !== undefined) yield* [step, random.pick(PAUSES)];
  }
  if (used.has('disaster') || random.chance(0.4)) return;
  yield random.pick(['wait 3', 'wait 30', 'wait 60', 'wait 150']);
  const last = choose(['disaster']);
  if (last !== undefined) yield last;
}
