/** The behaviour that the modelled mover shares with the real one. test/e2e/mover runs it with restic and S3. */
import { assert, expect, test } from 'vitest';
import type {
  BackupOperation,
  MoverResult,
  MoverTask,
  RestoreOperation,
} from '../../../src/domain/data/mover/task.ts';
import type { DiskFile } from './disk.ts';
import { sampleOf } from './files.ts';

export type Operation = MoverTask['operation'];
export type VolumeName = 'source' | 'target' | 'seed';
export type Tree = Readonly<Record<string, DiskFile>>;

export interface PodOptions {
  readonly password?: string;
  /** Default: one that no other Pod has. */
  readonly hostname?: string;
  readonly stallMillis?: number;
}

/** One repository and three volumes, all empty at first. A backup mounts `source`, and a restore the other two. */
export interface MoverSite {
  run(operation: Operation, options?: PodOptions): Promise<MoverResult>;
  stopWhenLocked(operation: Operation, signal: 'SIGKILL' | 'SIGTERM', options?: PodOptions): Promise<void>;
  write(volume: VolumeName, files: Tree): void;
  remove(volume: VolumeName, path: string): void;
  /** A file whose content was never passed to `write` has the content `unwritten`. */
  read(volume: VolumeName): Tree;
  /** Keys below the repository. For `data`, only the packs of more than 100 kB, which hold file content. */
  keys(folder: 'data' | 'index' | 'keys' | 'locks' | 'snapshots'): readonly string[];
  harm(keys: readonly string[], how: 'delete' | 'corrupt'): void;
  failBucket(how: 'full' | 'down'): void;
}

const BYTES = 200_000;
const WHOLE = { index: 0, count: 1 };
const CHECK: Operation = { kind: 'Check', slice: WHOLE };
const DAMAGED = { kind: 'Failed', reason: 'RepositoryDamaged' };

export const file = (content: string, modifiedAt = 10_000, bytes = BYTES): DiskFile => ({
  content,
  bytes,
  modifiedAt,
});

export const backupOf = (more: Partial<BackupOperation> = {}): Operation => ({
  kind: 'Backup',
  point: 'point',
  owner: 'owner',
  endedHosts: [],
  ...more,
});

type Copy = Extract<MoverResult, { kind: 'BackedUp' }>;

export function restoreOf({ snapshot, root }: Copy, more: Partial<RestoreOperation> = {}): Operation {
  assert(root);
  return { kind: 'Restore', snapshot, root, mustBeEmpty: false, hasSeed: false, ...more };
}

export const forgetOf = (copies: readonly Copy[], keep: string[] = [], measure = false): Operation => ({
  kind: 'Forget',
  measure,
  snapshots: copies.map(({ snapshot }) => snapshot),
  keep,
  owner: 'owner',
  asOf: 0,
});

/** Writes the files to the source, and copies it. */
export async function backUp(site: MoverSite, files: Tree, more?: Partial<BackupOperation>): Promise<Copy> {
  site.write('source', files);
  const result = await site.run(backupOf(more));
  assert(result.kind === 'BackedUp', JSON.stringify(result));
  return result;
}

export function describeMover(aSite: () => Promise<MoverSite>): void {
  describeCopies(aSite);
  describeReuse(aSite);
  describeDamage(aSite);
  describeLastCopy(aSite);
  describeInterruptions(aSite);
}

