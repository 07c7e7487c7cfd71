import { describe, expect, test } from 'vitest';
import { clockOf, depsOf, scenarioSpec, worldOf } from '../../../../test/support/dr-execution/world.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DnsRecordSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { millis } from '../../../domain/base/time.ts';
import type { Resolution, ServerReply, ServerView } from '../../../domain/graph/dns/classify-answers.ts';
import type { TxtOwnership } from '../../../domain/graph/dns/switch-readiness.ts';
import type { PublishRecordResult } from '../../../recovery/dns/external-dns.ts';
import type { StepState } from '../cache.ts';
import { switchDnsRecord } from './dns.ts';

const hostname = 'shop.example.com';
const step: StepStatus = { id: `dns/${hostname}`, kind: 'DNS', phase: 'Running' };
const announced = {
  kind: 'announced' as const,
  desired: { hostname, ttl: 30, targets: [{ type: 'A' as const, value: '198.51.100.1' }] },
  resource: 'service/dr/antipode-shop',
  isChanged: false,
};
const answer = (address: string): ServerReply => ({
  kind: 'answers',
  records: { A: [address], AAAA: [], CNAME: [] },
  ttl: 30,
});
const right = answer('198.51.100.1');
const old = answer('192.0.2.1');
const unreachable: ServerReply = { kind: 'silent', message: 'does not answer' };

function runStep(
  world: {
    readonly says?: PublishRecordResult;
    readonly replies?: readonly ServerReply[];
    readonly claims?: readonly TxtOwnership[];
    /** Overrides for the scenario's record. Default: a record with IP addresses. */
    readonly record?: Partial<DnsRecordSpec>;
    /** The addresses of hostnames. All other hostnames fail to resolve. */
    readonly hosts?: Readonly<Record<string, readonly string[]>>;
    /** How long the servers take to answer, in milliseconds. Default: no time. */
    readonly takes?: number;
  },
  when: { readonly age?: number; readonly applied?: boolean; readonly name?: string } = {},
  state: StepState = {},
) {
  const views = (world.replies ?? []).map(
    (reply, index): ServerView => ({ server: `ns${index + 1}`, reply }),
  );
  const deps = depsOf({
    clock: clockOf(world.takes),
    announcer: { announce: async () => world.says ?? announced },
    authority: { ask: async () => views, claims: async () => world.claims ?? [] },
    resolveHost: async (host): Promise<Resolution> => {
      const addresses = world.hosts?.[host];
      return addresses === undefined
        ? { kind: 'unresolved', message: 'the DNS resolver does not answer' }
        : { kind: 'resolved', addresses };
    },
  });
  const records = scenarioSpec.dns.records.map((record) => ({ ...record, ...world.record }));
  const context = {
    scenario: { namespace: 'dr', name: 'shop' },
    spec: { ...scenarioSpec, dns: { ...scenarioSpec.dns, records } },
    plan: worldOf([]).plan,
    deps,
    state,
    age: millis(when.age ?? 0),
  };
  const running = when.applied === true ? { ...step, appliedAt: '2026-01-01T00:00:00Z' } : step;
  return switchDnsRecord(when.name ?? hostname, running, context, new AbortController().signal);
}

describe('switching a DNS record', () => {
  test('is done when every authoritative server gives exactly the new answer', async () => {
    expect(await runStep({ replies: [right, right] })).toMatchObject({ kind: 'done' });
  });

  test('publishes the record, then waits while the old answer is served', async () => {
    expect(await runStep({ replies: [old] })).toMatchObject({ kind: 'applied' });
    expect(await runStep({ replies: [old] }, { applied: true })).toMatchObject({
      kind: 'waiting',
      message: 'ns1 returns 192.0.2.1 instead of 198.51.100.1',
    });
  });

  test('reports the owner of a record that does not change', async () => {
    const claims = [{ record: `a-${hostname}`, owner: 'region-a', resource: 'ingress/shop/web' }];
    expect(await runStep({ replies: [old], claims }, { age: 11_000 })).toMatchObject({
      message: expect.stringContaining('belongs to external-dns owner "region-a"'),
    });
  });

  test('waits for an unreachable server, then ends with a warning when all others agree', async () => {
    expect(await runStep({ replies: [right, unreachable] })).toMatchObject({ kind: 'applied' });
    expect(await runStep({ replies: [right, unreachable] }, { age: 16_000 })).toMatchObject({
      kind: 'done',
      message: expect.stringContaining('could not be checked: ns2'),
    });
  });

  test('tries again while the recovery region has no address for it', async () => {
    expect(await runStep({ says: { kind: 'waiting', message: 'no address yet' } })).toEqual({
      kind: 'blocked',
      message: 'no address yet',
    });
  });

  test('fails when publishing is refused, or the record was removed from the spec', async () => {
    expect(await runStep({ says: { kind: 'refused', message: 'made by hand' } })).toMatchObject({
      kind: 'failed',
    });
    expect(await runStep({}, { name: 'gone.example.com' })).toMatchObject({ kind: 'failed' });
  });
});

