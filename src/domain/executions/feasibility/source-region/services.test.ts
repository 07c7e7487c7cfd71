import { describe, expect, it } from 'vitest';
import { drScenarioSpec } from '../../../../api/v1alpha1/dr-scenario.ts';
import { snapshotFindings, storeFindings } from './services.ts';

const specWith = (store: object) =>
  drScenarioSpec.parse({
    source: { region: 'west' },
    recovery: { region: 'north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    replication: { store },
  });
const bucket = (more: object) => specWith({ s3: { bucket: 'points', ...more } });

describe('an object store in the source region', () => {
  it('is reported with the bucket, the region and the remedy', () => {
    expect(storeFindings(bucket({ region: 'eu-west-1' }), 'eu-west-1')).toEqual([
      {
        object: 'spec.replication.store',
        reason: 'StoreInSourceRegion',
        message:
          's3://points is in eu-west-1, the same region as the source west: no recovery point would be readable during an outage of that region',
        remedy: 'store recovery points in a bucket in another region',
      },
    ]);
  });

  it.each(['https://s3.eu-west-1.example.com', 'http://minio-EU-WEST-1:9000'])(
    'is detected from the host name of a custom endpoint: %s',
    (endpoint) => {
      expect(storeFindings(bucket({ endpoint }), 'eu-west-1')).toMatchObject([
        { message: expect.stringContaining(endpoint) },
      ]);
    },
  );

  it('is detected from the region that Google reports, whatever the endpoint is called', () => {
    const spec = specWith({ gcs: { bucket: 'points', endpoint: 'https://europe-west1.example.com' } });

    expect(storeFindings(spec, 'europe-west4', 'europe-west4')).toHaveLength(1);
    expect(storeFindings(spec, 'europe-west1', 'eur4')).toEqual([]);
  });

  it("is detected from the host name of Azure's custom endpoint", () => {
    const azure = { account: 'acme', container: 'points', endpoint: 'https://blob.westeurope.example.com' };

    expect(storeFindings(specWith({ azure }), 'westeurope')).toHaveLength(1);
  });

  it.each([
    [
      'an Azure account, whose region is unknown',
      specWith({ azure: { account: 'acme', container: 'points' } }),
    ],
    ['a bucket of another region', bucket({ region: 'eu-north-1' })],
    ['an endpoint in another region', bucket({ endpoint: 'https://s3.eu-west-10.example.com' })],
    [
      'a server whose region is only a default',
      bucket({ endpoint: 'https://s3.example.com', region: 'eu-west-1' }),
    ],
    ['a directory', specWith({ filesystem: { path: '/points' } })],
    ["the operator's default store", specWith({})],
  ])('is not reported for %s', (_, spec) => {
    expect(storeFindings(spec, 'eu-west-1')).toEqual([]);
  });

  it("is not reported while the source's provider region is unknown", () => {
    expect(storeFindings(bucket({ region: 'eu-west-1' }), undefined)).toEqual([]);
  });
});

it('finds snapshots whose class stores them in the source region', () => {
  const volume = { strategy: 'SnapshotHandle', reason: '' } as const;
  const volumes = [
    { ...volume, claim: 'pinned', snapshotLocation: 'EUROPE-WEST1' },
    { ...volume, claim: 'multi-regional', snapshotLocation: 'eu' },
    { ...volume, claim: 'default' },
  ];

  expect(snapshotFindings(volumes, 'europe-west1')).toMatchObject([
    { object: 'pinned', reason: 'StoreInSourceRegion' },
  ]);
  expect(snapshotFindings(volumes, undefined)).toEqual([]);
});
