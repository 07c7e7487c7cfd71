import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { instant, seconds } from '../../../domain/base/time.ts';
import { contractReplicator, type Transport } from './replicator.ts';

test.for([
  ['None', 'Unused', 'prepare'],
  ['None', 'InDoubt', 'status'],
  ['Primary', 'Unused', 'status'],
  ['Primary', 'InDoubt', 'status'],
  ['Primary', 'Fenced', 'prepare'],
] as const)('the role %s in a region that is %s is followed by %s', async ([role, overwritable, verb]) => {
  const sent: string[] = [];
  const transport: Transport = {
    interval: seconds(5),
    send: async (call) => {
      sent.push(call.verb);
      return { kind: 'answered', body: JSON.stringify({ state: 'Done', role }), askedAt: instant(0) };
    },
  };
  const subject = { scenario: { namespace: 'dr', name: 'shop' }, spec: scenarioSpec, name: 'db', epoch: 0 };
  const replicator = contractReplicator(transport, subject, { now: () => instant(0) });
  for (let call = 0; call < 2; call += 1)
    await replicator.replicate(overwritable, new AbortController().signal);
  expect(sent).toEqual(['status', verb]);
});

test.for([
  ['Primary', true],
  ['Replica', false],
  ['None', false],
] as const)(
  'if a manually activated region has the role %s, the fenced primary is replaced: %s',
  async ([role, expected]) => {
    const sent = new Set<string>();
    const transport: Transport = {
      interval: seconds(5),
      send: async ({ verb, to }) => {
        sent.add(verb);
        const response = { state: 'Done', role: to === scenarioSpec.source.region ? role : 'Primary' };
        return { kind: 'answered', body: JSON.stringify(response), askedAt: instant(0) };
      },
    };
    const scenario = { namespace: 'dr', name: 'shop' };
    const subject = { scenario, spec: scenarioSpec, name: 'db', epoch: 2, isActivatedManually: true };
    const replicator = contractReplicator(transport, subject, { now: () => instant(0) });
    for (let call = 0; call < 4; call += 1)
      await replicator.replicate('Fenced', new AbortController().signal);
    expect(sent.has('prepare')).toBe(expected);
  },
);
