import { expect, test } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant } from '../../base/time.ts';
import { accessProblem } from '../../records/access/spec.ts';
import type { AdmissionFacts, ScenarioFacts } from './admission-facts.ts';
import { admit } from './admit.ts';

const acceptedSpec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
  dns: {
    records: [
      {
        hostname: 'shop.example.com',
        source: { addresses: ['192.0.2.1'] },
        recovery: { addresses: ['192.0.2.2'] },
      },
    ],
  },
  replication: { transforms: [{ name: 'beside', namespaces: [{ from: 'shop', to: 'shop-dr' }] }] },
});
const point = (name: string, minute: number) => {
  const capturedAt = `2026-01-01T00:0${minute}:00Z`;
  return { name, capturedAt, verifiedAt: capturedAt, digest: 'sha256:00', dataRegion: 'eu-north' };
};

function facts(scenario: Partial<ScenarioFacts> = {}, changes: Partial<AdmissionFacts> = {}): AdmissionFacts {
  return {
    spec: {
      scenario: 'shop',
      kind: 'Restore',
      recoveryPoint: 'latest',
      objects: ['Secret/shop/db'],
      reason: '',
    },
    automatic: false,
    scenario: {
      acceptedSpec,
      activeRegion: 'eu-west',
      points: [point('p1', 1), point('p2', 2)],
      ...scenario,
    },
    running: [],
    source: { verdict: 'Healthy', since: instant(0), message: '' },
    recovery: { verdict: 'Healthy', since: instant(0), message: '' },
    now: instant(0),
    ...changes,
  };
}

test('objects are restored in the active region, and no DNS record is switched', () => {
  expect(admit(facts())).toMatchObject({
    kind: 'admitted',
    point: { name: 'p2' },
    spec: {
      source: { region: 'eu-west' },
      recovery: { region: 'eu-west' },
      dns: { records: [] },
      replication: { transforms: [] },
    },
  });
});

test('after a failover, objects are restored in the recovery region with its namespace mapping', () => {
  const { transforms } = acceptedSpec.replication;
  expect(admit(facts({ activeRegion: 'eu-north' }))).toMatchObject({
    spec: { source: { region: 'eu-north' }, recovery: { region: 'eu-north' }, replication: { transforms } },
  });
});

test('during an unconfirmed mass deletion, latest is the point that has the deleted objects', () => {
  const scenario = { vanished: '7 of 8 objects are gone', vanishedFrom: 'p1' };
  expect(admit(facts(scenario))).toMatchObject({ point: { name: 'p1' } });
});

test.each([
  ['the active region is unknown', facts({ activeRegion: undefined }), 'ActiveRegionUnknown'],
  ['another execution runs', facts({}, { running: ['other'] }), 'OneExecutionAtATime'],
  ['there is no point', facts({ points: [] }), 'NoVerifiedRecoveryPoint'],
  [
    'the access rules of the region forbid writes',
    facts(
      {
        checkAccess: (used, regions) =>
          accessProblem(used, {
            namespace: 'dr',
            policy: { administrators: ['*'], isClosed: false, stores: undefined },
            ...regions,
          }),
      },
      {
        source: {
          ...facts().source,
          access: [{ scenariosIn: ['dr'], namespaces: ['shop'], into: [], hooks: false, patches: false }],
        },
      },
    ),
    'AccessDenied',
  ],
])('a Restore is refused when %s', (_why, given, rule) => {
  expect(admit(given)).toMatchObject({ kind: 'refused', rule });
});

test('latest is the last good point of the PVC that is restored', () => {
  const claim = 'PersistentVolumeClaim/shop/uploads';
  const given = facts({ vanishedFrom: 'p1', lostVolumes: [{ claim, point: 'p2' }] });
  expect(admit({ ...given, spec: { ...given.spec, objects: [claim] } })).toMatchObject({
    point: { name: 'p2' },
  });
});

test.each([
  ['eu-north', 1],
  ['eu-west', 0],
])('a point of %s from before a move is restored by time with %i transforms', (sourceRegion, length) => {
  const given = facts({
    points: [{ ...point('p1', 1), historyOnly: true, sourceRegion }, point('p2', 2)],
    historyTransforms: [{ name: 'back', namespaces: [{ from: 'shop-dr', to: 'shop' }] }],
  });
  const admitted = admit({ ...given, spec: { ...given.spec, recoveryPoint: '2026-01-01T00:01:30Z' } });
  expect(admitted).toHaveProperty('point.name', 'p1');
  expect(admitted).toHaveProperty('spec.replication.transforms.length', length);
});
