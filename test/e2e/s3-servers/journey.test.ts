/** An application with a PVC is protected, loses its bucket's contents and moves, on each self-hosted S3 server. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import {
  S3_SERVER_NAMES,
  S3_SERVERS,
  type S3Server,
  startS3Server,
} from '../../../hack/harness/s3-servers.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { encryptedArchiveKey } from '../../../src/replication/points/layout.ts';
import { laptop } from '../emergency/support.ts';
import { getLab } from '../lab.ts';
import { anApp, type MoverWorld, moverWorld, pathOf } from '../mover/support.ts';
import { listTree, writeTree } from '../mover/tree.ts';
import { bucketStore, specOf } from '../store/support.ts';
import { aNamespace, apply, aScenario, conditionIn } from '../support/antipode.ts';

const { signal } = new AbortController();
/** More than one pack. */
const LARGE = randomBytes(20 * 1024 * 1024);

describe.each(S3_SERVER_NAMES)('%s', (name) => {
  const app = `on-${name.toLowerCase()}`;
  const { hasVersions } = S3_SERVERS[name];
  let lab: Lab;
  let server: S3Server;
  let world: MoverWorld;
  let cli: ReturnType<typeof laptop>;
  let files: string;
  const points: string[] = [];

  const store = () => bucketStore(server, app);
  const dr = (...args: string[]) =>
    cli.succeed(...args, '-n', world.key.namespace, '--kubeconfig', lab.objective.kubeconfig);
  const onBucket = (command: string, ...args: string[]) =>
    cli.succeed(
      command,
      `${world.key.namespace}/${app}`,
      ...args,
      '--store',
      `s3://${app}`,
      '--region',
      server.region,
      '--key',
      world.keyFile,
    );
  const suspend = (isSuspended: boolean) =>
    world.kubectl(
      'patch',
      `drs/${app}`,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { suspend: isSuspended } }),
    );

  async function capture(counter: string): Promise<string> {
    writeFileSync(join(files, 'counter'), counter);
    expect(await world.execute(`capture-${counter}`, { kind: 'Capture' })).toMatchObject({
      phase: 'Succeeded',
    });
    const { recoveryPoint } = await world.until(
      'a new point',
      (now) => !points.includes(now.recoveryPoint?.name ?? ''),
    );
    return recoveryPoint?.name ?? '';
  }

  async function download(file: string, point: string): Promise<Buffer> {
    const to = join(cli.cwd, randomBytes(4).toString('hex'));
    await dr('download', app, `${app}/files`, file, '--point', point, '--to', to);
    return readFileSync(to);
  }

  beforeAll(async () => {
    lab = await getLab();
    server = await startS3Server(lab, name, app);
    cli = laptop(lab, server);
    vi.stubEnv('PATH', `${dirname((await addOnPrograms(['restic']))('restic'))}:${process.env['PATH']}`);
    world = await moverWorld(lab, app, ['bothWays=true']);
    await apply(lab.source, [
      aClaim({ namespace: app, name: 'files' }, { storageClass: 'standard' }),
      anApp(app, 'app', ['files']),
    ]);
    files = await pathOf(lab.source, app, 'files');
    writeTree(files);
    writeFileSync(join(files, 'large'), LARGE);
  }, ADD_ON_TIMEOUT_MS);
  afterAll(async () => {
    vi.unstubAllEnvs();
    await world?.end();
    await server?.stop();
  });

  test('the application is protected, and ignored encryption is reported', async () => {
    const { accessKeyId, secretAccessKey } = server;
    const s3 = {
      ...specOf(server, app, { credentialsSecret: app }),
      ...(hasVersions && { objectLock: { period: '1h' } }),
      ...(['Garage', 'SeaweedFS'].includes(name) && { encryption: { algorithm: 'AES256' } }),
    };
    const replication = { store: { s3 }, keep: 5, volumes: { mover: { allowLiveCopy: [`${app}/files`] } } };
    const spec = { replication, objectives: { rpo: '24h', rto: '10m' } };
    await apply(lab.objective, [
      {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { namespace: 'antipode-system', name: app },
        stringData: { accessKeyId, secretAccessKey },
      },
      aNamespace(world.key.namespace),
      aScenario(lab, { ...world.key, namespaces: [app], spec }),
    ]);

    const status = await world.untilProtectedIn(lab.source);

    points.push(status.recoveryPoint?.name ?? '');
    expect(conditionIn(status, 'Replicated')?.message.includes('s3.encryption')).toBe(name === 'Garage');
  });

  test('two more points are captured, downloaded from, and listed with only the bucket and the key', async () => {
    for (const counter of ['2', '3']) points.push(await capture(counter));

    expect((await download('large', points[2] ?? '')).equals(LARGE)).toBe(true);
    expect(JSON.parse(await onBucket('points', '-o', 'json')).points).toMatchObject(
      points.map((point) => ({ name: point, state: 'Signed' })).toReversed(),
    );
  });

  test.each(hasVersions ? [name] : [])(
    'undelete leaves an intact bucket alone, and refills an empty one',
    async () => {
      const data = async () =>
        (await store().list('antipode/', signal)).filter(
          (key) => /^antipode.(points|archives|volumes)\//.test(key) && !key.includes('/locks/'),
        );
      await world.until('the lock', (now) => {
        const { status, message = '' } = conditionIn(now, 'Immutable') ?? {};
        return status === 'True' && message.includes(points[2] ?? '');
      });
      await suspend(true);
      await world.until('the suspension', (now) => conditionIn(now, 'Replicated')?.reason === 'Suspended');
      const before = await data();

      await onBucket('undelete', '--yes');
      expect(await data()).toEqual(before);
      for (const key of await store().list('', signal)) await store().remove(key, signal);
      await onBucket('undelete', '--yes');
      expect(await data()).toEqual(before);

      await suspend(false);
      expect((await download('large', points[2] ?? '')).equals(LARGE)).toBe(true);
      expect(String(await download('counter', points[1] ?? ''))).toBe('2');
    },
  );

  test('the capture after the loss of the newest archive succeeds', async () => {
    points.push(await capture('4'));
    await store().remove(encryptedArchiveKey(points.at(-1) ?? ''), signal);

    const point = await capture('5');

    expect(await store().get(encryptedArchiveKey(point), signal)).toBeDefined();
  });

  test('a switchover moves the latest files', async () => {
    await world.untilProtectedIn(lab.source);
    writeFileSync(join(files, 'counter'), '6');
    const tree = listTree(files);

    await dr('switchover', app, '--yes');

    expect(listTree(await pathOf(lab.recovery, app, 'files'))).toBe(tree);
  });
});
