/** Builders and stand-ins for the tests of replicators. */
import { type DRScenarioSpec, drScenarioSpec } from '../../src/api/v1alpha1/dr-scenario.ts';
import { s3Bucket } from '../../src/replication/replicators/bucket/s3-bucket.ts';
import type { ReplicatorServices } from '../../src/replication/replicators/replicator.ts';
import { systemClock } from '../../src/system/clock.ts';
import { systemNetwork } from '../../src/system/probes/system-network.ts';

export const NO_REPLICATOR_SERVICES: ReplicatorServices = {
  secrets: async () => undefined,
  signingKey: async (_, name) => ({ kind: 'unreadable', message: `there is no Secret ${name}` }),
  allowedUrls: () => undefined,
  objectiveUid: undefined,
  random: () => 0,
  network: systemNetwork(systemClock),
  openBucket: (location, secrets) =>
    s3Bucket(location, { secrets, clock: systemClock, random: () => 0, proxyFor: () => undefined }),
};

export const specWith = (replicators: readonly object[], replication: object = {}): DRScenarioSpec =>
  drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '1m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    replication: { replicators, ...replication },
  });

export const ORDERS = { name: 'orders', cloudNativePG: { cluster: 'shop/orders' } };
export const INVOICES = {
  name: 'invoices',
  bucket: { source: { bucket: 'west' }, recovery: { bucket: 'north' } },
};
export const LEDGER = { name: 'ledger', webhook: { url: 'https://dr.example.com/' } };
