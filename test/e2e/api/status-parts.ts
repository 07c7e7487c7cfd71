/** Status fragments that several kinds share, with every field set. */

import type { Condition } from '../../../src/api/v1alpha1/common.ts';
import type { PointStatus } from '../../../src/api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../../src/api/v1alpha1/dr-scenario-store.ts';
import type {
  AttemptedPlacement,
  Departure,
  MovePlan,
  Placement,
  Side,
} from '../../../src/api/v1alpha1/placement.ts';

/** Makes every field required, recursively. */
export type Whole<T> = T extends readonly (infer Item)[]
  ? Whole<Item>[]
  : T extends object
    ? { [Key in keyof T]-?: Whole<Exclude<T[Key], undefined>> }
    : T;

export const time = '2026-01-02T03:04:05Z';

export function condition(type: string): Whole<Condition> {
  return {
    type,
    status: 'True',
    observedGeneration: 1,
    lastTransitionTime: time,
    reason: 'Tested',
    message: 'Set by a test.',
  };
}

export const store: Whole<StoreSpec> = {
  filesystem: { path: '/var/lib/antipode/points' },
  s3: {
    bucket: 'points',
    prefix: 'dr/antipode',
    region: 'us-east-1',
    endpoint: 'https://s3.example.com',
    forcePathStyle: true,
    credentialsSecret: 'bucket',
    caSecret: 'bucket-ca',
    encryption: { algorithm: 'aws:kms', kmsKeyId: 'key' },
    objectLock: { period: '168h', mode: 'Compliance' },
  },
  azure: {
    account: 'acme',
    container: 'points',
    prefix: 'dr',
    endpoint: 'https://acme.blob.core.windows.net',
    credentialsSecret: 'account',
  },
  gcs: { bucket: 'points', prefix: 'dr', endpoint: 'https://storage.example.com', credentialsSecret: 'key' },
};

export const point: Whole<PointStatus> = {
  name: 'shop-20260102-030405',
  sequence: 7,
  capturedAt: time,
  verifiedAt: time,
  confirmedAt: time,
  provenAt: time,
  objects: 57,
  damage: 'its archive is missing',
  damagedClaims: ['shop/data'],
  lacksBlocks: true,
  historyOnly: true,
  sourceRegion: 'eu-west',
  sourceCluster: 'c1',
  bytes: 5_000_000_000,
  digest: `sha256:${'0'.repeat(64)}`,
  objectsDigest: '0123456789abcdef',
  unmetNeeds: 'Deployment.apps/shop/web needs Secret/shop/token',
  claimsWithData: 2,
  uncopiedVolumes: 1,
  claims: 3,
  dataRegion: 'eu-north',
  foreign: true,
  store,
};

export const transforms: Whole<Departure>['transforms'] = [
  {
    name: 'north',
    match: "object.kind == 'Ingress'",
    storageClasses: [{ from: 'fast', to: 'premium' }],
    ingressClasses: [{ from: 'alb', to: 'nginx' }],
    images: [{ from: 'registry.west.example', to: 'registry.north.example' }],
    nodeLabels: [{ key: 'topology.kubernetes.io/zone', from: 'eu-west-1a', to: 'eu-north-1a' }],
    text: [{ from: 'queue.west.example', to: 'queue.north.example' }],
    namespaces: [{ from: 'shop', to: 'shop-dr' }],
    patch: [{ op: 'add', path: '/spec/tls', value: '[]' }],
    withheld: 4711,
  },
];

const side = (region: string): Whole<Side> => ({
  region,
  namespaces: ['shop'],
  members: ['Deployment/shop/web'],
  tooMany: true,
});
const moveFields: Whole<Pick<Placement, 'epoch' | 'departure' | 'reversed' | 'earlier' | 'arrivedAt'>> = {
  arrivedAt: '2026-01-01T00:00:00.000Z',
  earlier: [side('eu-south')],
  epoch: 3,
  departure: {
    recoveryPoint: point.name,
    store,
    lossless: true,
    failoverCapture: true,
    transforms,
    leaveOut: ['Job/shop/once'],
    exclude: ['Secret/shop/old'],
    excludeKinds: ['Lease'],
  },
  reversed: { home: 'eu-west', away: 'eu-north', strangers: ['Service/shop/other'] },
};

export const placement: Whole<Placement> = {
  ...moveFields,
  state: 'Whole',
  execution: 'go',
  startedAt: time,
  active: side('eu-north'),
  left: side('eu-west'),
  closedAt: time,
  settled: true,
  rolledBackWrites: { since: time, until: time },
  standby: true,
  emergency: true,
  dnsOutdated: true,
  unconfirmed: true,
  movedBy: ['go'],
};
export const attemptedPlacement: Whole<AttemptedPlacement> = {
  arrivedAt: moveFields.arrivedAt,
  epoch: 6,
  execution: 'again',
  fromStore: true,
  startedAt: time,
  active: side('eu-west'),
  left: side('eu-north'),
  earlier: [side('eu-south')],
};
export const move: Whole<MovePlan> = {
  ...moveFields,
  from: side('eu-west'),
  to: side('eu-north'),
  planned: true,
  continues: true,
  closable: true,
  agent: 'uid',
  returns: true,
  fenced: true,
  unsettledSince: time,
};
