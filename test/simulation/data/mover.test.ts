import { assert, expect, test } from 'vitest';
import { instant, minutes } from '../../../src/domain/base/time.ts';
import { type MoverResult, moverResult } from '../../../src/domain/data/mover/task.ts';
import { describeDestruction } from '../../../src/domain/data/points/volume-destruction.ts';
import { dice } from '../kernel/random.ts';
import { NotModelled, Scheduler } from '../kernel/scheduler.ts';
import { Bucket } from './bucket.ts';
import type { Disk } from './disk.ts';
import { moverProgram } from './mover.ts';
import {
  backUp,
  backupOf,
  describeMover,
  file,
  forgetOf,
  type MoverSite,
  type Operation,
  type PodOptions,
  restoreOf,
  type Tree,
} from './mover-contract.ts';
import { packKeys, readSnapshot, storedCopies } from './repository.ts';

const FOLDER = 'team/antipode/volumes/dr.shop/shop.data';
const CONNECTION = { url: `s3:http://s3.test/bucket/${FOLDER}`, password: 'right' };

const aDisk = (id: string): Disk => ({ id, files: new Map() });

function aSite() {
  const scheduler = new Scheduler();
  const bucket = new Bucket(() => scheduler.now);
  const program = moverProgram({ bucket, scheduler, dice: dice('mover'), note: () => undefined });
  const disks = { source: aDisk('source'), target: aDisk('target'), seed: aDisk('seed') };
  /** Runs a Pod until it exits, or until `isDue` kills it. */
  const runPod = async (operation: Operation, options: PodOptions = {}, isDue = () => false) => {
    const {
      password = CONNECTION.password,
      hostname = `pod-${scheduler.now}`,
      stallMillis = 60_000,
    } = options;
    const task = { version: 2, connection: { ...CONNECTION, password }, operation, stallMillis };
    const pod: { result?: MoverResult; terminate?: () => void; hasEnded?: true } = {};
    const container = {
      namespace: 'antipode-data',
      podName: 'pod',
      name: 'mover',
      image: 'mover',
      command: [],
      environment: { HOSTNAME: hostname },
      disks: new Map([
        ['/mover/volume', operation.kind === 'Backup' ? disks.source : disks.target],
        ['/mover/seed', disks.seed],
      ]),
      files: new Map([['/mover/task/task.json', JSON.stringify(task)]]),
      after: (delay: number, run: () => void) => scheduler.after(delay, () => pod.hasEnded ?? run()),
      onTerminate: (run: () => void) => (pod.terminate = run),
      onInput: () => undefined,
      log: () => undefined,
      exit: (_code: number, message = '') => (pod.result = moverResult.parse(JSON.parse(message))),
    };
    program(container);
    await scheduler.run(async () => {
      while (pod.result === undefined && !isDue()) await scheduler.pause(100);
    });
    pod.hasEnded = true;
    return pod;
  };
  const isListing = (key: string): boolean => {
    const { record } = bucket.records.parse(bucket.objects.get(key) ?? new Uint8Array());
    return record?.kind === 'data' && record.bytes <= 100_000;
  };
  const site: MoverSite = {
    run: async (operation, options) => moverResult.parse((await runPod(operation, options)).result),
    stopWhenLocked: async (operation, signal, options) => {
      const pod = await runPod(operation, options, () => site.keys('locks').length > 0);
      if (signal === 'SIGTERM') pod.terminate?.();
    },
    write: (volume, files) => {
      disks[volume].files = new Map([...disks[volume].files, ...Object.entries(files)]);
    },
    remove: (volume, path) => {
      disks[volume].files = new Map([...disks[volume].files].filter(([other]) => other !== path));
    },
    read: (volume) => Object.fromEntries(disks[volume].files),
    keys: (folder) =>
      bucket
        .keys(`${FOLDER}/${folder}/`)
        .filter((key) => !isListing(key))
        .map((key) => key.slice(FOLDER.length + 1)),
    harm: (keys, how) => {
      for (const key of keys)
        if (how === 'delete') bucket.delete(`${FOLDER}/${key}`);
        else bucket.objects.set(`${FOLDER}/${key}`, Buffer.from('XXXX'));
    },
    failBucket: (how) => {
      bucket[how === 'full' ? 'isFull' : 'isDown'] = true;
    },
  };
  return { ...site, bucket, scheduler, disks, runPod };
}

