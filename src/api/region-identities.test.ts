import { expect, test } from 'vitest';
import { regionIdentities } from './region-identities.ts';

const eks = (region: string, name: string) => ({
  provider: 'EKS',
  clusterARN: `arn:aws:eks:${region}:111122223333:cluster/${name}`,
});
const gke = { provider: 'GKE', serviceAccount: 'a@p.iam.gserviceaccount.com' };
const aks = { provider: 'AKS', clientID: 'aaaaaaaa-2222-2222-2222-222222222222' };
const problems = (west: object, north: object) =>
  regionIdentities.safeParse({ west, north }).error?.issues.map(({ path }) => path.join('.'));

test.each([
  [eks('eu-west-1', 'prod'), eks('eu-north-1', 'prod')],
  [gke, gke],
  [aks, { ...aks, clientID: aks.clientID.toUpperCase() }],
  [{ provider: 'InCluster' }, { provider: 'InCluster' }],
])("regions that would accept each other's tokens are rejected: %j", (west, north) => {
  expect(problems(west, north)).toEqual(['north']);
});

test.each([
  [{ provider: 'ServiceAccount' }, { provider: 'ServiceAccount' }],
  [eks('eu-west-1', 'west'), eks('eu-north-1', 'north')],
  [
    eks('eu-west-1', 'prod'),
    { ...eks('eu-north-1', 'prod'), roleARN: 'arn:aws:iam::111122223333:role/north' },
  ],
])('regions with separate tokens are accepted: %j', (west, north) => {
  expect(problems(west, north)).toBeUndefined();
});

test('an incomplete identity is reported with its field', () => {
  expect(problems({ provider: 'GKE' }, { provider: 'EKS', clusterARN: 'prod' })).toEqual([
    'west.serviceAccount',
    'north.clusterARN',
  ]);
});
