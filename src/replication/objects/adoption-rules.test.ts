import { expect, test } from 'vitest';
import type { Fields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Adoption } from '../../domain/graph/gitops/adoption.ts';
import { decide, type OwnershipContext } from './overwrite-rules.ts';

const make = (kind: string, value: string, metadata: Fields = {}): KubeObject => ({
  apiVersion: kind === 'Deployment' ? 'apps/v1' : 'v1',
  kind,
  metadata: { namespace: 'shop', name: 'a', ...metadata },
  spec: { value },
});
const flux = (name: string) => ({ labels: { 'kustomize.toolkit.fluxcd.io/name': name } });
const ofScenario = (annotations: Fields = {}) => ({
  labels: { 'antipode.dev/scenario': 'dr.other' },
  annotations,
});
const SAME_SOURCE = { 'antipode.dev/source-uid': 'uid-1' };
const OWNED = {
  ownerReferences: [{ apiVersion: 'a.io/v1', kind: 'A', name: 'a', uid: '1', controller: true }],
};
const WHOLE = { fenced: { namespaces: ['shop'] } };
const SHARED = { fenced: { namespaces: ['shop'], members: [] }, selector: { matchLabels: { app: 'shop' } } };
const PVC = 'PersistentVolumeClaim';

test.each<[string, KubeObject, Partial<Adoption>, OwnershipContext, string]>([
  ['an identical Secret', make('Secret', 'new'), {}, {}, 'accept'],
  ['a different Secret of the same deployer', make('Secret', 'old', flux('shop')), {}, {}, 'foreign'],
  ['an identical Deployment beside other Pods', make('Deployment', 'new'), {}, {}, 'foreign'],
  [
    'an identical Deployment in an unused namespace',
    make('Deployment', 'new'),
    {},
    { isPrepared: true },
    'adopt',
  ],
  ['a tracked Deployment', make('Deployment', 'old', flux('shop')), { policy: 'Tracked' }, {}, 'adopt'],
  [
    "another deployer's Deployment",
    make('Deployment', 'old', flux('staging')),
    { policy: 'Tracked' },
    {},
    'foreign',
  ],
  [
    'a dependency in another namespace, with All',
    make('Deployment', 'old'),
    { policy: 'All', namespaces: ['other'] },
    {},
    'foreign',
  ],
  ['any Deployment, with All', make('Deployment', 'old'), { policy: 'All' }, {}, 'adopt'],
  ["a controller's Deployment, with All", make('Deployment', 'old', OWNED), { policy: 'All' }, {}, 'foreign'],
  [
    "another scenario's Deployment, with All",
    make('Deployment', 'old', ofScenario()),
    { policy: 'All' },
    {},
    'foreign',
  ],
  ['anything in a wholly fenced namespace', make('Secret', 'old'), WHOLE, {}, 'adopt'],
  [
    'a selected object in a shared fenced namespace',
    make('Secret', 'old', { labels: { app: 'shop' } }),
    SHARED,
    {},
    'adopt',
  ],
  ['another object in a shared fenced namespace', make('Secret', 'old'), SHARED, {}, 'foreign'],
  [
    "another scenario's copy of the same object",
    make('Secret', 'old', ofScenario(SAME_SOURCE)),
    {},
    {},
    'accept',
  ],
  [
    "another scenario's standby of the same object",
    make('Secret', 'old', ofScenario({ ...SAME_SOURCE, 'antipode.dev/standby': '{}' })),
    {},
    {},
    'adopt',
  ],
  ["another scenario's different Secret", make('Secret', 'old', ofScenario()), {}, {}, 'foreign'],
  [
    'an identical PVC',
    make(PVC, 'new', flux('shop')),
    { replacesPvcs: true },
    { isPrepared: true },
    'foreign',
  ],
  ['a tracked PVC', make(PVC, 'new', flux('shop')), { policy: 'Tracked', replacesPvcs: true }, {}, 'adopt'],
  ['a tracked PVC without a fence', make(PVC, 'new', flux('shop')), { policy: 'Tracked' }, {}, 'foreign'],
  [
    "an adopted StatefulSet's PVC",
    make(PVC, 'new'),
    { policy: 'Tracked', replacesPvcs: true },
    { hasOwnCreator: true },
    'adopt',
  ],
  [
    'a leftover PVC of something else',
    make(PVC, 'new'),
    { policy: 'Tracked', replacesPvcs: true },
    {},
    'foreign',
  ],
  [
    "another scenario's PVC",
    make(PVC, 'new', ofScenario(SAME_SOURCE)),
    { policy: 'All', replacesPvcs: true },
    {},
    'foreign',
  ],
])('%s', (_, existing, changes, context, expected) => {
  const captured = make(existing.kind, 'new', { uid: 'uid-1', ...flux('shop') });
  const adoption: Adoption = { policy: 'Identical', namespaces: ['shop'], replacesPvcs: false, ...changes };
  expect(
    decide(captured, existing, { namespace: 'dr', name: 'shop', uid: '1', adoption }, context).kind,
  ).toBe(expected);
});