describeMover(async () => aSite());

test.for(['delete', 'corrupt'] as const)(
  'to %s a pack damages exactly the snapshots that use it',
  async (how) => {
    const site = aSite();
    const first = await backUp(site, { a: file('a') }, { point: 'first' });
    const packs = site.keys('data');
    await backUp(site, { b: file('b') }, { point: 'second' });
    const third = await backUp(site, { a: file('b') }, { point: 'third' });
    expect(storedCopies(site.bucket).map(({ isIntact }) => isIntact)).toEqual([true, true, true]);
    expect(packKeys(site.bucket)).toContain(`${FOLDER}/${packs[0]}`);

    site.harm(packs, how);

    expect(storedCopies(site.bucket)).toMatchObject([
      { point: 'first', isIntact: false, repository: 'dr.shop/shop.data', snapshot: first.snapshot },
      { point: 'second', isIntact: false },
      { point: 'third', isIntact: true },
    ]);
    expect(readSnapshot(site.bucket, CONNECTION, first.snapshot)).toBeUndefined();
    expect(readSnapshot(site.bucket, CONNECTION, third.snapshot)).toEqual(site.disks.source.files);
    expect(readSnapshot(site.bucket, { ...CONNECTION, password: 'wrong' }, third.snapshot)).toBeUndefined();
  },
);

test('a killed restore leaves a partial volume, which the next one completes', async () => {
  const site = aSite();
  const copy = await backUp(site, { a: file('a'), b: file('b'), c: file('c') });

  await site.runPod(restoreOf(copy), {}, () => site.disks.target.files.size > 0);
  expect(Object.values(site.read('target')).map(({ content }) => content)).toEqual(['a', 'unwritten']);

  await site.run(restoreOf(copy));
  expect(site.read('target')).toEqual(site.read('source'));
});

test('an abandoned lock expires, and a task outlasts a short outage', async () => {
  const site = aSite();
  const copy = await backUp(site, { a: file('a') });
  await site.stopWhenLocked(backupOf(), 'SIGKILL');
  await site.scheduler.run(() => site.scheduler.pause(minutes(30)));
  site.failBucket('down');
  site.scheduler.after(10_000, () => (site.bucket.isDown = false));

  expect(await site.run(forgetOf([copy]))).toMatchObject({ kind: 'Pruned', forgotten: 1 });
});

test.for<[string | undefined, Tree]>([
  ['shrank', {}],
  ['encrypted', { a: file('encrypted a', 20_000, 2 ** 20) }],
  [undefined, { a: file('edited a', 20_000, 2 ** 20) }],
])('the product judges the samples of two copies: %s', async ([finding, files]) => {
  const site = aSite();
  const contentOf = async (tree: Tree) => {
    site.remove('source', 'a');
    const { bytes, sample } = await backUp(site, tree);
    assert(sample);
    return { bytes, sample, at: instant(site.scheduler.now) };
  };

  const message = describeDestruction(
    await contentOf({ a: file('a', 10_000, 2 ** 20) }),
    await contentOf(files),
  );

  expect(message?.match(/shrank|encrypted/)?.[0]).toBe(finding);
});

test('the same seed gives the same objects at the same times', async () => {
  const [one, other] = [aSite(), aSite()];

  for (const site of [one, other]) await backUp(site, { a: file('a') });

  expect(one.bucket.objects.versions).toEqual(other.bucket.objects.versions);
});

test('a block task ends the run', async () => {
  await expect(aSite().run({ kind: 'BackupBlocks', point: 'p', owner: 'o', endedHosts: [] })).rejects.toThrow(
    NotModelled,
  );
});
