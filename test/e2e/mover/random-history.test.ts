/**
 * Proves the mover against its source: whatever happened before, a volume that it reports as restored equals the tree
 * that was copied. The real mover and restic copy, prune and refresh in a random order, and are disturbed meanwhile.
 * `SEED` repeats the steps of a run, but not restic's chunks or the order of its parallel requests.
 */
import { execFile, execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import * as fc from 'fast-check';
import { afterAll, assert, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import {
  type MoverOptions,
  PASSWORD,
  pathWithRestic,
  startMover,
} from '../../../hack/harness/mover-process.ts';
import type { MoverResult, RestoreOperation } from '../../../src/domain/data/mover/task.ts';
import { ifAccessible, walk } from '../../../src/mover-pod/files.ts';
import {
  cheapKeyFor,
  openRepository,
  type RepositoryReader,
} from '../../../src/replication/points/restic-format.ts';
import {
  anyEdit,
  append,
  applyEdit,
  remove,
  separableFolders,
  write,
  writeSmallTree,
} from './random-tree.ts';
import { serveRepository } from './rest-server.ts';
import { listTree } from './tree.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const HISTORIES = Number(process.env['ANTIPODE_MOVER_HISTORIES'] ?? 1);
const STEPS = 12;
/** The smallest that restic allows, in MiB, so that small trees have several. */
const SMALL_PACKS = { RESTIC_PACK_SIZE: '4' };

const record = <Fields>(fields: { [K in keyof Fields]: fc.Arbitrary<Fields[K]> }) =>
  fc.record(fields, { noNullPrototype: true });
type ValueOf<Of> = Of extends fc.Arbitrary<infer Value> ? Value : never;

/** `at` counts requests: for a kill all of them, and otherwise those for packs. */
const kill = record({
  kind: fc.constantFrom('SIGKILL', 'SIGTERM'),
  at: fc.integer({ min: 1, max: 40 }),
  afterMillis: fc.nat(40),
});
const meanwhile = record({
  kind: fc.constantFrom('prune', 'missing pack'),
  at: fc.integer({ min: 1, max: 5 }),
});
type Fault = ValueOf<typeof kill | typeof meanwhile> | undefined;
const none = fc.constant(undefined);

const copy = record({
  kind: fc.constant('copy'),
  edits: fc.array(anyEdit, { maxLength: 12, size: 'max' }),
  readsAll: fc.boolean(),
  /** The position of a folder that goes into an overlay, as a database's log does, or the mover's choice. */
  overlay: fc.oneof({ arbitrary: none, weight: 2 }, fc.nat(2), fc.constant('busy' as const)),
  fault: fc.oneof({ arbitrary: none, weight: 6 }, kill, meanwhile),
});
const prune = record({ kind: fc.constant('prune'), keeps: fc.nat(2), fault: fc.oneof(none, kill) });
const refresh = record({
  kind: fc.constant('refresh'),
  /** How many points to go back. */
  age: fc.constantFrom(0, 0, 0, 1, 2),
  volume: fc.constantFrom('same', 'same', 'same', 'new', 'seeded'),
  /** What happened to the volume since its last refresh. Only a reread finds a change that keeps the time. */
  damage: fc.oneof({ arbitrary: none, weight: 3 }, remove, write, append),
  reread: fc.constantFrom(undefined, undefined, { index: 1, count: 2 }, { index: 0, count: 1 }),
  trial: fc.constantFrom('none', 'none', 'listed', 'tiny'),
  hasBatches: fc.constantFrom(false, false, false, true),
  fault: fc.oneof(none, kill, { arbitrary: meanwhile, weight: 2 }),
});
const step = fc.oneof({ arbitrary: copy, weight: 3 }, prune, { arbitrary: refresh, weight: 3 });
const history = record({
  first: fc.array(write, { minLength: 2, maxLength: 4 }),
  steps: fc.array(step, { minLength: STEPS, maxLength: STEPS }),
});

/** Small files keep the rounds cheap. Links are rare, because a change to a linked file restores the whole snapshot. */
const smallEdit = anyEdit
  .filter((edit) => edit.kind !== 'sparse' && (edit.kind !== 'link' || edit.file % 3 === 0))
  .map((edit) => ({ ...edit, ...('size' in edit && { size: edit.size % 7001 }), isLinked: false }));
/** Each copy is followed by a refresh, as in steady operation. */
const steady = fc.array(
  record({
    edits: fc.array(smallEdit, { minLength: 1, maxLength: 4 }),
    overlay: fc.oneof({ arbitrary: none, weight: 2 }, fc.nat(2)),
    age: fc.constantFrom(0, 0, 0, 0, 1),
    damage: fc.oneof({ arbitrary: none, weight: 12 }, remove),
    trial: fc.constantFrom('none', 'listed'),
    fault: fc.oneof({ arbitrary: none, weight: 12 }, kill, meanwhile),
  }),
  { minLength: STEPS, maxLength: STEPS },
);

/** The folder `db` stands for a database. `late` edits of other files follow its copy, and then those are copied again. */
const beside = fc.array(
  record({
    edits: fc.array(anyEdit, { maxLength: 3 }),
    rows: fc.array(anyEdit, { maxLength: 2 }),
    late: fc.oneof(none, { arbitrary: fc.array(anyEdit, { minLength: 1, maxLength: 4 }), weight: 3 }),
    hasLog: fc.boolean(),
    prunes: fc.constantFrom(false, false, false, false, true),
    volume: fc.constantFrom('same', 'same', 'same', 'new', 'seeded'),
    age: fc.constantFrom(0, 0, 0, 1, 2),
    hasBatches: fc.constantFrom(false, false, false, true),
    fault: fc.oneof({ arbitrary: none, weight: 8 }, kill, meanwhile),
  }),
  { minLength: STEPS, maxLength: STEPS },
);

/** Most changes are in one folder. */
const busy = fc.array(
  record({
    edits: fc.array(smallEdit, { maxLength: 3 }),
    isElsewhere: fc.constantFrom(false, false, false, true),
    prunes: fc.constantFrom(false, false, false, false, true),
    volume: fc.constantFrom('same', 'same', 'same', 'new'),
    age: fc.constantFrom(0, 0, 0, 1, 2),
    fault: fc.oneof({ arbitrary: none, weight: 12 }, kill, meanwhile),
  }),
  { minLength: STEPS, maxLength: STEPS },
);

const home = mkdtempSync(join(tmpdir(), 'antipode-mover-'));
const emptyRepository = new Map<string, Buffer>();
let path: string;
let reader: RepositoryReader;

beforeAll(async () => {
  path = await pathWithRestic();
  using server = await serveRepository(emptyRepository);
  const env = { PATH: path, RESTIC_REPOSITORY: server.url, RESTIC_PASSWORD: PASSWORD };
  await promisify(execFile)('restic', ['init', '--no-cache'], { env });
  const [, key = Buffer.of()] = [...emptyRepository].find(([name]) => name.startsWith('/keys/')) ?? [];
  const cheap = Buffer.from((await cheapKeyFor(key, PASSWORD)) ?? []);
  emptyRepository.set(`/keys/${createHash('sha256').update(cheap).digest('hex')}`, cheap);
  const opened = openRepository(cheap, PASSWORD);
  assert(typeof opened === 'object');
  reader = opened;
}, ADD_ON_TIMEOUT_MS);
afterAll(() => void execFileSync('rm', ['-rf', home]));

interface Point extends Extract<MoverResult, { kind: 'BackedUp' }> {
  readonly name: string;
  readonly startedAt: number;
  readonly listing: string;
  readonly otherFiles?: RestoreOperation['otherFiles'];
}

/** What the operator records about a pre-filled volume. */
interface Volume {
  readonly root: string;
  holds?: string | undefined;
  /** Absent after an unfinished task. */
  held?: { readonly fingerprint: string | undefined; readonly paths: readonly string[] } | undefined;
  fingerprint?: string | undefined;
}

class World {
  readonly home = mkdtempSync(join(home, 'history'));
  readonly source = this.#folder();
  readonly files = new Map(emptyRepository);
  /** Newest first. */
  points: Point[] = [];
  volume: Volume = { root: this.#folder() };
  keptBases = 0;
  #copies = 0;

  /** Gives a point its own snapshot of an earlier one's files, as the operator does. */
  #retagged(snapshot: string, point: string): string {
    const own = Buffer.from(
      reader.retagged(this.files.get(`/snapshots/${snapshot}`) ?? Buffer.of(), point) ?? [],
    );
    const id = createHash('sha256').update(own).digest('hex');
    this.files.set(`/snapshots/${id}`, own);
    return id;
  }

  #folder(): string {
    return mkdtempSync(join(this.home, 'volume'));
  }

  /** Only a mover that met its fault may fail. @returns undefined if it was killed */
  async #run(operation: { kind: string }, fault: Fault, options: MoverOptions = {}, needed = this.points[0]) {
    const fired: Promise<unknown>[] = [];
    let requests = 0;
    let missing: string | undefined;
    using server = await serveRepository(this.files, async (method, file) => {
      if (fault === undefined) return undefined;
      if ('afterMillis' in fault) {
        if (++requests === fault.at)
          fired.push(setTimeout(fault.afterMillis).then(() => mover.kill(fault.kind)));
        return undefined;
      }
      const isNow = method !== 'DELETE' && /^\/data\/./.test(file) && ++requests === fault.at;
      if (isNow) fired.push(fault.kind === 'prune' ? this.#pruneBeside(needed) : Promise.resolve());
      await Promise.all(fired);
      // The pack is back for the next run of restic, as if a prune had moved its data.
      if (file === '/config') missing = undefined;
      if (isNow && fault.kind === 'missing pack') missing = file;
      return file === missing ? 'missing' : undefined;
    });
    const mover = startMover({ path, home: this.home, repository: server.url }, operation, options);
    const result = await mover.outcome();
    await Promise.all(fired);
    if (fired.length === 0 && (result?.kind ?? 'Failed') === 'Failed')
      throw new Error(JSON.stringify(result));
    return result;
  }

  #forget() {
    const snapshots = [...this.files.keys()].flatMap((name) => /^\/snapshots\/(.+)/.exec(name)?.[1] ?? []);
    return {
      kind: 'Forget',
      snapshots,
      keep: this.points.map(({ name }) => name),
      owner: 'u',
      asOf: Date.now(),
    };
  }

  /** It is refused while a copy holds its lock. */
  async #pruneBeside(needed: Point | undefined): Promise<void> {
    this.points = this.points.filter((point, age) => age === 0 || point === needed);
    using server = await serveRepository(this.files);
    await startMover({ path, home: this.home, repository: server.url }, this.#forget()).result();
  }

  async prune({ keeps, fault }: Omit<ValueOf<typeof prune>, 'kind'>): Promise<void> {
    this.points = this.points.slice(0, keeps + 1);
    await this.#run(this.#forget(), fault);
  }

  async copy(
    { edits, readsAll, overlay, fault }: Omit<ValueOf<typeof copy>, 'kind'>,
    log?: string[],
  ): Promise<void> {
    for (const edit of edits) applyEdit(this.source, edit);
    const [last] = this.points;
    const [name, startedAt] = [`point-${++this.#copies}`, Date.now()];
    const sweep = { after: '', untilBytes: 0 };
    const paths =
      log ?? (typeof overlay === 'number' ? separableFolders(this.source).slice(overlay, overlay + 1) : []);
    const isKept = overlay === 'busy' && last?.overlay?.isBusy === true;
    const previous = isKept ? this.#retagged(last.snapshot, name) : last?.snapshot;
    const common = { point: name, owner: 'u', endedHosts: [hostname()] };
    const operation = {
      ...common,
      kind: 'Backup',
      exclude: paths,
      parent: last && !readsAll ? { snapshot: last.snapshot, rereadSince: last.startedAt, sweep } : undefined,
      previous,
      busy: overlay === 'busy' ? { limit: 2000, ...(isKept && { last }) } : undefined,
      reuse:
        paths.length === 0 && log === undefined
          ? { digest: isKept || !last?.overlay ? last?.digest : undefined }
          : undefined,
    };
    const result = await this.#run(operation, fault, { volume: this.source, environment: SMALL_PACKS });
    if (result?.kind !== 'BackedUp') return;
    for (const id of result.discard ?? []) this.files.delete(`/snapshots/${id}`);
    if (paths.length > 0) {
      const part = { ...common, kind: 'BackupOverlay', base: result.snapshot, paths, files: {} };
      const added = await this.#run(part, undefined, { volume: this.source });
      assert(added?.kind === 'BackedUp');
      result.overlay = { snapshot: added.snapshot, paths };
    }
    // A snapshot that is used again keeps its tag.
    const tag = result.snapshot === last?.snapshot ? last.name : name;
    if (isKept && result.snapshot === previous) this.keptBases += 1;
    this.points.unshift({ ...result, name: tag, startedAt, listing: listTree(this.source) });
  }

  /** Adds the files beside `db` to the newest point, as they are now. */
  async copyOtherFiles(): Promise<void> {
    const [point] = this.points;
    assert(point !== undefined);
    const omitted = ['db'];
    const common = { kind: 'BackupOverlay', point: point.name, owner: 'u', endedHosts: [hostname()] };
    const operation = { ...common, base: point.snapshot, paths: [], files: {}, omitted };
    const added = await this.#run(operation, undefined, { volume: this.source });
    assert(added?.kind === 'BackedUp');
    const otherFiles = { snapshot: added.snapshot, omitted };
    this.points[0] = { ...point, otherFiles, listing: listTree(this.source) };
  }

  /** @returns the listings to compare, if the mover reports the volume as restored */
  async refresh(request: Omit<ValueOf<typeof refresh>, 'kind' | 'age'> & { readonly age: number }) {
    const { damage, reread, trial, hasBatches, fault } = request;
    const point = this.points[request.age % this.points.length];
    if (point === undefined) return undefined;
    const seed = request.volume === 'seeded' ? this.volume.root : undefined;
    if (request.volume !== 'same') this.volume = { root: this.#folder() };
    else if (damage)
      applyEdit(this.volume.root, { ...damage, ...('keepsTime' in damage && { keepsTime: false }) });
    const { volume } = this;
    const { snapshot, overlay, otherFiles, root } = point;
    const isHeld = volume.holds === snapshot;
    const operation = {
      kind: isHeld && overlay === undefined ? 'Compare' : 'Restore',
      snapshot,
      overlay,
      otherFiles,
      held: volume.held,
      root,
      base: volume.holds,
      mustBeEmpty: request.volume !== 'same',
      hasSeed: seed !== undefined,
      reread,
      fingerprint: isHeld ? volume.fingerprint : undefined,
      needsTrial: trial !== 'none' && volume.holds !== undefined,
      isTiny: trial === 'tiny' && overlay === undefined,
      files: hasBatches ? Number.MAX_SAFE_INTEGER : undefined,
    };
    if (!isHeld) volume.holds = undefined;
    volume.held = undefined;
    const startedAt = Date.now();
    const task = hasBatches ? { memoryBytes: 3 * 5000 } : {};
    const result = await this.#run(
      operation,
      fault,
      { volume: volume.root, task, ...(seed && { seed }) },
      point,
    );
    if (result?.kind !== 'Restored') return undefined;
    [volume.holds, volume.fingerprint] = [snapshot, result.fingerprint];
    if (!otherFiles) volume.held = { fingerprint: result.fingerprint, paths: overlay?.paths ?? [] };
    const entries = walk({ root: volume.root, skipped: [] });
    const isSelective = !isHeld && entries.some(({ stats }) => stats.ctimeMs < startedAt);
    return { volume: listTree(volume.root), source: point.listing, isSelective };
  }
}

