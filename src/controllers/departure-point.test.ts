import { expect, test, vi } from 'vitest';
import { engineOf, scenarioSpec } from '../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../test/support/execution/manifest.ts';
import { anObject } from '../../test/support/objects.ts';
import { inStoreOf } from '../domain/data/points/point-data.ts';
import { type OpenPoint, PointDamagedError } from '../replication/engine.ts';
import { wantedPoint } from '../replication/points/wanted-point.ts';
import { asFailedBack, openDeparture } from './departure-point.ts';

const KEY = 'PersistentVolumeClaim/shop/db';
const { signal } = new AbortController();

function pointWith(storageClassName: string, storage: string): OpenPoint {
  const pvc = anObject('PersistentVolumeClaim', 'shop/db', {
    spec: { storageClassName, resources: { requests: { storage } } },
  });
  const objects = [{ key: KEY, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 }];
  return {
    manifest: manifestOf({ units: [KEY], objects }),
    digest: '',
    object: (key) => (key === KEY ? pvc : undefined),
  };
}

test.for(['slow', 'fast'])(
  'a PVC returns to the class %s with its new size, although two classes map to one',
  async (home) => {
    const point = pointWith(home, '1Gi');
    const engine = { ...engineOf({ point }), manifest: async () => point.manifest };
    const storageClasses = ['slow', 'fast'].map((from) => ({ from, to: 'north' }));
    const departure = {
      recoveryPoint: point.manifest.name,
      transforms: [{ name: 'storage', storageClasses }],
    };
    const away = wantedPoint(pointWith('north', '2Gi'), {}, []);

    const back = await asFailedBack(away, { departure, spec: scenarioSpec }, () => engine, signal);

    expect(back.object(KEY)).toMatchObject({
      spec: { storageClassName: home, resources: { requests: { storage: '2Gi' } } },
    });
  },
);

test('a damaged departure point counts as missing', async () => {
  const point = pointWith('slow', '1Gi');
  const open = () => Promise.reject(new PointDamagedError('its archive is missing'));
  const engine = { ...engineOf({ point }), manifest: async () => point.manifest, open };
  expect(await openDeparture({ recoveryPoint: 'p' }, scenarioSpec, () => engine, signal)).toBeUndefined();
});

test.for([
  ['points', 'new'],
  ['other', 'old'],
] as const)('a departure point in the bucket %s is read with the %s Secret', async ([bucket, secret]) => {
  const spec = inStoreOf(scenarioSpec, { gcs: { bucket: 'points', credentialsSecret: 'new' } });
  const departure = { recoveryPoint: 'point', store: { gcs: { bucket, credentialsSecret: 'old' } } };
  const pointsOf = vi.fn<Parameters<typeof openDeparture>[2]>(() =>
    engineOf({ point: pointWith('slow', '1Gi') }),
  );

  await openDeparture(departure, spec, pointsOf, signal);

  expect(pointsOf.mock.lastCall?.[0].replication.store.gcs).toEqual({ bucket, credentialsSecret: secret });
});