function describeCopies(aSite: () => Promise<MoverSite>): void {
  test('a copy samples the files that are not excluded, and uploads nothing twice', async () => {
    const site = await aSite();
    const files = { 'folder/a': file('a'), b: file('encrypted b', 20_000), tiny: file('tiny', 10_000, 10) };

    const first = await backUp(
      site,
      { ...files, 'cache/c': file('c') },
      { exclude: ['cache'], integrity: 'Check' },
    );
    const second = await backUp(site, {}, { exclude: ['cache'], previous: first.snapshot });

    expect(first).toMatchObject({ bytes: 2 * BYTES + 10, wasFullRead: true, discard: [] });
    expect(first.isUnchanged).toBeUndefined();
    expect(first.sample).toEqual({ ...sampleOf(new Map(Object.entries(files))), files: 3, encrypted: 1 });
    expect(second).toMatchObject({ isUnchanged: true, bytesUploaded: 0 });
    expect(site.keys('snapshots')).toHaveLength(2);
  });

  test('a refresh writes what changed, and finds a silent change only when it rereads', async () => {
    const site = await aSite();
    const first = await backUp(site, { a: file('a'), b: file('b'), c: file('c') });
    const filled = await site.run(restoreOf(first, { mustBeEmpty: true }));
    expect(filled).toMatchObject({ bytesWritten: 3 * BYTES, wasDownloaded: true, reread: WHOLE });
    expect(await site.run(restoreOf(first, { mustBeEmpty: true }))).toMatchObject({
      reason: 'VolumeNotEmpty',
    });
    site.remove('source', 'c');
    const second = await backUp(site, { b: file('new b') });
    site.write('target', { a: file('rotten'), stray: file('stray') });

    const refreshed = await site.run(restoreOf(second, { base: first.snapshot }));
    expect(refreshed).toMatchObject({ bytesWritten: BYTES, wasDownloaded: false });
    expect(site.read('target')).toEqual({ a: file('rotten'), b: file('new b') });

    await site.run(restoreOf(second, { kind: 'Compare', base: second.snapshot, reread: WHOLE }));
    expect(site.read('target')).toEqual(site.read('source'));
  });

  test('a seed saves downloads, and the copy of an empty volume empties the target', async () => {
    const site = await aSite();
    const empty = await backUp(site, {});
    const copy = await backUp(site, { a: file('a'), b: file('b') });
    const old = { a: file('a'), b: file('old b'), unreplicated: file('u') };
    site.write('seed', old);

    expect(await site.run(restoreOf(copy, { hasSeed: true }))).toMatchObject({
      bytesWritten: BYTES,
      wasDownloaded: false,
    });
    expect([site.read('target'), site.read('seed')]).toEqual([site.read('source'), old]);

    await site.run(restoreOf(empty));
    expect([empty.bytes, empty.sample?.files, site.read('target')]).toEqual([0, 0, {}]);
  });

  test('a copy of a large volume reads only the files that look changed, are recent or are swept', async () => {
    const site = await aSite();
    const all = (text: string) => ({ a: file(text), b: file(text), recent: file(text, 30_000) });
    const first = await backUp(site, { ...all('old'), large: file('large', 10_000, 129 * 2 ** 20) });
    const parent = { snapshot: first.snapshot, rereadSince: 20_000, sweep: { after: '', untilBytes: 1 } };

    const second = await backUp(site, all('new'), { parent, hasNewInodes: true });
    await site.run(restoreOf(second));

    expect(second).toMatchObject({ wasFullRead: false, sweptTo: btoa('\0a'), discard: [expect.any(String)] });
    expect(site.read('target')).toMatchObject({ ...all('new'), b: file('old') });
  });

  test('a prune deletes the named snapshots of deleted points, and the data that only they use', async () => {
    const site = await aSite();
    expect(await site.run(forgetOf([]))).toEqual({ kind: 'Pruned', forgotten: 0, remaining: 0 });
    const old = await backUp(site, { a: file('old') }, { point: 'old' });
    const kept = await backUp(site, { a: file('kept') }, { point: 'kept' });
    await backUp(site, { a: file('later') }, { point: 'later' });

    expect(await site.run(forgetOf([], [], true))).toMatchObject({ forgotten: 0, bytes: expect.any(Number) });
    expect(await site.run(forgetOf([old, kept], ['kept']))).toMatchObject({ forgotten: 1, remaining: 2 });

    expect(site.keys('data')).toHaveLength(2);
    expect(await site.run(restoreOf(old))).toMatchObject({ reason: 'ResticFailed' });
  });
}

const reusing = ({ snapshot, digest }: Copy, isStored = false): Partial<BackupOperation> => ({
  previous: snapshot,
  reuse: { digest, isStored },
});

function describeReuse(aSite: () => Promise<MoverSite>): void {
  test('an unchanged volume keeps its snapshot, unless the index has lost its data', async () => {
    const site = await aSite();
    const first = await backUp(site, { a: file('a') }, { reuse: {} });
    const same = { snapshot: first.snapshot, isUnchanged: true, root: first.root, sample: first.sample };

    expect(await backUp(site, {}, reusing(first))).toMatchObject(same);
    expect(await backUp(site, {}, reusing(first, true))).toMatchObject(same);
    expect(site.keys('snapshots')).toHaveLength(1);

    site.harm([...site.keys('index'), ...site.keys('data')], 'delete');
    const again = await backUp(site, {}, reusing(first));
    await site.run(restoreOf(again));
    expect(again.snapshot).not.toBe(first.snapshot);
    expect(site.read('target')).toEqual({ a: file('a') });

    site.harm(site.keys('data'), 'delete');
    expect(await site.run(backupOf({ ...reusing(again), integrity: 'Check' }))).toMatchObject(DAMAGED);
  });

  test('a large volume keeps its snapshot only if no file is due to be read', async () => {
    const site = await aSite();
    const first = await backUp(
      site,
      { a: file('a'), large: file('large', 10_000, 129 * 2 ** 20) },
      { reuse: {} },
    );
    const isReused = async (rereadSince?: number, untilBytes = 0) => {
      const sweep = { after: '', untilBytes };
      const parent = rereadSince === undefined ? undefined : { snapshot: first.snapshot, rereadSince, sweep };
      return (await backUp(site, {}, { ...reusing(first, true), parent })).snapshot === first.snapshot;
    };

    expect({
      quiet: await isReused(20_000),
      recent: await isReused(0),
      swept: await isReused(20_000, 1),
      fullRead: await isReused(),
    }).toEqual({ quiet: true, recent: false, swept: false, fullRead: false });
  });
}