const PLAIN = {
  kind: 'refresh',
  damage: undefined,
  reread: undefined,
  trial: 'none',
  hasBatches: false,
  fault: undefined,
} as const;

const SEEDS = Array.from({ length: HISTORIES }, (_, index) => SEED + index);
const someSeeds = (share: number) => SEEDS.slice(0, Math.ceil(HISTORIES * share));

test.for(SEEDS)('a volume that is reported as restored equals its source, with seed %i', async (seed) => {
  const [{ first, steps } = { first: [], steps: [] }] = await fc.sample(fc.noBias(history), {
    seed,
    numRuns: 1,
  });
  const world = new World();
  // Undisturbed refreshes must succeed, so every history compares at least these two.
  const last = [
    { ...PLAIN, age: 0, volume: 'same' },
    { ...PLAIN, age: 1, volume: 'new' },
  ] as const;

  await world.copy({ edits: first, readsAll: true, overlay: undefined, fault: undefined });
  for (const [index, next] of [...steps, ...last].entries()) {
    if (next.kind === 'copy') await world.copy(next);
    if (next.kind === 'prune') await world.prune(next);
    const restored = next.kind === 'refresh' ? await world.refresh(next) : undefined;
    expect(restored?.volume, `step ${index}: ${JSON.stringify(next)}`).toBe(restored?.source);
  }
  execFileSync('rm', ['-rf', world.home]);
});

