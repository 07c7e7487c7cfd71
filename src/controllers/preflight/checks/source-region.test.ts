import { expect, test } from 'vitest';
import { shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { checkSourceRegion } from './source-region.ts';

const scenario = { namespace: 'dr', name: 'shop', uid: '1' };
const request = {
  scenario,
  spec: shopSpec,
  store: {},
  generation: 1,
  point: 'p1',
  fingerprint: undefined,
  provider: 'eu-west-1',
  recoveryProvider: 'eu-north-1',
  outage: undefined,
};

function check(object: KubeObject, existing?: KubeObject, isReversed = false) {
  const key = objectKey(object);
  const objects = [{ key, apiVersion: object.apiVersion, digest: 'd', resourceVersion: '1', bytes: 1 }];
  const point = {
    manifest: manifestOf({ name: 'p1', units: [key], objects }),
    digest: 'd',
    object: () => object,
  };
  const cluster = partialCluster('eu-north', {
    typeFor: async ({ kind }) => ({
      group: '',
      version: 'v1',
      resource: '',
      kind,
      namespaced: false,
      verbs: [],
    }),
    get: async () => existing,
    raw: async () => {
      throw new KubeError('Forbidden', 'not allowed', { cluster: 'eu-north' });
    },
  });
  return checkSourceRegion(
    { point, opened: { stored: point }, request: { ...request, isReversed }, region: { cluster } },
    new AbortController().signal,
  );
}

const storageClass = anObject('StorageClass', 'gp3', {
  parameters: { kmsKeyId: 'arn:aws:kms:eu-west-1:111122223333:key/1' },
});
const labels = { [SCENARIO_LABEL]: scenarioLabel(scenario) };

test.each([
  ['has no class of that name', undefined, 1],
  ['has a class that this scenario restored', anObject('StorageClass', 'gp3', { metadata: { labels } }), 1],
  ['has its own class of that name', anObject('StorageClass', 'gp3'), 0],
])("a class with the source's key, when the recovery cluster %s", async (_, existing, count) => {
  expect((await check(storageClass, existing)).findings).toHaveLength(count);
});

test('nothing is reported while replication is reversed', async () => {
  expect(await check(storageClass, undefined, true)).toEqual({ findings: [], notes: [] });
});

test('an identity is noted even if the issuer may not be read', async () => {
  const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::111122223333:role/web' };

  const { notes } = await check(anObject('ServiceAccount', 'shop/web', { metadata: { annotations } }));

  expect(notes).toMatchObject([{ object: 'ServiceAccount/shop/web' }]);
});