function describeDamage(aSite: () => Promise<MoverSite>): void {
  test('a corrupt pack is found only by reading it, and a repair heals it from the source', async () => {
    const site = await aSite();
    const first = await backUp(site, { a: file('a') });
    const [pack = ''] = site.keys('data');
    site.harm([pack], 'corrupt');
    const index = Number.parseInt(pack.split('/')[1] ?? '', 16) % 2;

    const second = await backUp(site, { b: file('b') }, { integrity: 'Check' });
    expect(await site.run({ kind: 'Check', slice: { index: 1 - index, count: 2 } })).toEqual({
      kind: 'Checked',
    });
    expect(await site.run({ kind: 'Check', slice: { index, count: 2 } })).toMatchObject(DAMAGED);
    expect(await site.run(restoreOf(second))).toMatchObject(DAMAGED);
    expect(site.read('target')).toEqual({ b: file('b', 1234) });

    expect(await backUp(site, {}, { integrity: 'Repair' })).toMatchObject({ wasRepaired: true });
    await site.run(restoreOf(first));
    expect(site.read('target')).toEqual({ a: file('a') });
  });

  test('a deleted pack fails the next copy, and a repair replaces the snapshot that it cannot heal', async () => {
    const site = await aSite();
    const lost = await backUp(site, { a: file('lost') });
    site.harm(site.keys('data'), 'delete');
    site.write('source', { a: file('new') });
    site.write('target', { a: file('earlier'), stray: file('stray') });

    expect(await site.run(restoreOf(lost))).toMatchObject(DAMAGED);
    expect(site.read('target')).toEqual({ a: file('earlier', 1234) });
    expect(await site.run(backupOf({ integrity: 'Check' }))).toMatchObject({
      ...DAMAGED,
      discard: [expect.any(String)],
    });
    await backUp(site, {}, { integrity: 'Repair' });

    expect(site.keys('snapshots')).toHaveLength(3);
    expect(site.keys('snapshots')).not.toContain(`snapshots/${lost.snapshot}`);
    expect(await site.run(CHECK)).toEqual({ kind: 'Checked' });
  });

  test('a snapshot that cannot be listed leaves the volume unchanged, and each cause has its reason', async () => {
    const site = await aSite();
    const copy = await backUp(site, { a: file('a') });
    site.write('target', { last: file('last') });
    const reasonAfter = async (keys: readonly string[], how: 'delete' | 'corrupt') => {
      site.harm(keys, how);
      const result = await site.run(restoreOf(copy));
      return result.kind === 'Failed' ? result.reason : result.kind;
    };

    expect(await site.run(CHECK, { password: 'wrong' })).toMatchObject({ reason: 'WrongKey' });
    expect({
      corruptIndex: await reasonAfter(site.keys('index'), 'corrupt'),
      noIndex: await reasonAfter(site.keys('index'), 'delete'),
      corruptSnapshot: await reasonAfter(site.keys('snapshots'), 'corrupt'),
      corruptConfig: await reasonAfter(['config'], 'corrupt'),
      corruptKey: await reasonAfter(site.keys('keys'), 'corrupt'),
      noKey: await reasonAfter(site.keys('keys'), 'delete'),
      noConfig: await reasonAfter(['config'], 'delete'),
    }).toEqual({
      corruptIndex: 'RepositoryDamaged',
      noIndex: 'RepositoryDamaged',
      corruptSnapshot: 'RepositoryDamaged',
      corruptConfig: 'RepositoryLost',
      corruptKey: 'RepositoryDamaged',
      noKey: 'WrongKey',
      noConfig: 'NoRepository',
    });
    expect(await site.run(backupOf())).toMatchObject({ reason: 'ResticFailed' });
    expect(site.read('target')).toEqual({ last: file('last') });
  });
}

