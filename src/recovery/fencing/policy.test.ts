import { expect, it } from 'vitest';
import { Cel } from '../../../test/simulation/kubernetes/api/cel.ts';
import { anObject, controlledBy } from '../../../test/support/objects.ts';
import { arrayAt, fieldsAt, textAt } from '../../api/fields.ts';
import { FENCE_EXEMPT_LABEL } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { belongsTo } from '../../domain/executions/fencing/pod-membership.ts';
import { fenceBinding, fencePolicy, isIntact, placementIn, sparedIn, strayHold } from './policy.ts';

it.each([
  ['manager', true],
  ['web', false],
])('a fence that spares the manager lets a Pod of %s run: %s', (name, runs) => {
  const active = { region: 'eu-north', namespaces: ['mq-dr'] };
  const left = { region: 'eu-west', namespaces: ['mq'], spared: ['Deployment/mq/manager'] };
  const object = anObject('Pod', 'mq/pod', {
    metadata: controlledBy(anObject('ReplicaSet', `mq/${name}-5d8f7c9b4`)),
  });

  const policy = fencePolicy(
    { namespace: 'dr', name: 'mq' },
    { epoch: 3, state: 'Whole', startedAt: '', active, left },
    left,
  );

  const expression = textAt(arrayAt(policy, 'spec', 'validations').at(-1), 'expression') ?? '';
  const request = { namespace: 'mq', dryRun: false };
  expect(
    new Cel().evaluate(expression, {
      object,
      request,
      variables: { labels: {}, members: [], spared: left.spared },
    }),
  ).toBe(runs);
  expect(belongsTo(left)(object)).toBe(!runs);
  expect(sparedIn(policy)).toEqual(left.spared);
});

it.each([
  ['a held workload', 'held', {}, false, false],
  ['a later workload with the same name', 'later', {}, false, true],
  ['no workload', undefined, {}, false, true],
  ['a dry run', 'held', {}, true, true],
  ['a replica that the fence exempts', 'held', { [FENCE_EXEMPT_LABEL]: 'true' }, false, true],
])('whether the hold on leftovers admits a Pod of %s', (_, uid, labels, dryRun, isAdmitted) => {
  const [side, held] = [{ region: 'eu-west', namespaces: ['mq'] }, ['held']];
  const metadata = uid ? controlledBy(anObject('StatefulSet', 'mq/cache', { metadata: { uid } })) : {};
  const object = anObject('Pod', 'mq/pod', { metadata });

  const [policy] = strayHold({ namespace: 'dr', name: 'mq' }, side, held);

  const expression = textAt(arrayAt(policy, 'spec', 'validations')[0], 'expression') ?? '';
  const input = {
    object,
    request: { namespace: 'mq', dryRun },
    variables: { labels, held },
  };
  expect(new Cel().evaluate(expression, input)).toBe(isAdmitted);
});

it.each([
  [{}, true],
  [{ validationActions: ['Audit'] }, false],
  [{ policyName: 'other' }, false],
  [{ matchResources: { objectSelector: { matchLabels: { none: 'true' } } } }, false],
])('a binding with %j is intact: %s', (change, expected) => {
  const wanted = fenceBinding({ namespace: 'dr', name: 'mq' });

  expect(isIntact({ ...wanted, spec: { ...fieldsAt(wanted, 'spec'), ...change } }, wanted)).toBe(expected);
});

it('has no value of a transform that could be a password, but keeps the names that it maps', () => {
  const active = { region: 'eu-north', namespaces: ['mq-dr'] };
  const namespaces = [{ from: 'mq', to: 'mq-dr' }];
  const transforms = [
    { name: 'rename', namespaces, text: [{ from: 'hunter1', to: 'hunter2' }] },
    {
      name: 'patch',
      match: 'true',
      patch: [{ op: 'add' as const, path: '/stringData', value: '"hunter3"' }],
    },
    { name: 'match', match: "object.data.key == 'hunter4'", images: [{ from: 'a', to: 'b' }] },
  ];
  const placement = { epoch: 3, state: 'Whole', startedAt: '2026-01-01T00:00:00Z', active } as const;
  const scenario = { namespace: 'dr', name: 'mq' };

  const policy = fencePolicy(
    scenario,
    { ...placement, departure: { recoveryPoint: 'p', transforms } },
    active,
  );

  const read = placementIn(policy);
  expect(JSON.stringify(policy)).not.toContain('hunter');
  expect(read?.departure?.transforms).toMatchObject([{ namespaces }, { name: 'patch' }, { name: 'match' }]);
  expect(read && placementIn(fencePolicy(scenario, read, active))).toEqual(read);
});
