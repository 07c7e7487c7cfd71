import { expect, it } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant } from '../../base/time.ts';
import type { ScenarioFacts } from '../../records/scenario/facts.ts';
import { previewFailover } from './previews.ts';

const now = instant(Date.parse('2026-06-01T12:00:00Z'));
const at = (clock: string): string => `2026-06-01T${clock}Z`;
const point = {
  name: 'new',
  capturedAt: at('11:59:00'),
  verifiedAt: at('11:59:10'),
  objects: 1,
  bytes: 1,
  digest: 'x',
};
const old = { ...point, name: 'old', capturedAt: at('11:00:00'), claims: 3, claimsWithData: 1 };
const empty = { claim: 'PersistentVolumeClaim/shop/db', strategy: 'Exclude', reason: 'no way' } as const;

const surveyed = (
  status: object = {},
  verdict: 'Healthy' | 'Failed' | 'Unreachable' = 'Healthy',
): ScenarioFacts => ({
  now,
  scenario: {
    namespace: 'dr',
    name: 'shop',
    spec: drScenarioSpec.parse({
      source: { region: 'eu-west' },
      recovery: { region: 'eu-north' },
      objectives: { rpo: '5m', rto: '10m' },
      resources: { namespaces: ['shop'] },
    }),
    status: { recoveryPoint: point, recoveryPoints: [old, point], volumes: [empty], ...status },
  },
  active: { name: 'eu-west', status: { verdict } },
  recovery: undefined,
  running: undefined,
  failed: undefined,
});

it.each<[string, ScenarioFacts, string, object]>([
  [
    'the newest verified point, and names the PVCs without data',
    surveyed(),
    'latest',
    { point: 'new', loss: { kind: 'Everything', count: 1, names: ['shop/db'] }, source: 'Serves' },
  ],
  [
    'an older point, and only counts the PVCs without data',
    surveyed({}, 'Failed'),
    'old',
    { point: 'old', loss: { kind: 'Everything', count: 2, names: [] }, source: 'Lost' },
  ],
  [
    'why no point is eligible',
    surveyed({}, 'Unreachable'),
    'other',
    { noPoint: expect.stringContaining('other of shop does not exist'), source: 'Unknown' },
  ],
  [
    'that the application has already moved',
    surveyed({ activeRegion: 'eu-north' }),
    'latest',
    { from: 'eu-west', to: 'eu-north', source: 'Left' },
  ],
])('the failover preview reports %s', (_, facts, wanted, expected) => {
  expect(previewFailover(facts, wanted)).toMatchObject(expected);
});