test.for(someSeeds(1 / 2))(
  'a volume that gets only the changes of each copy equals its source, with seed %i',
  async (seed) => {
    const [rounds = []] = await fc.sample(fc.noBias(steady), { seed, numRuns: 1 });
    const world = new World();
    writeSmallTree(world.source);
    let selective = 0;

    for (const [index, { edits, overlay, ...round }] of rounds.entries()) {
      await world.copy({ edits, readsAll: false, overlay, fault: undefined });
      const restored = await world.refresh({ ...PLAIN, ...round, volume: 'same' });
      expect(restored?.volume, `round ${index}: ${JSON.stringify(rounds[index])}`).toBe(restored?.source);
      if (restored?.isSelective) selective += 1;
    }

    expect(selective).toBeGreaterThan(0);
    execFileSync('rm', ['-rf', world.home]);
  },
);

test.for(someSeeds(1 / 4))(
  'a volume whose busy folders are in an overlay is restored whole, with seed %i',
  async (seed) => {
    const [rounds = []] = await fc.sample(fc.noBias(busy), { seed, numRuns: 1 });
    const world = new World();
    writeSmallTree(world.source);
    const folder = join(world.source, 'a/[a]*?');
    const plain = { edits: [], readsAll: false, overlay: 'busy' as const, fault: undefined };
    await world.copy(plain);
    // No edit gets in the way of these, so every history keeps a base.
    for (const text of ['first', 'second']) {
      writeFileSync(join(folder, 'log'), text);
      await world.copy(plain);
    }
    expect(world.keptBases).toBe(1);

    for (const [index, { edits, isElsewhere, prunes, volume, age, fault }] of rounds.entries()) {
      const isThere =
        !isElsewhere && ifAccessible(() => realpathSync(folder) === folder && statSync(folder).isDirectory());
      for (const edit of edits) applyEdit(isThere ? folder : world.source, edit);
      await world.copy({ ...plain, fault });
      if (prunes) await world.prune({ keeps: 0, fault: undefined });
      const restored = await world.refresh({ ...PLAIN, age, volume, trial: 'listed' });
      expect(restored?.volume, `round ${index}: ${JSON.stringify(rounds[index])}`).toBe(restored?.source);
    }
    execFileSync('rm', ['-rf', world.home]);
  },
);

