import { expect, test } from 'vitest';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { oriented, reversedSpec } from './reverse-replication.ts';

const specOf = (
  here: string,
  there: string,
  transforms: readonly object[] = [{ name: 'place', namespaces: [{ from: here, to: there }] }],
) =>
  drScenarioSpec.parse({
    source: { region: here },
    recovery: { region: there },
    objectives: { rpo: '1m', rto: '5m' },
    resources: {
      namespaces: [here, 'data'],
      include: [`Secret/${here}/key-*`, 'ClusterRoleBinding/west'],
      exclude: [`Secret/${here}/west`, 'ClusterRole/west'],
    },
    dependencies: { edges: [{ before: 'StatefulSet/data/db', after: `Deployment/${here}/web` }] },
    replication: {
      transforms,
      hooks: [
        {
          name: 'flush',
          when: 'BeforeCapture',
          namespace: here,
          podSelector: { app: 'db' },
          command: ['sync'],
        },
      ],
      volumes: {
        mover: { allowLiveCopy: [], blocks: [`${here}/db`], spare: [`${here}/db`] },
        claims: [{ claim: `${here}/cache-*`, strategy: 'Exclude' }],
      },
    },
    verification: {
      checks: [
        { name: 'answers', http: { service: `${here}/web` } },
        { name: 'runs', job: { fromCronJob: `${here}/check` } },
      ],
    },
    dns: {
      records: [
        {
          hostname: 'shop.example.com',
          source: { addresses: [`${here}.example`] },
          recovery: { addresses: [`${there}.example`] },
        },
      ],
    },
  });

test('a reversed spec equals the spec that a user would write for the other direction', () => {
  expect(reversedSpec(specOf('west', 'north'), [])).toEqual(specOf('north', 'west'));
});

test('patches and many-to-one mappings are left to the merge', () => {
  const storageClasses = [
    { from: 'a', to: 'one' },
    { from: 'b', to: 'one' },
    { from: 'c', to: 'other' },
  ];
  const transforms = [
    { name: 'classes', storageClasses },
    { name: 'less', match: 'true', patch: [{ op: 'remove', path: '/spec/x' }] },
  ];
  expect(reversedSpec(specOf('west', 'north', transforms), []).replication.transforms).toEqual([
    { name: 'classes', storageClasses: [{ from: 'other', to: 'c' }] },
  ]);
});

test('a spec whose regions were swapped manually is not reversed again', () => {
  const reversed = { home: 'west', away: 'north', strangers: [] };
  expect(oriented(specOf('north', 'west'), { reversed })).toEqual(specOf('north', 'west'));
});
