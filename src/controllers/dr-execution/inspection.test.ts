import { text } from 'node:stream/consumers';
import { assert, expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { objectKey } from '../../api/object.ts';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import { parsePvcList } from '../../domain/data/points/point-contents.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import { objectDigest } from '../../replication/objects/digest.ts';
import { inspectionOffer } from './inspection.ts';

const AT = '2026-01-01T00:00:00.000Z';

/** Each point is named after its region, which is also its namespace. */
async function open(name: string): Promise<OpenPoint> {
  const objects = [
    anObject('ConfigMap', `${name}/same`, { data: { a: 'b' } }),
    anObject('ConfigMap', `${name}/changed`, { data: { a: name } }),
    anObject('PersistentVolumeClaim', `${name}/data`),
  ];
  const entries = objects.map((object) => ({
    key: objectKey(object),
    digest: objectDigest(object),
    apiVersion: 'v1',
    resourceVersion: '1',
    bytes: 1,
  }));
  // The point lacks the second PVC, as it does if the access rules deny it.
  const volumes = ['data', 'denied'].map((pvc) => ({
    claim: `PersistentVolumeClaim/${name}/${pvc}`,
    strategy: 'SnapshotHandle' as const,
    reason: '',
  }));
  return {
    digest: name,
    manifest: manifestOf({
      name,
      sourceRegion: name,
      objects: entries,
      units: objects.map(objectKey),
      volumes,
    }),
    object: (key) => objects.find((object) => objectKey(object) === key),
  };
}

const listed = (name: string) => ({ name, digest: name, capturedAt: AT, objects: 2, bytes: 1 });

function inspectAfterFailback(earlier: Partial<PointStatus>, action: 'Diff' | 'List' = 'Diff') {
  const acceptedSpec = drScenarioSpec.parse({
    source: { region: 'west' },
    recovery: { region: 'north' },
    objectives: { rpo: '1h', rto: '1h' },
    resources: { namespaces: ['west'] },
    replication: { transforms: [{ name: 'rename', namespaces: [{ from: 'west', to: 'north' }] }] },
  });
  const recoveryPoints = [
    { ...listed('west'), verifiedAt: AT },
    { ...listed('north'), ...earlier },
  ];
  const object = anObject('ConfigMap', 'dr/shop');
  const spec = drExecutionSpec.parse({ scenario: 'shop', kind: 'Inspect', recoveryPoint: 'north' });
  const deps: unknown = { points: () => ({ open }) };
  return inspectionOffer(
    { object, namespace: 'dr', name: 'diff', generation: 1, spec, status: {} },
    { action, against: 'west', path: '/', recipient: '' },
    {
      object,
      isDeleted: false,
      uid: 'uid-1',
      newest: acceptedSpec,
      status: { acceptedSpec, recoveryPoints },
    },
    deps as Parameters<typeof inspectionOffer>[3],
  );
}

test.each([AT, undefined])(
  'a point from before a move has the names of the active region (verified: %s)',
  async (verifiedAt) => {
    const offer = inspectAfterFailback({ historyOnly: true, verifiedAt });
    assert('read' in offer);

    const diff = await text(offer.read(new AbortController().signal));

    expect(new Set(diff.match(/ConfigMap\/[\w/]+/g))).toEqual(new Set(['ConfigMap/west/changed']));
  },
);

test('a List without a PVC has the PVCs of the point, with the names of the active region', async () => {
  const offer = inspectAfterFailback({ historyOnly: true, verifiedAt: AT }, 'List');
  assert('read' in offer);

  expect(parsePvcList(await text(offer.read(new AbortController().signal)))).toEqual([
    { claim: 'PersistentVolumeClaim/west/data', strategy: 'SnapshotHandle', isDatabase: false },
  ]);
});

test.each([{ foreign: true }, { damage: 'truncated' }] as const)(
  'an unverified point with %o is refused',
  (facts) => {
    expect(inspectAfterFailback(facts)).toMatchObject({ rule: 'NoVerifiedRecoveryPoint' });
  },
);
