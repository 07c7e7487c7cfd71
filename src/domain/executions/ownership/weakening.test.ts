import { expect, test } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { weakeningOf } from './weakening.ts';

const specWith = (period: string | undefined) =>
  drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    replication: { store: { s3: { bucket: 'points', objectLock: period && { period } } } },
  });

test.each([
  ['1h', 'less Object Lock'],
  ['72h', undefined],
  [undefined, undefined],
])('the period %s in place of the default lock is: %s', (period, expected) => {
  expect(weakeningOf(specWith(period), specWith(undefined))).toBe(expected);
});
