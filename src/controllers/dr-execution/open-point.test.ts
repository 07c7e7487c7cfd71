import { expect, it } from 'vitest';
import { openPoint as aPoint, depsOf, engineOf, worldOf } from '../../../test/support/dr-execution/world.ts';
import { servicesOf } from '../../../test/support/services.ts';
import { InvalidRulesError } from '../../domain/graph/user-rules/compile.ts';
import { StoreError } from '../../system/store/store.ts';
import { emptyCache } from './cache.ts';
import { openPoint, reasonOf } from './open-point.ts';

it('maps store errors and invalid rules to reasons', () => {
  expect(reasonOf(new StoreError('StoreUnavailable', 'no answer'))).toBe('StoreUnavailable');
  expect(reasonOf(new InvalidRulesError('rule "queue-first" cannot be read'))).toBe('Unplannable');
  expect(reasonOf(new Error('not foreseen'))).toBeUndefined();
});

it('transforms the point once, however many steps wait for the same read', async () => {
  const [world, cache, deps] = [worldOf([]), emptyCache(), depsOf()];
  const { signal } = new AbortController();

  const opened = await Promise.all(
    ['restore/a', 'restore/b', 'restore/c'].map((step) => openPoint({ world, cache, deps }, signal, step)),
  );

  const points = new Set(opened.map((one) => (one.kind === 'open' ? one.point : one.message)));
  expect([...points]).toEqual([cache.point.opened]);
});

it.for([
  ['Failover', 'open'],
  ['Switchover', 'refused'],
] as const)('with an unreadable departure point, the point of a %s is %s', async ([kind, outcome]) => {
  const { plan, execution, ...rest } = worldOf([]);
  const from = { region: 'eu-west', namespaces: ['shop'] };
  const to = { ...from, region: 'eu-north' };
  const move = { epoch: 3, closable: true as const, from, to, departure: { recoveryPoint: 'old' } };
  const world = {
    ...rest,
    plan: { ...plan, move },
    execution: { ...execution, spec: { ...execution.spec, kind } },
  };
  const error = new StoreError('StoreNotFound', 'the bucket does not exist');
  const open = async (name: string) => (name === 'old' ? Promise.reject(error) : aPoint());
  const deps = depsOf(servicesOf(() => ({ ...engineOf({}), open })));

  const result = await openPoint({ world, cache: emptyCache(), deps }, new AbortController().signal).then(
    (opened) => opened.kind,
    (thrown) => (thrown === error ? 'refused' : thrown),
  );

  expect(result).toBe(outcome);
});
