import { expect, it } from 'vitest';
import { drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { questionsOf, volumesSpecOf } from './pvc-questions.ts';

const live = (name: string): VolumeStatus => ({
  claim: `PersistentVolumeClaim/shop/${name}`,
  strategy: 'Mover',
  reason: '',
  consistency: 'None',
});

it('an edit asks only about new PVCs, and keeps the other settings of the volumes', () => {
  const claims = [{ claim: 'shop/*', strategy: 'Mover' }];
  const spec = drScenarioSpec.parse({
    source: { region: 'west' },
    recovery: { region: 'north' },
    objectives: { rpo: '1h', rto: '1h' },
    resources: { namespaces: ['shop'] },
    replication: { volumes: { claims, mover: { prefill: false, allowLiveCopy: ['shop/allowed'] } } },
  });
  const volumes = [{ ...live('hooked'), consistency: 'Application' as const }, live('old')];
  const previewed = ['hooked', 'allowed', 'old', 'uploads', 'cache', 'open'].map(live);
  const answers = {
    'shop/uploads': 'LiveCopy',
    'shop/cache': 'Exclude',
    'deselected/data': 'Exclude',
  } as const;

  const questions = questionsOf(previewed, answers, {
    namespace: 'dr',
    name: 'shop',
    spec,
    status: { volumes },
  });

  expect(questions.map(({ answer }) => answer)).toEqual(['Later', 'LiveCopy', 'Exclude', undefined]);
  expect(volumesSpecOf(questions, spec.replication.volumes)).toMatchObject({
    claims: [{ claim: 'shop/cache', strategy: 'Exclude' }, ...claims],
    mover: { prefill: false, allowLiveCopy: ['shop/allowed', 'shop/uploads'] },
  });
});
