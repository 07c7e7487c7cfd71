import { describe, expect, it } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { summarizePvcData } from './data-at-risk.ts';

const specWith = (fields: object) =>
  drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    ...fields,
  });
const spec = specWith({});
const volumes = [
  { claim: 'PersistentVolumeClaim/shop/db', strategy: 'Exclude' as const, reason: 'no CSI driver' },
  { claim: 'PersistentVolumeClaim/shop/cache', strategy: 'Exclude' as const, reason: 'no CSI driver' },
  { claim: 'PersistentVolumeClaim/shop/files', strategy: 'SnapshotHandle' as const, reason: 'read' },
  {
    claim: 'PersistentVolumeClaim/shop/new',
    strategy: 'Exclude' as const,
    reason: 'no volume',
    hasData: false,
  },
];

describe('PVCs at risk', () => {
  it('are those whose data is in no point, unless they have no data', () => {
    expect(summarizePvcData({ volumes }, spec)).toEqual({
      atRisk: ['shop/db', 'shop/cache'],
      copied: 1,
      hasRecoveryCluster: true,
      unprotected: [expect.objectContaining({ claim: 'shop/files', reason: 'RestoreNotVerified' })],
    });
  });

  it('omit PVCs as soon as the spec excludes them', () => {
    const claims = [{ claim: 'shop/c*', strategy: 'Exclude' }];
    const excluding = specWith({ replication: { volumes: { claims } } });
    expect(summarizePvcData({ volumes }, excluding).atRisk).toEqual(['shop/db']);
  });
});
