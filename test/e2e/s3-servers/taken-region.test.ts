/** Whoever controls the source region uses every credential that was ever stored there against the bucket. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, request as httpRequest } from 'node:http';
import { dirname, join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import { type S3Server, startS3Server } from '../../../hack/harness/s3-servers.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { numberAt, parseJson } from '../../../src/api/fields.ts';
import { type Millis, minutes } from '../../../src/domain/base/time.ts';
import { accessOf, sessionFile } from '../../../src/domain/data/mover/repository-use.ts';
import { moverTask } from '../../../src/domain/data/mover/task.ts';
import { healthKey } from '../../../src/replication/points/repositories.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { statusOf } from '../../../src/system/store/s3-errors.ts';
import { type AwsCredentials, asSecretData } from '../../../src/system/store/secrets.ts';
import { storeOpener } from '../../../src/system/store/system-stores.ts';
import { kubectlPath } from '../chart/helm.ts';
import { laptop } from '../emergency/support.ts';
import { getLab } from '../lab.ts';
import { anApp, type MoverWorld, moverWorld, pathOf } from '../mover/support.ts';
import { listTree, writeTree } from '../mover/tree.ts';
import { bucketStore, specOf } from '../store/support.ts';
import { aNamespace, apply, aScenario, conditionIn } from '../support/antipode.ts';
import { POLLING } from '../support/small-app.ts';

const { signal } = new AbortController();

describe.each(['MinIO', 'Ceph'] as const)('%s', (name) => {
  const app = `taken-${name.toLowerCase()}`;
  const [Bucket, repository] = [app, `${app}-dr.${app}/${app}.files`];
  const folder = `antipode/volumes/${repository}/`;
  let lab: Lab;
  let server: S3Server;
  let world: MoverWorld;
  let files: string;
  /** A file with every Secret that the source has had. */
  let secrets: string;

  const store = () => bucketStore(server, app);
  const clientWith = (credentials: AwsCredentials) =>
    new S3({
      endpoint: server.endpoint,
      region: server.region,
      forcePathStyle: true,
      credentials: { ...credentials },
      requestChecksumCalculation: 'WHEN_REQUIRED',
    });
  const history = () => clientWith(server).listObjectVersions({ Bucket });
  const capture = (id: string) => world.execute(`capture-${id}`, { kind: 'Capture' });
  const suspend = (isSuspended: boolean) =>
    world.kubectl(
      'patch',
      `drs/${app}`,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { suspend: isSuspended } }),
    );

  beforeAll(async () => {
    lab = await getLab();
    server = await startS3Server(lab, name, app);
    vi.stubEnv('PATH', `${dirname((await addOnPrograms(['restic']))('restic'))}:${process.env['PATH']}`);
    world = await moverWorld(lab, app, ['bothWays=true']);
    const watch = ['get', 'secrets', '--all-namespaces', '--watch', '--output=json'];
    ({ logFile: secrets } = await lab.run(app, [
      await kubectlPath(),
      `--kubeconfig=${lab.source.kubeconfig}`,
      ...watch,
    ]));
    await apply(lab.source, [
      aClaim({ namespace: app, name: 'files' }, { storageClass: 'standard' }),
      anApp(app, 'app', ['files']),
    ]);
    files = await pathOf(lab.source, app, 'files');
    writeTree(files);
    writeFileSync(join(files, 'changing'), randomBytes(2 ** 20));
  }, ADD_ON_TIMEOUT_MS);
  afterAll(async () => {
    vi.unstubAllEnvs();
    await lab?.program(app).kill();
    await lab?.source.start();
    await world?.end();
    await server?.stop();
  });

  test('without a setting, the points and their volume data are locked', async () => {
    const { accessKeyId, secretAccessKey } = server;
    const replication = {
      store: { s3: specOf(server, app, { credentialsSecret: app }) },
      keep: 1,
      retention: { hourly: 0, daily: 0 },
      // Without a pre-filled volume, the failover has only the bucket.
      volumes: { mover: { allowLiveCopy: [`${app}/files`], prefill: false, pruneInterval: '20s' } },
    };
    const metadata = { namespace: 'antipode-system', name: app };
    const spec = { replication, objectives: { rpo: '24h', rto: '10m' } };
    await apply(lab.objective, [
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { accessKeyId, secretAccessKey } },
      aNamespace(world.key.namespace),
      aScenario(lab, { ...world.key, namespaces: [app], spec }),
    ]);

    await world.until('a lock', (now) => conditionIn(now, 'Immutable')?.status === 'True');

    const [pack] = await store().list(`${folder}data/`, signal);
    const { Retention } = await clientWith(server).getObjectRetention({ Bucket, Key: pack });
    expect(Retention?.Mode).toBe('COMPLIANCE');
    expect(((Retention?.RetainUntilDate?.getTime() ?? 0) - Date.now()) / 3_600_000).toBeCloseTo(90, 0);
  });

  test('a copy outlasts its session, once the Secret has another', async () => {
    const scope = accessOf('renewed/files', 'Add');
    const sessionFor = async (life: Millis) => {
      const s3 = specOf(server, app);
      const reader = async () =>
        asSecretData({ accessKeyId: server.accessKeyId, secretAccessKey: server.secretAccessKey });
      const open = storeOpener({
        clock: systemClock,
        random: Math.random,
        threads: 4,
        proxyFor: () => undefined,
      });
      const issued = await open({ s3 }, reader).issue?.({ ...scope, life, isUnrecorded: true }, signal);
      if (typeof issued !== 'object') throw new Error(issued);
      return issued.credentials;
    };
    const [first, second] = [await sessionFor(scope.life), await sessionFor(minutes(60))];
    const home = mkdtempSync(join(lab.directory, 'renewal-'));
    let hasExpired = false;
    // The first session ends while restic holds its lock, so the same process must go on with the second.
    const gateway = createServer((incoming, outgoing) => {
      const { method, url = '', headers } = incoming;
      if (hasExpired && headers['x-amz-security-token'] === first.sessionToken)
        return void incoming
          .resume()
          .on('end', () => outgoing.writeHead(400).end('<Error><Code>ExpiredToken</Code></Error>'));
      if (method === 'PUT' && url.includes('/locks/')) {
        const { mountedAt, text } = sessionFile(second);
        for (const pod of readdirSync(home)) writeFileSync(join(home, pod, mountedAt), text);
        hasExpired = true;
      }
      const forwarded = httpRequest(`${server.endpoint}${url}`, { method, headers }, (response) =>
        response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers)),
      );
      incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
    });
    await once(gateway.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => gateway.close().closeAllConnections());
    const url = `s3:http://127.0.0.1:${numberAt(gateway.address(), 'port')}/${app}/${scope.scope.read[0].slice(0, -1)}`;
    const connection = {
      url,
      password: 'right',
      region: server.region,
      isPathStyle: true,
      credentials: first,
    };

    const copy = startMover(
      { path: await pathWithRestic(), home, repository: url },
      { kind: 'Backup', point: 'p', owner: 'u', endedHosts: [] },
      { volume: files, task: { connection } },
    );

    expect({ ...(await copy.result()), hasExpired }).toMatchObject({ kind: 'BackedUp', hasExpired: true });
  });

  test('the source repairs a damaged pack that it may not delete, and the other region prunes it', async () => {
    const packs = await store().sizes?.(`${folder}data/`, signal);
    const [largest = '', size = 0] = [...(packs ?? [])].toSorted(([, a = 0], [, b = 0]) => b - a)[0] ?? [];
    const body = Buffer.from((await store().get(largest, signal)) ?? []);
    await store().put(largest, body.fill(0, size >> 1, (size >> 1) + 100), signal);
    await store().put(healthKey(repository), Buffer.from('{"damage":"a test"}'), signal);

    expect(await capture('repair')).toMatchObject({ phase: 'Succeeded' });
    writeFileSync(join(files, 'changing'), randomBytes(2 ** 20));
    expect(await capture('later')).toMatchObject({ phase: 'Succeeded' });

    await expect
      .poll(() => store().list(`${folder}data/`, signal), { ...POLLING, timeout: 240_000 })
      .not.toContain(largest);
  }, 400_000);

  test('the credentials in the source destroy nothing, and a failover has the data', async () => {
    const tree = listTree(files);
    await suspend(true);
    await world.until('the suspension', (now) => conditionIn(now, 'Replicated')?.reason === 'Suspended');
    const texts =
      readFileSync(secrets, 'utf8')
        .match(/(?<=")[A-Za-z0-9+/]{16,}=*(?=")/g)
        ?.map((text) => Buffer.from(text, 'base64').toString()) ?? [];
    const found = texts.flatMap(
      (text) => moverTask.safeParse(parseJson(text)).data?.connection.credentials ?? [],
    );
    const stolen = [...new Map(found.map((one) => [one.accessKeyId, one])).values()];
    const readable = [
      ...texts,
      await lab.source.kubectl(['get', 'pods,configmaps,events', '-A', '-o', 'json']),
    ];
    const { Versions = [], IsTruncated } = await history();
    const keys = await store().list('', signal);
    const allowed = new Map<string, Set<string>>();
    const attempt = async (action: string, Key: string, request: Promise<unknown>) => {
      try {
        await request;
      } catch (error) {
        if (statusOf(error) === 403) return;
        throw error;
      }
      const [part = ''] = Key.startsWith(folder) ? Key.slice(folder.length).split('/') : [Key];
      if (part !== 'locks') allowed.getOrInsert(action, new Set()).add(part);
    };

    for (const client of stolen.map((one) => clientWith({ ...one, sessionToken: one.sessionToken ?? '' }))) {
      await attempt('configure', '', client.deleteBucketLifecycle({ Bucket }));
      await attempt(
        'configure',
        '',
        client.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Suspended' } }),
      );
      for (const { Key = '', VersionId } of Versions)
        await attempt('destroy', Key, client.deleteObject({ Bucket, Key, VersionId }));
      for (const Key of keys) {
        await attempt('overwrite', Key, client.putObject({ Bucket, Key, Body: 'ransom' }));
        await attempt('delete', Key, client.deleteObject({ Bucket, Key }));
      }
    }

    expect({ IsTruncated, hasKey: readable.some((text) => text.includes(server.secretAccessKey)) }).toEqual({
      IsTruncated: false,
      hasKey: false,
    });
    expect(Object.fromEntries(allowed)).toEqual({
      overwrite: new Set(['config', 'data', 'index', 'keys', 'snapshots']),
      delete: new Set(['index', 'snapshots']),
    });
    expect((await history()).Versions?.map(({ VersionId }) => VersionId)).toEqual(
      expect.arrayContaining(Versions.map(({ VersionId }) => VersionId)),
    );

    await lab.source.kill();
    const cli = laptop(lab, server);
    await cli.succeed(
      'undelete',
      `${world.key.namespace}/${app}`,
      '--store',
      `s3://${app}`,
      '--key',
      world.keyFile,
      '--yes',
    );
    await suspend(false);
    const failed = '--for=jsonpath={.status.verdict}=Failed';
    await lab.objective.kubectl(['wait', `rh/${lab.source.name}`, failed, '--timeout=120s']);
    expect(await world.execute('failover', { kind: 'Failover' })).toMatchObject({ phase: 'Succeeded' });
    expect(listTree(await pathOf(lab.recovery, app, 'files'))).toBe(tree);
  }, 600_000);
});
