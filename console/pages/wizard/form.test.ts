import { expect, it } from 'vitest';
import { drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import {
  eligible,
  emptyForm,
  type Form,
  formOf,
  formSpecOf,
  manifestOf,
  type Problems,
  patchOf,
  problemsOf,
  specOf,
  startingNamespace,
} from './form.ts';

it.each([
  ['default', ['team', 'dr'], 'dr'],
  ['default', ['ops-*', 'team'], 'team'],
  ['ops-1', ['ops-*', 'dr'], 'ops-1'],
  ['default', [], 'default'],
])('a session in %s, where the regions admit %j, starts in %s', (own, scenariosIn, expected) => {
  expect(startingNamespace(own, [{ name: 'west', status: { scenariosIn } }])).toBe(expected);
});

const filled: Form = {
  ...emptyForm('dr'),
  name: 'shop',
  source: 'west',
  recovery: 'north',
  namespaces: ['shop'],
};

it.each<[what: string, Partial<Form>, Problems]>([
  ['all is filled in', {}, {}],
  [
    'nothing is chosen',
    { source: '', recovery: '', namespaces: [] },
    { source: '', recovery: '', namespaces: '' },
  ],
  ['it would come back where it is lost', { recovery: 'west' }, { recovery: 'choose another region' }],
  ['an objective is no number', { rpo: { number: 'five', unit: 'minutes' } }, { rpo: 'above zero' }],
  ['the name is taken', { name: 'crm' }, { name: 'Scenario crm already exists in namespace dr.' }],
  ['the name has capitals', { name: 'Shop' }, { name: 'Lower-case' }],
  ['the name is long', { name: 'a'.repeat(53) }, { name: 'this name has 53' }],
  [
    'too much is left out by name',
    { exclude: Array.from({ length: 257 }, String) },
    { exclude: 'excludeKinds' },
  ],
])('when %s', (_, changes, expected) => {
  const found = problemsOf({ ...filled, ...changes }, [{ namespace: 'dr', name: 'crm' }]);

  expect(Object.keys(found).toSorted()).toEqual(Object.keys(expected).toSorted());
  for (const [field, words] of Object.entries(expected))
    expect(found).toHaveProperty(field, expect.stringContaining(words));
});

it('a scenario that is opened and saved unchanged keeps its spec', () => {
  const spec = drScenarioSpec.parse({
    source: { region: 'west' },
    recovery: { region: 'north' },
    objectives: { rpo: '90s', rto: '2h' },
    resources: { namespaces: ['shop'], exclude: ['Secret/shop/old'] },
  });

  expect(spec).toMatchObject(formSpecOf(formOf({ namespace: 'dr', name: 'shop', spec, status: {} })));
});

it('a manifest has only the required fields and those that differ from the defaults', () => {
  const formSpec = formSpecOf(filled);
  const more = { replication: { keep: 9, retention: { daily: 7 } }, failover: { mode: 'Automatic' } };
  const spec = specOf(formSpec, drScenarioSpec.parse({ ...formSpec, ...more }));

  expect(manifestOf(filled, spec)).toMatchObject({
    metadata: { name: 'shop', namespace: 'dr' },
    spec: { ...formSpec, ...more },
  });
  expect(JSON.stringify(manifestOf(filled, spec))).not.toContain('dns');
});

it('the patch has only the changed fields, and removes cleared exclusions', () => {
  const before = formSpecOf({ ...filled, exclude: ['Secret/shop/old'] });

  expect(patchOf(before, before)).toEqual({ suspend: false });
  expect(patchOf(before, formSpecOf(filled))).toEqual({
    resources: { exclude: null, namespaces: ['shop'] },
    suspend: false,
  });
});

it('the region where Antipode runs is not offered', () => {
  const region = (name: string, objective?: true) => ({ name, status: objective ? { objective } : {} });

  expect(eligible([region('west'), region('here', true), region('north')]).map(({ name }) => name)).toEqual([
    'north',
    'west',
  ]);
});