describe('switching a DNS record to the hostname of a load balancer', () => {
  const balancer = 'shop-2.eu-north-1.elb.amazonaws.com';
  const oldBalancer = 'shop-1.eu-west-1.elb.amazonaws.com';
  const service = { service: { namespace: 'shop', name: 'web' } };
  const says = {
    ...announced,
    desired: { ...announced.desired, targets: [{ type: 'CNAME' as const, value: balancer }] },
  };
  const byServices = { says, record: { source: service, recovery: service } };
  const byNames = {
    says,
    record: { source: { addresses: [oldBalancer] }, recovery: { addresses: [balancer] } },
  };
  const published = answer('198.51.100.1');
  const claims = [{ record: `cname-${hostname}`, owner: 'dr', resource: announced.resource }];

  const hosts = { [balancer]: ['198.51.100.1', '198.51.100.2'], [oldBalancer]: ['192.0.2.1'] };
  const moved = {
    kind: 'done',
    message: `${hostname} resolves to 198.51.100.1 (addresses of ${balancer}) on ns1`,
  };

  test("succeeds when the zone serves the addresses of the Service's load balancer", async () => {
    expect(await runStep({ ...byServices, hosts, replies: [published] })).toEqual(moved);
  });

  test('succeeds when those addresses replace the ones served at the time of publishing', async () => {
    const state: StepState = {};
    const first = { ...byNames, hosts, says: { ...says, isChanged: true }, replies: [old] };

    expect(await runStep(first, {}, state)).toMatchObject({ kind: 'applied' });
    expect(await runStep({ ...byNames, hosts, replies: [published] }, { applied: true }, state)).toEqual(
      moved,
    );
  });

  test('ends with a warning when an operator that was restarted does not know what was served before', async () => {
    const world = { ...byNames, hosts, replies: [published] };
    expect(await runStep(world, { applied: true })).toMatchObject({ kind: 'waiting' });
    expect(await runStep(world, { applied: true, age: 16_000 })).toMatchObject({
      kind: 'done',
      message: expect.stringMatching(/^warning: .*other hosts may share them/),
    });
  });

  test('does not treat a response long after publishing as the previous answer', async () => {
    const state: StepState = {};
    const slow = { ...byNames, hosts, says: { ...says, isChanged: true }, replies: [published], takes: 6000 };

    await runStep(slow, {}, state);

    expect(state.servedBefore).toBeUndefined();
  });

  test('keeps waiting when a proxy serves the same addresses for the old and new hostname', async () => {
    const state: StepState = {};
    const proxy = {
      ...byNames,
      hosts: { ...hosts, [balancer]: ['203.0.113.9'] },
      replies: [answer('203.0.113.9')],
    };

    await runStep({ ...proxy, says: { ...says, isChanged: true } }, {}, state);

    expect(await runStep(proxy, { applied: true, age: 110_000 }, state)).toMatchObject({
      kind: 'waiting',
      message: expect.stringContaining('already did before the change was published'),
    });
  });

  test("waits while the old load balancer's addresses are served", async () => {
    const world = { ...byNames, hosts, claims, replies: [old] };
    expect(await runStep(world, { applied: true, age: 100_000 })).toMatchObject({
      kind: 'waiting',
      message: expect.stringContaining(`192.0.2.1 is from the previous target ${oldBalancer}`),
    });
  });

  test('ends with a warning after a delay when the addresses rotate', async () => {
    const world = { ...byServices, hosts: { [balancer]: ['198.51.100.1'] } };
    const mixed: ServerReply = {
      kind: 'answers',
      records: { A: ['198.51.100.1', '198.51.100.7'], AAAA: [], CNAME: [] },
      ttl: 30,
    };
    expect(await runStep({ ...world, replies: [mixed] })).toMatchObject({ kind: 'applied' });
    expect(await runStep({ ...world, replies: [mixed] }, { age: 16_000 })).toMatchObject({
      kind: 'done',
      message: expect.stringMatching(/^warning: ns1 .*198\.51\.100\.7 is not among/),
    });
  });

  test('never succeeds when a proxy responds, and reports that the target is unknown', async () => {
    const proxied = answer('203.0.113.9');
    const world = { ...byServices, hosts: { [balancer]: ['198.51.100.1'] }, claims, replies: [proxied] };
    expect(await runStep(world, { applied: true, age: 110_000 })).toMatchObject({
      kind: 'waiting',
      message: expect.stringMatching(/203\.0\.113\.9 instead of .*; .*a proxy.*cannot be determined/),
    });
  });

  test('waits and reports the error while the resolver is unreachable', async () => {
    expect(await runStep({ ...byServices, replies: [published] }, { applied: true })).toMatchObject({
      kind: 'waiting',
      message: expect.stringContaining('the DNS resolver does not answer'),
    });
  });

  test('accepts a matching CNAME without resolving it', async () => {
    const alias: ServerReply = {
      kind: 'answers',
      records: { A: [], AAAA: [], CNAME: [balancer] },
      ttl: undefined,
    };
    expect(await runStep({ ...byServices, replies: [alias] })).toMatchObject({ kind: 'done' });
  });
});