function describeLastCopy(aSite: () => Promise<MoverSite>): void {
  test.each(['delete', 'corrupt'] as const)(
    'the last copy survives a refresh after we %s a pack',
    async (how) => {
      const site = await aSite();
      const files = { 'in [a]/changed': file('old'), removed: file('removed') };
      const first = await backUp(site, files);
      await site.run(restoreOf(first));
      site.remove('source', 'removed');
      const second = await backUp(site, { 'in [a]/changed': file('new', 20_000) });
      const refresh = restoreOf(second, { base: first.snapshot, needsTrial: true });
      site.harm(site.keys('data'), how);

      expect(await site.run(refresh)).toMatchObject(DAMAGED);
      expect(await site.run(restoreOf(second, { needsTrial: true, isTiny: true }))).toMatchObject(DAMAGED);
      expect(site.read('target')).toEqual(files);

      await backUp(site, {}, { integrity: 'Repair' });
      expect(await site.run(refresh)).toMatchObject({ kind: 'Restored' });
      expect(site.read('target')).toEqual(site.read('source'));
    },
  );

  test('the last copy replaces a lost snapshot if it is unchanged, until the replacement is damaged too', async () => {
    const site = await aSite();
    const lost = await backUp(site, { a: file('a') });
    const filled = await site.run(restoreOf(lost));
    assert(filled.kind === 'Restored' && filled.fingerprint !== undefined);
    const replaces = { snapshot: lost.snapshot, fingerprint: filled.fingerprint };
    site.harm(site.keys('snapshots'), 'delete');
    site.remove('target', 'a');

    expect(await backUp(site, {}, { replaces })).toMatchObject({ kind: 'BackedUp' });
    expect(await site.run(restoreOf(lost))).toMatchObject({ kind: 'Restored', snapshot: lost.snapshot });
    expect(site.read('target')).toEqual({ a: file('a') });

    site.write('source', { a: file('other', 20_000) });
    expect(await site.run(backupOf({ replaces }))).toEqual({ kind: 'Differs' });
    site.harm(site.keys('data'), 'delete');
    await backUp(site, {}, { integrity: 'Repair' });
    expect(await site.run(restoreOf(lost))).toMatchObject({ reason: 'ResticFailed' });
  });
}

function describeInterruptions(aSite: () => Promise<MoverSite>): void {
  test('a killed prune blocks copies until its host has ended, and a killed copy blocks pruning', async () => {
    const site = await aSite();
    const copy = await backUp(site, { a: file('a') });

    await site.stopWhenLocked(forgetOf([copy]), 'SIGKILL', { hostname: 'prune-1' });
    expect(await site.run(backupOf())).toMatchObject({ reason: 'Locked' });
    // Neither another prune nor a copy whose task is older than the lock can know that its Pod has ended.
    expect(await site.run(forgetOf([copy]), { hostname: 'prune-2' })).toMatchObject({ reason: 'Locked' });
    expect(await site.run(backupOf({ endedHosts: ['prune'], earlierLocks: [] }))).toMatchObject({
      reason: 'Locked',
    });
    const earlierLocks = site.keys('locks').map((key) => key.slice(key.lastIndexOf('/') + 1));
    const next = await backUp(site, {}, { endedHosts: ['prune'], earlierLocks });

    await site.stopWhenLocked(backupOf(), 'SIGTERM');
    expect(site.keys('locks')).toEqual([]);

    await site.stopWhenLocked(backupOf(), 'SIGKILL', { hostname: 'copy' });
    expect(await site.run(forgetOf([next]))).toMatchObject({ reason: 'Locked' });
    // A lock of the same host name is stale as soon as its process is gone.
    expect(await site.run(forgetOf([next]), { hostname: 'copy' })).toMatchObject({ kind: 'Pruned' });
  });

  test('a full bucket fails only copies, and a matching fingerprint needs no bucket', async () => {
    const [site, impatient] = [await aSite(), { stallMillis: 3_000 }];
    const copy = await backUp(site, { a: file('a') });

    site.failBucket('full');
    expect(await site.run(backupOf())).toMatchObject({ reason: 'BucketFull' });
    const filled = await site.run(restoreOf(copy));
    assert(filled.kind === 'Restored');

    site.failBucket('down');
    const compare = restoreOf(copy, { kind: 'Compare', fingerprint: filled.fingerprint });
    expect(await site.run(compare)).toMatchObject({ kind: 'Restored', bytesWritten: 0 });
    site.write('target', { a: file('a', 20_000) });
    expect(await site.run(compare, impatient)).toMatchObject({ reason: 'Stalled' });
  });
}
