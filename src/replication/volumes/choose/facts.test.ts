import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { never } from '../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { moverWithoutBucket } from '../../../../test/support/services.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { objectKey } from '../../../api/object.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant, minutes, toRfc3339 } from '../../../domain/base/time.ts';
import { snapshotKey } from '../../../domain/data/mover/repository.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { sha256 } from '../../objects/digest.ts';
import { moverBlockerFor, volumeFacts } from './facts.ts';

const claimWith = (spec: object) =>
  anObject('PersistentVolumeClaim', 'shop/db', { spec: { storageClassName: 'fast', ...spec } });

test('the mover refuses classes that provision nothing', () => {
  expect(moverBlockerFor(claimWith({}), 'csi.example.com', 'eu-north')).toBeUndefined();

  expect(moverBlockerFor(claimWith({}), 'kubernetes.io/no-provisioner', 'eu-north')).toContain('eu-north');
});

const clock = manualClock();
const ago = (count: number) => instant(clock.now() - minutes(count));
const claim = anObject('PersistentVolumeClaim', 'shop/data', {
  metadata: { uid: 'data', creationTimestamp: toRfc3339(ago(60)) },
  spec: { volumeName: 'pv', accessModes: ['ReadWriteOnce'] },
  status: { phase: 'Bound' },
});
const csi = { driver: 'disk', volumeHandle: 'pv' };
const volume = anObject('PersistentVolume', 'pv', {
  metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'disk' } },
  spec: { claimRef: { uid: 'data' }, csi },
});
const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
});
const repository = 'shop/data';
const last: PointVolume = {
  claim: objectKey(claim),
  strategy: 'Mover',
  reason: '',
  instant: toRfc3339(ago(5)),
  volume: { name: 'pv', provisioned: true, spec: { csi } },
  restic: {
    repository,
    snapshot: sha256('base'),
    overlay: { snapshot: sha256('overlay'), paths: ['busy'], isBusy: true },
    key: '',
    bytes: 1,
    bytesUploaded: 0,
    fullReadAt: '',
  },
};

test.each([
  [['base', 'overlay'], true],
  [['overlay'], false],
  [['base'], false],
])('with the snapshots %j in the store, an unused volume keeps its copy: %s', async (stored, isKept) => {
  const directory = mkdtempSync(join(tmpdir(), 'antipode-facts-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = directoryStore(directory);
  for (const text of stored) await store.put(snapshotKey(repository, sha256(text)), Buffer.from(text), never);
  const memory = memoryCluster('eu-west', { '': ['Pod', 'PersistentVolume'] });
  memory.put(volume);

  const { claims } = await volumeFacts(
    {
      claims: [claim],
      spec,
      regions: { source: memory.cluster, recovery: undefined },
      copiedBefore: new Set([last.claim]),
      previous: [last],
      previousPoint: 'p1',
      podWatch: { unusedPeriod: () => ({ from: ago(30), until: clock.now() }) },
      creator: { owner: { namespace: 'dr', name: 'shop', uid: 'u' } },
      mover: moverWithoutBucket({ clock, log: silent, store }),
    },
    never,
  );

  expect(claims[0]?.reused !== undefined).toBe(isKept);
});
