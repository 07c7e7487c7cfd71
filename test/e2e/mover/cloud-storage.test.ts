/** The mover with real restic on Azurite and fake-gcs-server, connected as the operator connects it. */
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { type Emulator, startAzurite, startFakeGcs } from '../../../hack/harness/cloud-storage.ts';
import { pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import { createAuthority, issueServer } from '../../../hack/lab/pki/certificate.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { StoreSpec } from '../../../src/api/v1alpha1/dr-scenario-store.ts';
import { snapshotKey } from '../../../src/domain/data/mover/repository.ts';
import { connector } from '../../../src/replication/volumes/mover/access.ts';
import { createNoKey, createStores } from '../../../src/system/store/stores.ts';
import { storeOpener } from '../../../src/system/store/system-stores.ts';
import { aKey, keyringOf } from '../../support/store/keyring.ts';
import { getLab } from '../lab.ts';
import { base64, depsWith } from '../store/support.ts';
import { listTree, writeTree } from './tree.ts';

const { signal } = new AbortController();
const REPOSITORY = 'dr.shop/shop.files';
let lab: Lab;

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic', 'fake-gcs-server']);
}, ADD_ON_TIMEOUT_MS);

/** restic addresses Azure only as https://ACCOUNT.blob.SUFFIX. This proxy on loopback leads that name to Azurite. */
async function proxyTo(port: number, hostname: string) {
  const validity = { notBefore: Date.now() - 60_000, notAfter: Date.now() + 3_600_000 };
  const authority = createAuthority('azurite', validity);
  const { certificate, key } = issueServer(
    authority,
    { commonName: 'azurite' },
    { names: [hostname], addresses: [] },
    validity,
  );
  const proxy = createServer().on('connect', (_request, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    const [client, server] = [
      new TLSSocket(socket, { isServer: true, cert: certificate, key }),
      connect(port, '127.0.0.1'),
    ];
    client.on('error', () => server.destroy()).pipe(server);
    server.on('error', () => client.destroy()).pipe(client);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const file = join(lab.directory, 'azurite-ca.crt');
  writeFileSync(file, authority.certificate);
  return { HTTPS_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, SSL_CERT_FILE: file };
}

/** Without a tier, restic sends an empty x-ms-access-tier header, which Azurite rejects. */
async function pathWithAccessTier(): Promise<string> {
  const directory = mkdtempSync(join(lab.directory, 'bin'));
  const restic = (await addOnPrograms(['restic']))('restic');
  writeFileSync(join(directory, 'restic'), `#!/bin/sh\nexec '${restic}' -o azure.access-tier=Hot "$@"\n`, {
    mode: 0o755,
  });
  return `${directory}:/usr/bin:/bin`;
}

async function expectCopied(
  { store, credentials }: Emulator,
  forPods: StoreSpec,
  path: string,
  environment: Record<string, string> = {},
) {
  const deps = depsWith({
    emulator: Object.fromEntries(Object.entries(credentials).map(([name, value]) => [name, base64(value)])),
  });
  const connection = await connector(
    forPods,
    keyringOf([await aKey()]),
    { ...deps, name: undefined },
    signal,
  );
  if (typeof connection === 'string') throw new Error(connection);
  const [source = '', target = ''] = ['source', 'target'].map((name) =>
    mkdtempSync(join(lab.directory, name)),
  );
  const options = { task: { connection: connection(REPOSITORY) }, environment };
  const run = (operation: object, volume: string) =>
    startMover({ path, home: lab.directory, repository: '' }, operation, { ...options, volume }).result();
  writeTree(source);

  const copy = await run({ kind: 'Backup', point: 'p', owner: 'u', endedHosts: [] }, source);
  if (copy.kind !== 'BackedUp') throw new Error(JSON.stringify(copy));
  const restored = await run({ ...copy, kind: 'Restore', mustBeEmpty: true, hasSeed: false }, target);

  expect(restored.kind).toBe('Restored');
  expect(listTree(target)).toBe(listTree(source));
  const operatorStore = createStores(
    {},
    {
      ...deps,
      keyring: async () => undefined,
      createKey: createNoKey,
      openStore: storeOpener({ ...deps, threads: 4 }),
    },
  ).at(store);
  expect(await operatorStore.get(snapshotKey(REPOSITORY, copy.snapshot), signal)).toBeDefined();
  const forget = { kind: 'Forget', snapshots: [copy.snapshot], keep: [], owner: 'u', asOf: Date.now() };
  expect(await run(forget, target)).toMatchObject({
    forgotten: 1,
  });
}

test('a volume is copied to Azure Blob Storage, restored and pruned', async () => {
  const azurite = await startAzurite(lab, 'volumes');
  onTestFinished(() => azurite.stop());
  const { azure } = azurite.store;
  const hostname = `${azure?.account}.blob.azurite.test`;

  await expectCopied(
    azurite,
    { azure: azure && { ...azure, endpoint: `https://${hostname}` } },
    await pathWithAccessTier(),
    await proxyTo(azurite.port, hostname),
  );
});

test('a volume is copied to Google Cloud Storage, restored and pruned', async () => {
  const gcs = await startFakeGcs(lab, 'volumes');
  onTestFinished(() => gcs.stop());

  await expectCopied(gcs, gcs.store, await pathWithRestic());
});
