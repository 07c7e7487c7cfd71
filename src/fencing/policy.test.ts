import { expect, it } from 'vitest';
import { Cel } from '../../test/simulation/kubernetes/api/cel.ts';
import { anObject, controlledBy } from '../../test/support/objects.ts';
import { arrayAt, textAt } from '../api/fields.ts';
import { belongsTo, sparing } from '../domain/fencing/pod-membership.ts';
import { fencePolicy } from './policy.ts';

it.each([
  ['manager', true],
  ['web', false],
])('a fence that spares the manager lets a Pod of %s run: %s', (name, runs) => {
  const active = { region: 'eu-north', namespaces: ['mq-dr'] };
  const left = sparing(
    { region: 'eu-west', namespaces: ['mq'] },
    ['Deployment/mq-dr/manager'],
    active.namespaces,
  );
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
});
