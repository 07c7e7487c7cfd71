/** The records that earlier releases kept beside their recovery points still have the same meaning. */

import { describe, expect, test } from 'vitest';
import { memoryCluster } from '../../test/support/memory-cluster.ts';
import { releasedBucket, releasedObjects } from '../../test/support/released.ts';
import { silent } from '../../test/support/silent-log.ts';
import { drPolicySpec } from '../api/v1alpha1/dr-policy.ts';
import { instant } from '../domain/base/time.ts';
import { generateScenarios } from '../domain/views/policy/generate.ts';
import { fenceName, placementIn } from '../recovery/fencing/policy.ts';
import { holdReason } from '../replication/points/list.ts';
import { listMoveRecords } from '../replication/points/move-records.ts';
import { readMarker } from '../replication/points/ownership-marker.ts';
import { openPoint } from '../replication/points/points.ts';
import { readHealth } from '../replication/points/repositories.ts';
import { regionalCopies } from '../replication/volumes/mover/regional-copy/copies.ts';
import { unlimitedMemory } from '../system/memory/size-limits.ts';

const RELEASES = [
  {
    version: '38a3c196',
    uid: 'c9498c73-af82-4fa1-8877-11c5f661584a',
    hold: 1941,
    checkedAt: { disk: 1_798_733_869_997, files: 1_798_733_867_484 },
  },
  {
    version: '816c95d6',
    uid: '356b5f36-bb9e-497c-a417-862f0454a65e',
    hold: 6568,
    checkedAt: { disk: 1_799_081_970_353, files: 1_799_081_966_609 },
  },
  {
    version: 'b1b6eeb1',
    uid: '7577c448-853e-46ae-aa72-cd19af4f7be2',
    hold: 18124,
    checkedAt: { disk: 1_799_407_060_677, files: 1_799_407_060_230 },
  },
] as const;
const READ_BACK_FOR: Readonly<Record<string, string>> = {
  'dr.compat-b1b6eeb1/compat-b1b6eeb1.disk': '92946f10-3cbc-418e-934a-d05822f8fd60',
};
const placement = { epoch: 3, active: { region: 'eu-north' }, left: { region: 'eu-west' } };
const { signal } = new AbortController();

describe.each(RELEASES)('$version', async ({ version, uid, hold, checkedAt }) => {
  const { store, points } = await releasedBucket(version);
  const scenario = { namespace: 'dr', name: `compat-${version}`, uid };

  test('the signed move record names the active region', async () => {
    const { records, unusable } = await listMoveRecords(store, scenario, signal);

    expect({ records: [...records.values()], unusable: [...unusable] }).toMatchObject({
      records: [{ scenario, epoch: 3, move: { ...placement, outcome: 'Complete' } }],
      unusable: [],
    });
  });

  test.each(['eu-west', 'eu-north'])('the fence in %s names the active region', async (region) => {
    const [policy] = await releasedObjects(version, `fence-${region}.yaml`, 'admissionregistration.k8s.io');

    expect(policy?.metadata.name).toBe(fenceName(scenario));
    expect(policy && placementIn(policy)).toMatchObject(placement);
  });

  test.each(Object.entries(checkedAt))(
    'the health record of the PVC %s keeps the progress of its checks',
    async (pvc, at) => {
      const repository = `dr.${scenario.name}/${scenario.name}.${pvc}`;

      expect(await readHealth(store, repository, signal)).toEqual({
        readBackFor: READ_BACK_FOR[repository],
        rotation: { startedAt: at, count: 1, done: 0, readAt: at },
      });
    },
  );

  test('only the kept point is held', async () => {
    const reasons = await Promise.all(points.map(({ name }) => holdReason(store, name, signal)));

    expect(reasons).toEqual([undefined, `${scenario.name}-${hold}`, undefined, undefined]);
  });

  test('an ownership marker still records the verification of its point', async () => {
    const { manifest, digest } = await openPoint(store, points[0]?.name ?? '', signal);

    expect(await readMarker(store, manifest.name, signal)).toMatchObject({ scenario, verified: { digest } });
  });

  test.each(points.slice(2))('the regional copy of $name opens', async ({ name, value }) => {
    const { manifest, digest } = await openPoint(store, name, signal);
    const region = memoryCluster('eu-west', { '': ['Secret'] });
    region.put(...(await releasedObjects(version, 'regional-copy.yaml', '')));
    const creator = { owner: { ...scenario, objective: manifest.objective }, store: store.location };
    const copies = regionalCopies({
      clock: { now: () => instant(0) },
      store,
      creator,
      region: region.cluster,
      memory: unlimitedMemory(),
      log: silent,
    });

    const copy = await copies.open(name, signal);

    expect(copy?.digest).toBe(digest);
    expect(copy?.object(`ConfigMap/${scenario.name}/books`)).toMatchObject({ data: { v: value } });
  });

  test('the DRPolicy generates the same scenario', async () => {
    const [policy] = await releasedObjects(version, 'drpolicy.yaml');
    const released = await releasedObjects(version, 'drscenario-at-home.yaml');
    const spec = drPolicySpec.parse(policy?.['spec']);
    const source = [{ name: scenario.name, labels: {}, isEmpty: false, isFenced: false }];

    const generated = generateScenarios(
      { namespace: 'dr', name: policy?.metadata.name ?? '', spec, status: {} },
      source,
      [],
    );

    expect(released).toMatchObject(JSON.parse(JSON.stringify(generated)));
  });
});
