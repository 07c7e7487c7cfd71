import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseHealth } from '../../src/domain/data/databases/health.ts';
import { mongoClient, mongodb, mongodSpec } from './engines/mongodb.ts';
import { capture, finishRestore, script } from './harness/capture.ts';
import { query, readAll, startWriter } from './harness/client.ts';
import type { Container, Volumes } from './harness/container.ts';
import { sharedCases } from './harness/shared-cases.ts';
import { Site } from './harness/site.ts';

sharedCases(mongodb);

/** Each start of mongosh takes seconds, so these cases leave out the scripts that they do not test. */
const ONLY_LOCK = [{ name: 'mongodb', fingerprint: ':', health: ':' }];

describe("MongoDB's lock, with Bitnami's client flags", () => {
  const client = mongoClient('db-0/?tls=true&tlsCAFile=/tls/ca.crt&tlsCertificateKeyFile=/tls/tls.pem');
  let site: Site;
  let server: Container;
  beforeAll(async () => {
    site = await Site.create();
    server = await site.start({
      ...mongodSpec({ shell: 'dash', tls: true }, '--replSet main --oplogSize 10'),
      env: {
        MONGODB_CLIENT_EXTRA_FLAGS: '--tls --tlsCertificateKeyFile=/tls/tls.pem --tlsCAFile=/tls/ca.crt',
      },
    });
    await query(
      [server],
      client.replace('/?', '/?directConnection=true&'),
      "client.admin.command('replSetInitiate')",
    );
    await query([server], client, 'write(1)');
  });
  afterAll(() => site[Symbol.asyncDispose]());
  const isLocked = async () =>
    (await query([server], client, "print(client.admin.command('currentOp').get('fsyncLock'))")) === 'True';

  test.each([
    ['the client', 'mongosh|node|MainThread'],
    ['the client and all shells', 'mongosh|node|MainThread|^sh$|sleep'],
  ])('is released, and the copy is not trusted, after a kill of %s', async (_, names) => {
    const copy = async () => {
      expect(await isLocked()).toBe(true);
      await server.run(`kill -KILL $(grep -lsE '${names}' /proc/[0-9]*/comm | cut -d/ -f3)`);
      return {};
    };

    const { volumes } = await capture([server], { mode: 'Files', profiles: ONLY_LOCK, copy });

    expect(await isLocked()).toBe(false);
    expect(volumes).toMatchObject([{ consistency: 'None' }]);
  });

  test("is reported but not removed if it is another client's", async () => {
    await query([server], client, "client.admin.command('fsync', lock=True)");

    await script(server, 'mongodb', 'unlock');
    const result = await script(server, 'mongodb', 'health');

    expect(result).toMatchObject({ ok: false, output: expect.stringContaining('db.fsyncUnlock()') });
    expect(await isLocked()).toBe(true);
    await query([server], client, "client.admin.command('fsyncUnlock')");
  });

  test('is not requested behind an open transaction', async () => {
    const begin =
      's = client.start_session(); s.start_transaction(); records.insert_one({}, session=s); os._exit(0)';
    await query([server], client, begin);

    const { problems } = await capture([server], { mode: 'Files', profiles: ONLY_LOCK });

    expect(problems).toEqual([expect.stringContaining('no lock was taken')]);
    expect(await isLocked()).toBe(false);
  });
});

test('a replica set copied seconds apart comes back with the same documents', async () => {
  const spec = mongodSpec({ shell: 'dash', tls: false }, '--replSet main --oplogSize 10');
  const start = (site: Site, n: number, copies?: readonly Volumes[]) =>
    site.start({ ...spec, name: `db-${n}`, volumes: copies?.[n] });
  const direct = (name: string) => mongoClient(`${name}/?directConnection=true`);
  const client = mongoClient('db-0,db-1/?replicaSet=main&w=3');
  await using source = await Site.create();
  const members = await Promise.all([0, 1, 2].map((n) => start(source, n)));
  const config = { _id: 'main', members: members.map(({ name }, n) => ({ _id: n, host: name })) };
  await query(members, direct('db-0'), `client.admin.command('replSetInitiate', ${JSON.stringify(config)})`);
  await using writer = await startWriter(members, client);
  const order: number[] = [];
  let acknowledged: readonly number[] = [];
  const copy = async (member: Container) => {
    await sleep(2000);
    order.push(members.indexOf(member));
    acknowledged = writer.acknowledged();
    await sleep(500);
    return member.snapshot();
  };
  const { copies, problems } = await capture(members, {
    mode: 'Snapshot',
    copy,
    profiles: [{ name: 'mongodb', fingerprint: ':' }],
  });
  await writer[Symbol.asyncDispose]();
  for (const member of members) await member.stop();
  expect(problems).toEqual([]);

  await using target = await Site.create();
  const [oldest = 0, older = 0, newest = 0] = order;
  const seed = await start(target, newest, copies);
  const alone = await script(seed, 'mongodb', 'health');
  const majority = [seed, await start(target, oldest, copies)];
  await query(majority, client, 'read()');
  const restored = [...majority, await start(target, older, copies)];
  await query(restored, client, 'write(1)');

  expect(parseHealth(alone.lines, alone.ok).isHealthy).toBe(false);
  await finishRestore(restored.slice(-1), 'mongodb');
  const documents = await readAll(restored, client);
  expect(documents).toEqual(expect.arrayContaining([1, ...acknowledged]));
  for (const { name } of restored)
    expect(new Set(await readAll(restored, direct(name)))).toEqual(new Set(documents));
});
