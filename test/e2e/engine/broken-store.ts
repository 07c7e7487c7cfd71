/**
 * Run by store-faults.test.ts in a private mount namespace. Publishes a small point, waits for a line on stdin, then
 * tries to publish a large one into the full or read-only directory. Prints the outcome as JSON.
 */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import { objectDigest } from '../../../src/replication/objects/digest.ts';
import { publish } from '../../../src/replication/points/publish.ts';
import { StoreError } from '../../../src/system/store/store.ts';
import { nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { clock, silent } from './support.ts';

const [directory = ''] = process.argv.slice(2);
const scenario = { namespace: 'dr', name: 'shop', uid: 'u' };
const signal = new AbortController().signal;
const store = directoryStore(directory);
const engine = nativeEngine({ store, clock, log: silent });

async function publishPoint(name: string, bytes: number): Promise<void> {
  const object = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'db', namespace: 'shop', resourceVersion: '1' },
    // Random, so that it does not shrink when compressed.
    data: { value: randomBytes(bytes).toString('base64') },
  };
  const key = 'Secret/shop/db';
  const at = new Date().toISOString();
  const draft = {
    formatVersion: 1 as const,
    name,
    scenario,
    sourceRegion: 'eu-west',
    capturedAt: at,
    finishedAt: at,
    resourceVersions: {},
    objects: [{ key, apiVersion: 'v1', digest: objectDigest(object), resourceVersion: '1', bytes }],
    leftOut: [],
    units: [],
    edges: [],
    longestPath: [],
    volumesWithoutData: [],
  };
  const objects = [{ object, type: { resource: 'secrets', version: 'v1' } }];
  await publish({ draft, objects, key: TEST_KEY }, store, silent, signal);
}

await publishPoint('dr-shop-1', 100);
console.log('published');
await once(process.stdin, 'data');
const error: unknown = await publishPoint('dr-shop-2', 200_000).catch((thrown: unknown) => thrown);
const points = await engine.list(scenario, signal);
await engine.open('dr-shop-1', signal);
console.log(
  JSON.stringify({
    code: error instanceof StoreError ? error.code : undefined,
    message: String(error),
    points: points.map(({ name }) => name),
    left: (await store.list('', signal)).filter((key) => key.includes('dr-shop-2')),
  }),
);
process.exit(0);