// Each takes five times as long as another history, so a run with only one has none of these.
test.for(SEEDS.slice(0, Math.floor(HISTORIES / 2)))(
  'a database is restored as it was copied, and the files beside it as they were later, with seed %i',
  async (seed) => {
    const [rounds = []] = await fc.sample(fc.noBias(beside), { seed, numRuns: 1 });
    const world = new World();
    const [data, files] = [join(world.source, 'db/data'), join(world.source, 'files')];
    for (const folder of [data, files]) writeSmallTree(folder);
    mkdirSync(join(world.source, 'db/log'));
    const plain = { edits: [], readsAll: false, overlay: undefined, fault: undefined };

    for (const [index, { edits, rows, late, hasLog, prunes, ...round }] of rounds.entries()) {
      for (const edit of edits) applyEdit(files, edit);
      for (const edit of rows) applyEdit(data, edit);
      writeFileSync(join(world.source, 'db/log/segment'), `${index}`);
      await world.copy(plain, hasLog ? ['db/log'] : []);
      // A late change that keeps the size and the time is left to the next point.
      for (const edit of late ?? [])
        applyEdit(files, { ...edit, ...('keepsTime' in edit && { keepsTime: false }) });
      if (late) await world.copyOtherFiles();
      if (prunes) await world.prune({ keeps: 1, fault: undefined });
      const restored = await world.refresh({ ...PLAIN, ...round, trial: 'listed' });
      expect(restored?.volume, `round ${index}: ${JSON.stringify(rounds[index])}`).toBe(restored?.source);
    }
    execFileSync('rm', ['-rf', world.home]);
  },
);
