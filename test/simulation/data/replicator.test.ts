import { expect, test } from 'vitest';
import type { ReplicatorRequest } from '../../../src/api/replicator-contract.ts';
import { replicators } from '../../../src/api/v1alpha1/dr-scenario-replicators.ts';
import { parseResponse } from '../../../src/domain/data/replicators/validate.ts';
import { ModelReplicator, webhookReplication } from './replicator.ts';

const COMMON = {
  version: 1,
  id: 'a',
  epoch: 1,
  scenario: 'dr/shop',
  subject: 'database',
  planned: false,
  deadline: '',
};

const send = (replicator: ModelReplicator, verb: ReplicatorRequest['verb'], from = 'west', to = 'east') =>
  parseResponse(replicator.handle(JSON.stringify({ ...COMMON, verb, from, to })).body, verb);

test.for([
  ['switchover', ['prepare', 'verify', 'demote', 'promote']],
  ['failover', ['prepare', 'promote']],
] as const)(
  'the operator accepts its responses during a %s, and may then overwrite the old primary',
  ([, verbs]) => {
    const replicator = new ModelReplicator();
    expect(send(replicator, 'status')).toMatchObject({ role: 'None' });

    for (const verb of verbs) expect(send(replicator, verb)).toMatchObject({ state: 'Done' });

    expect(send(replicator, 'prepare', 'east', 'west')).toMatchObject({ role: 'Replica' });
    expect(replicator.violations).toEqual([]);
  },
);

test('overwriting a manually promoted primary is a violation', () => {
  const replicator = new ModelReplicator();
  send(replicator, 'prepare');
  replicator.promoteManually('east');
  expect(send(replicator, 'status')).toMatchObject({ role: 'Primary' });

  send(replicator, 'prepare');

  expect(replicator.violations).toEqual([expect.stringContaining('east')]);
});

test('a request outside the contract is rejected', () => {
  expect(new ModelReplicator().handle('{}').status).toBe(400);
});

test('its part of a scenario is valid', () => {
  expect(replicators.parse(webhookReplication('https://database.test/').replicators)).toHaveLength(1);
});
