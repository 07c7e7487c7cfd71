import { expect, onTestFinished, test, vi } from 'vitest';
import { never } from '../../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../../test/support/objects.ts';
import { moverWithoutBucket } from '../../../../../test/support/services.ts';
import { silent } from '../../../../../test/support/silent-log.ts';
import { aKey, keyringOf } from '../../../../../test/support/store/keyring.ts';
import { minutes, seconds } from '../../../../domain/base/time.ts';
import { HEARTBEAT } from '../../../../domain/data/mover/waiting.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { keySecretData } from '../../../../domain/objects/point-format/recovery-key.ts';
import type { Cluster, Informer } from '../../../../system/kube/cluster.ts';
import { PODS } from '../../../../system/kube/resource-types.ts';
import { createWaitingMovers } from '../../waiting-movers.ts';
import { moverAccess } from '../access.ts';
import { taskOf } from '../pods.ts';
import { keepReaders, readerFor, runInReader } from './waiting-reader.ts';

const SMALL: ResticCopy = {
  repository: 'shop/data',
  snapshot: '0'.repeat(64),
  key: '',
  bytes: 1,
  bytesUploaded: 0,
  fullReadAt: '',
  sample: { files: 1, hashes: [], encrypted: 0, modifiedAt: 0 },
};

/** A Pod with a small cloud disk. */
const application = (name: string) => ({
  claim: anObject('PersistentVolumeClaim', `shop/${name}`, { metadata: { uid: `claim-${name}` } }),
  volume: anObject('PersistentVolume', name, {
    metadata: { uid: `volume-${name}` },
    spec: { accessModes: ['ReadWriteOnce'], csi: { driver: 'disk', volumeHandle: name } },
  }),
  users: [
    anObject('Pod', `shop/${name}`, {
      metadata: { uid: `pod-${name}` },
      spec: { nodeName: 'a', volumes: [{ name, persistentVolumeClaim: { claimName: name } }] },
      status: { phase: 'Running' },
    }),
  ],
});

/** It never reports a change. */
const STALE_WATCH: Informer = {
  get: () => undefined,
  list: () => [],
  synced: async () => undefined,
  staleness: () => undefined,
  position: () => undefined,
  lastError: () => undefined,
  isWatching: () => false,
};

/** Two applications on one node share a reader, whose copy of the second one's volume does not end. */
async function duringLongCopy() {
  const [clock, web, search] = [manualClock(), application('web'), application('search')];
  const kinds = { '': ['Pod', 'Secret', 'ConfigMap', 'PersistentVolume', 'PersistentVolumeClaim'] };
  const memory = memoryCluster('eu-west', kinds, (key) => {
    if (memory.objects.get(key)?.kind === 'Pod') memory.setStatus(key, { phase: 'Running' });
  });
  memory.put(...web.users, ...search.users, {
    ...anObject('ConfigMap', 'antipode-data/antipode-mover'),
    data: { image: 'antipode' },
  });
  const region: Cluster = {
    ...memory.cluster,
    informer: () => STALE_WATCH,
    attach: async (_pod, { onLine }) => ({ send: () => onLine(HEARTBEAT), closed: new Promise(() => {}) }),
  };
  const [process, key] = [new AbortController(), keySecretData(keyringOf([await aKey()]))];
  onTestFinished(() => process.abort());
  const mover = {
    ...moverWithoutBucket({ clock, log: silent }),
    secrets: async () => key,
    bucket: {
      s3: { bucket: 'points', region: 'eu', endpoint: 'https://store.invalid', forcePathStyle: true },
    },
    waiting: createWaitingMovers(clock, process.signal),
  };
  const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: 'points' };
  const place = { mover, region, creator, volumes: undefined };
  const candidates = [web, search].map((one) => ({ ...one, last: SMALL, isFirst: false, isLocked: false }));
  const started = keepReaders(candidates, { kind: 'Copies', rpo: minutes(1) }, place, never);
  await vi.waitUntil(() => clock.sleeping() > 0, 10_000);
  await clock.advance(seconds(10));
  await started;

  const [reader, access] = [readerFor(search, place), await moverAccess(mover, region, undefined, never)];
  if (reader?.volumes.length !== 2 || typeof access === 'string') throw new Error('they share no reader');
  const { repository } = SMALL;
  const operation = { kind: 'Backup' as const, point: 'p', owner: 'u', endedHosts: [] };
  const job = { repository, operation, timeout: minutes(10), bytesPerSecond: undefined };
  const transfer = { claim: 'shop/search', operation: 'Backup', region: region.name } as const;
  const request = {
    volume: search.volume,
    repository,
    task: await taskOf(access, job, never),
    guard: undefined,
    reporting: { scenario: creator.owner, transfer },
  };
  const movers = () => memory.all(PODS).filter(({ metadata }) => metadata.namespace === 'antipode-data');
  return { clock, memory, movers, copy: runInReader(reader, request, access, never) };
}

test('a shared reader stays for a long copy while its applications do', async () => {
  const { clock, movers } = await duringLongCopy();

  await clock.advance(minutes(2));

  expect(movers()).toHaveLength(1);
});

test('a long copy in a shared reader does not keep the disk of another application that has left', async () => {
  const { clock, memory, movers, copy } = await duringLongCopy();

  memory.remove('Pod/shop/web');
  await clock.advance(seconds(10));

  expect(movers()).toEqual([]);
  // The copy then gets a Pod of its own.
  expect(await copy).toBeUndefined();
});
