/** Copies a SQLite file with real restic, beside a writer that hardly waits for a lock. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import type { MoverResult, RestoreOperation } from '../../../src/domain/data/mover/task.ts';

/** Starting restic takes longer. */
const BUSY_TIMEOUT_MILLIS = 500;
const home = fs.mkdtempSync(join(tmpdir(), 'antipode-sqlite-'));
let path: string;
type Copy = Extract<MoverResult, { kind: 'BackedUp' }> & Pick<RestoreOperation, 'otherFiles'>;

beforeAll(async () => {
  path = await pathWithRestic();
}, ADD_ON_TIMEOUT_MS);
afterAll(() => fs.rmSync(home, { recursive: true }));

/** Each record is a file, and then a row. */
function application(everyMillis: number, journal = 'delete', name = 'app.db') {
  const [volume = '', target = '', repository = ''] = [1, 2, 3].map(() => fs.mkdtempSync(join(home, 'd')));
  const place = { path, home, repository };
  const database = new DatabaseSync(join(volume, name));
  fs.chmodSync(join(volume, name), 0o640);
  database.exec(`PRAGMA journal_mode=${journal}; PRAGMA synchronous=off; PRAGMA busy_timeout=${BUSY_TIMEOUT_MILLIS};
    CREATE TABLE records (n); CREATE TABLE filler AS SELECT zeroblob(6000000)`);
  const state = { written: 0, errors: [] as string[] };
  const writer = setInterval(() => {
    try {
      fs.writeFileSync(join(volume, `${state.written}`), '');
      database.exec(`INSERT INTO records VALUES (${state.written})`);
      state.written += 1;
    } catch (error) {
      state.errors.push(String(error));
    }
  }, everyMillis);
  return {
    state,
    stop: () => clearInterval(writer),
    async backUp(more: object = {}, task: object = {}): Promise<Copy> {
      const sqlite = { paths: [name], maxLockMillis: 60_000, acceptsOverlay: true, ...more };
      const operation = { kind: 'Backup', point: 'p', owner: 'u', endedHosts: [], sqlite };
      const result = await startMover(place, operation, { volume, task }).result();
      if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
      expect(result.sqlite?.problem).toBeUndefined();
      return result;
    },
    async withOtherFiles(copy: Copy): Promise<Copy> {
      const omitted = ['', '-wal', '-shm', '-journal'].map((suffix) => name + suffix);
      const common = { kind: 'BackupOverlay', point: 'p', owner: 'u', endedHosts: [], paths: [], files: {} };
      const result = await startMover(
        place,
        { ...common, base: copy.snapshot, omitted },
        { volume },
      ).result();
      if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
      return { ...copy, otherFiles: { snapshot: result.snapshot, omitted } };
    },
    /** Refreshes one volume. @returns the number of its records */
    async restore({ snapshot, overlay, otherFiles, root }: Copy, base?: Copy): Promise<number> {
      const kind = 'Restore';
      const operation = {
        kind,
        snapshot,
        overlay,
        otherFiles,
        root,
        base: base?.snapshot,
        mustBeEmpty: false,
        hasSeed: false,
      };
      expect(await startMover(place, operation, { volume: target }).result()).toMatchObject({
        kind: 'Restored',
      });
      expect(fs.statSync(join(target, name)).mode & 0o777).toBe(0o640);
      const hasJournal = overlay !== undefined && journal !== 'wal';
      expect(!hasJournal || fs.statSync(join(target, `${name}-journal`)).size === 0).toBe(true);
      const restored = new DatabaseSync(join(target, name));
      expect(restored.prepare('PRAGMA integrity_check').all()).toEqual([{ integrity_check: 'ok' }]);
      const records = restored.prepare('SELECT n FROM records').all();
      restored.close();
      expect(records.filter(({ n }) => !fs.existsSync(join(target, String(n))))).toEqual([]);
      return records.length;
    },
    [Symbol.dispose]() {
      clearInterval(writer);
      database.close();
    },
  };
}

test.each([
  [200, 'delete', 'app.db'],
  [5, 'persist', 'app.sqlite-wal'],
])(
  'no write fails during a copy, with one every %i ms and the journal mode %s in %s',
  async (interval, journal, name) => {
    using app = application(interval, journal, name);
    const first = await app.backUp();
    const acknowledged = app.state.written;
    const second = await app.backUp();
    app.stop();
    const idle = await app.backUp();

    expect(app.state.errors).toEqual([]);
    expect([second.overlay?.paths, idle.overlay]).toEqual([[name, `${name}-journal`], undefined]);
    await app.restore(first);
    expect(await app.restore(second, first)).toBeGreaterThanOrEqual(acknowledged);
    expect(await app.restore(idle, second)).toBe(app.state.written);
  },
);

test('in WAL mode, every restored row has its file, and nothing is locked', async () => {
  using app = application(5, 'wal');
  const first = await app.backUp();
  const acknowledged = app.state.written;
  const second = await app.backUp();
  app.stop();
  const idle = await app.backUp();

  await app.restore(first);
  expect(await app.restore(second, first)).toBeGreaterThanOrEqual(acknowledged);
  expect(await app.restore(idle, second)).toBe(app.state.written);
  expect([app.state.errors, second.sqlite]).toEqual([[], {}]);
  expect([second.overlay?.paths, idle.overlay]).toEqual([['app.db-wal'], undefined]);
});

test('a WAL that does not fit in scratch space asks for the other files again, and every row then has its file', async () => {
  using app = application(5, 'wal');
  const first = await app.withOtherFiles(await app.backUp({}, { scratchBytes: 1000 }));
  const second = await app.withOtherFiles(await app.backUp({}, { scratchBytes: 1000 }));
  app.stop();
  const idle = await app.backUp({}, { scratchBytes: 1000 });

  expect([second.sqlite, second.overlay, idle.sqlite]).toEqual([{ isNewerThanFiles: true }, undefined, {}]);
  await app.restore(first);
  await app.restore(second, first);
  expect(await app.restore(idle, second)).toBe(app.state.written);
});

test.each([
  ['does not fit in scratch space', {}, { scratchBytes: 8_000_000 }],
  ['may not have an overlay', { acceptsOverlay: undefined }, {}],
])('a file that %s is locked for its upload, and the pause is reported', async (_case, sqlite, task) => {
  using app = application(100);

  const copy = await app.backUp(sqlite, task);

  expect(copy.overlay).toBeUndefined();
  expect(copy.sqlite?.pausedMillis).toBeGreaterThan(0);
  await app.restore(copy);
});
