import { expect, test } from 'vitest';
import { aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { instant, tick } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { dnsCondition } from '../../../domain/graph/dns/state.ts';
import type { DnsRecordCheck } from '../../../domain/graph/dns/switch-readiness.ts';
import { decide } from '../decide.ts';
import { currentDnsState } from './dns-state.ts';

const record = (hostname: string) => ({
  hostname,
  source: { addresses: ['192.0.2.1'] },
  recovery: { addresses: ['198.51.100.1'] },
});
const name = (hostname: string, state: DnsRecordCheck['state']): DnsRecordCheck => ({
  hostname,
  state,
  message: `${hostname} is ${state}`,
});

function conditionOf(
  checkedRecords: readonly DnsRecordCheck[] | undefined,
  before?: string,
  isAnnounced = true,
  published: Record<string, string> = { 'a.test': '192.0.2.1', 'b.test': '192.0.2.1' },
  region = 'eu-west',
) {
  const conditions =
    before === undefined
      ? []
      : [
          {
            type: 'DNSReady',
            status: 'True' as const,
            reason: before,
            message: '',
            lastTransitionTime: '2026-03-01T12:00:00Z',
          },
        ];
  const inputs = aScenarioInputs({
    spec: { dns: { records: [record('a.test'), record('b.test')] } },
    status: { conditions },
    names: new Map(
      Object.entries(published).map(([hostname, value]) => [
        hostname,
        { hostname, service: hostname, region, targets: [{ type: 'A' as const, value }] },
      ]),
    ),
  });
  const decision = decide(inputs, NO_PAST_CAPTURES, { tick: tick(0), instant: instant(0) });
  const { parsed } = inputs;
  if (parsed.kind !== 'valid') throw new Error('the spec of the test is valid');
  const announcements = isAnnounced ? [{ hostname: 'a.test' }, { hostname: 'b.test' }] : undefined;
  const state = currentDnsState(
    inputs,
    { ...decision, activeRegion: region, divertedRecords: [] },
    parsed.spec,
    {
      announcements,
      checkedRecords,
    },
  );
  return state && dnsCondition(state);
}

test.each([
  ['all are served', ['ready', 'ready'], 'True', 'RecordsServed', 'a.test is ready; b.test is ready'],
  ['one is not', ['unclear', 'not-served'], 'False', 'RecordsNotServed', 'b.test is not-served'],
  ['one could not be switched', ['stuck', 'ready'], 'False', 'DNSTypesMixed', 'a.test is stuck'],
  ['one cannot be queried', ['ready', 'unclear'], 'Unknown', 'RecordsUnclear', 'b.test is unclear'],
] as const)('DNSReady reflects the worst record: %s', (_what, [a, b], status, reason, message) => {
  const condition = conditionOf([name('a.test', a), name('b.test', b)]);

  expect(condition).toMatchObject({ status, reason, message });
});

test('the result of a DNS check survives a restart until the next check', () => {
  expect(conditionOf(undefined, 'RecordsServed')).toBeUndefined();
  expect(conditionOf(undefined, 'RecordsServed', false)).toBeUndefined();
  expect(conditionOf(undefined, 'RecordsPublished')).toMatchObject({ status: 'Unknown' });
});

test.each(['NoRecords', 'RecordsServed'])('records without a Service do not stay %s', (before) => {
  expect(conditionOf(undefined, before, false, {})).toMatchObject({
    status: 'Unknown',
    message: expect.stringMatching(/^a.test, b.test: not published/),
  });
});

test.each([false, true])(
  'a record that is served with its address from before an edit is not ready (a capture has just ended: %s)',
  (isAnnounced) => {
    const published = { 'a.test': '192.0.2.1', 'b.test': '192.0.2.9' };
    const after = (state: DnsRecordCheck['state']) =>
      conditionOf([name('a.test', state), name('b.test', 'ready')], 'RecordsServed', isAnnounced, published);

    expect(after('ready')).toMatchObject({ status: 'Unknown', message: expect.stringMatching(/^b.test: /) });
    expect(after('not-served')).toMatchObject({ status: 'False', reason: 'RecordsNotServed' });
  },
);

test.each([
  ['198.51.100.1', 'True'],
  ['198.51.100.9', 'Unknown'],
])('after a failover, a record that is served with %s is ready: %s', (address, status) => {
  const served = [name('a.test', 'ready'), name('b.test', 'ready')];
  const published = { 'a.test': '198.51.100.1', 'b.test': address };

  expect(conditionOf(served, 'RecordsServed', false, published, 'eu-north')).toMatchObject({ status });
});

test('a publication failure is reported until the record is published, whatever the servers return', () => {
  const seen = [name('a.test', 'ready')];
  expect(conditionOf(seen, 'PublishingFailed', false)).toBeUndefined();
  expect(conditionOf(seen, 'PublishingFailed')).toMatchObject({ reason: 'RecordsServed' });
});
