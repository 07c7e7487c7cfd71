import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Choices, plannedData } from './choose.ts';

const CLAIM = 'PersistentVolumeClaim/shop/data';
const spec = drScenarioSpec.parse({
  source: { region: 'west' },
  recovery: { region: 'north' },
  objectives: { rpo: '1h', rto: '1h' },
  resources: { namespaces: ['shop'] },
});

const podOf = (image: string) =>
  anObject('Pod', 'shop/app', {
    spec: {
      containers: [{ name: 'app', image, volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  });

test.each([
  ['files in use', {}, {}, 'None'],
  ['a snapshot', {}, { snapshot: { driver: 'csi', snapshotClass: 'csi' } }, undefined],
  ['an unused PVC', { users: [] }, {}, undefined],
  ['files under a hook', { isQuiesced: true }, {}, undefined],
  ['a database', { users: [podOf('postgres:18')] }, {}, undefined],
])('the preview of the mover for %s', (_, pvc, method, consistency) => {
  const surveyed = {
    users: [podOf('nginx')],
    isQuiesced: false,
    facts: { claim: CLAIM },
    recoveryProperties: {},
    ...pvc,
  };
  const choices: unknown = new Map([[CLAIM, { surveyed, choice: { kind: 'mover', reason: '', ...method } }]]);

  expect(plannedData(choices as Choices, spec).volumes.map((volume) => volume.consistency)).toEqual([
    consistency,
  ]);
});

test('two PVCs on one export are recorded as sharing files', () => {
  const claims = [CLAIM, `${CLAIM}-too`];
  const volume = anObject('PersistentVolume', 'files', { spec: { nfs: { server: 'files', path: '/a' } } });
  const surveyed = { users: [], facts: {}, recoveryProperties: {}, volume };
  const choices: unknown = new Map(claims.map((claim) => [claim, { surveyed, choice: { kind: 'mover' } }]));

  expect(plannedData(choices as Choices, spec).sharingFiles).toEqual([claims]);
});
