import { expect, test } from 'vitest';
import { depsOf, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { type AnnounceResult, announcement } from '../../../dns/external-dns.ts';
import { KubeError } from '../../../kube/errors.ts';
import { act } from '../act.ts';
import { emptyCache } from '../deps.ts';

const hostname = 'shop.example.com';
const step: StepStatus = { id: `dns/${hostname}`, kind: 'DNS', phase: 'Running' };
const side = (region: string) => ({ region, namespaces: [] });
const move = { epoch: 3, from: side('eu-west'), to: side('eu-north'), planned: true as const };
const silence = () => Promise.reject(new KubeError('Unreachable', 'no answer', { cluster: 'objective' }));
const says = (kind: 'waiting' | 'refused') => async (): Promise<AnnounceResult> => ({ kind, message: 'no' });
const at = (region: string) => async () => ({
  items: [announcement({ namespace: 'dr', name: 'shop' }, { hostname, ttl: 30, targets: [] }, region)],
  resourceVersion: '1',
});

test.each([
  ['is refused and has not moved', 'failed', says('refused'), at('eu-west')],
  ['gets no answer and has not moved', 'blocked', silence, at('eu-west')],
  ['is refused, but was moved before a crash,', 'applied', says('refused'), at('eu-north')],
  ['has no address any more, but was moved before a crash,', 'applied', says('waiting'), at('eu-north')],
  ['was moved by a write whose answer is lost', 'applied', silence, at('eu-north')],
  ['cannot be looked at', 'applied', silence, silence],
])('in a planned move, a name that %s counts as %s', async (_, kind, announce, list) => {
  const world = worldOf([step]);
  const moving = { ...world, plan: { ...world.plan, move } };
  const deps = depsOf({ announcer: { announce }, objective: partialCluster('objective', { list }) });

  const seen = await act([step], moving, emptyCache(), deps, new AbortController().signal);

  expect(seen.get(step.id)?.kind).toBe(kind);
});
