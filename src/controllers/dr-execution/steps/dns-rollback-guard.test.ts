import { expect, test } from 'vitest';
import { depsOf, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { buildRecordService, type PublishRecordResult } from '../../../recovery/dns/external-dns.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { emptyCache } from '../cache.ts';
import { act } from '../running/act.ts';

const hostname = 'shop.example.com';
const step: StepStatus = { id: `dns/${hostname}`, kind: 'DNS', phase: 'Running' };
const side = (region: string) => ({ region, namespaces: [] });
const move = { epoch: 3, from: side('eu-west'), to: side('eu-north'), planned: true as const };
const unreachable = () => Promise.reject(new KubeError('Unreachable', 'no answer', { cluster: 'objective' }));
const returning = (kind: 'waiting' | 'refused') => async (): Promise<PublishRecordResult> => ({
  kind,
  message: 'no',
});
const at = (region: string) => async () => ({
  items: [buildRecordService({ namespace: 'dr', name: 'shop' }, { hostname, ttl: 30, targets: [] }, region)],
  resourceVersion: '1',
});

test.each([
  ['is refused and was not switched', 'failed', returning('refused'), at('eu-west')],
  ['gets no answer and was not switched', 'blocked', unreachable, at('eu-west')],
  ['is refused, but was switched before a crash,', 'applied', returning('refused'), at('eu-north')],
  [
    'has no address any more, but was switched before a crash,',
    'applied',
    returning('waiting'),
    at('eu-north'),
  ],
  ['was switched by a write whose answer is lost', 'applied', unreachable, at('eu-north')],
  ['cannot be read', 'applied', unreachable, unreachable],
])('in a planned move, a DNS record that %s counts as %s', async (_, kind, announce, list) => {
  const world = worldOf([step]);
  const moving = { ...world, plan: { ...world.plan, move } };
  const deps = depsOf({ announcer: { announce }, objective: partialCluster('objective', { list }) });

  const result = await act(
    [step],
    { world: moving, cache: emptyCache(), deps },
    new AbortController().signal,
  );

  expect(result.get(step.id)?.kind).toBe(kind);
});
