import { expect, test } from 'vitest';
import { depsOf, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { aScenario } from '../../../../test/support/overview/fixtures.ts';
import { at } from '../../../api/fields.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { orderScenarios } from '../../../domain/records/scenario/order.ts';
import { controlMembers, memberOf, observeMember } from './members.ts';

test.each([
  ['Running', 3],
  ['Failed', undefined],
])(
  'a retry of a group gives a member that is %s the counter %s, also if the pass is repeated',
  async (phase, expected) => {
    const { signal } = new AbortController();
    const objective = memoryCluster('objective', {});
    const step = { ...pendingStep('Scenario', 'team/shop'), startedAt: '2026-01-01T00:00:00Z' };
    const { execution } = worldOf([]);
    const pass = {
      execution: { ...execution, object: { ...execution.object, metadata: { name: 'all', uid: 'uid-1' } } },
      group: { region: 'eu-west' },
      steps: [step],
      order: new Map(),
      deps: depsOf({ objective: objective.cluster }),
    };
    objective.put({ ...memberOf(step, pass).object, status: { phase, retries: 2 } });

    await controlMembers('retry', pass, signal);
    await controlMembers('retry', pass, signal);

    expect([...objective.objects.values()].map((one) => at(one, 'spec', 'control', 'retry'))).toEqual([
      expected,
    ]);
  },
);

test.for([
  ['after a failover whose verify failed', 'Succeeded', false, 'done'],
  ['not after a failed unit', 'Failed', false, 'failed'],
  ['not after a planned move whose verify failed', 'Succeeded', true, 'failed'],
] as const)('dependents start %s', async ([, phase, planned, kind]) => {
  const objective = memoryCluster('objective', {});
  const step = pendingStep('Scenario', 'team/shop');
  const { execution, plan } = worldOf([]);
  const pass = {
    execution: { ...execution, object: { ...execution.object, metadata: { name: 'all', uid: 'uid-1' } } },
    group: { region: 'eu-west' },
    steps: [step],
    order: new Map(),
    deps: depsOf({ objective: objective.cluster }),
  };
  const [from, to] = ['eu-west', 'eu-north'].map((region) => ({ region, namespaces: ['shop'] }));
  const steps = [
    { ...pendingStep('Restore', 'db'), phase, finishedAt: '2026-01-01T00:00:00Z' },
    { ...pendingStep('Verify'), phase: 'Failed', reason: 'TimedOut' },
  ];
  const move = { from, to, epoch: 2, ...(planned && { planned }) };
  objective.put({
    ...memberOf(step, pass).object,
    status: { phase: 'Failed', plan: { ...plan, move }, steps },
  });

  expect(await observeMember(step, pass, new AbortController().signal)).toMatchObject({ kind });
});

test("a member may start its own PVCs empty, and does not name another team's", () => {
  const scenarios = ['shop', 'blog'].map((name) => {
    const scenario = aScenario({}, [], name);
    const spec = { ...scenario.spec, resources: { ...scenario.spec.resources, namespaces: [name] } };
    return { ...scenario, namespace: `team-${name}`, spec };
  });
  const order = new Map(orderScenarios(scenarios).map((one) => [one.key, one]));
  const steps = [...order.keys()].toSorted().map((key) => pendingStep('Scenario', key));
  const { execution } = worldOf([]);
  const acceptEmpty = ['shop/cache', 'blog/drafts', 'blog/web/scratch', 'unselected/assets'];
  const pass = {
    execution: { ...execution, spec: { ...execution.spec, acceptEmpty } },
    group: { region: 'west', allNamespaces: true },
    steps,
    order,
    deps: depsOf({}),
  };

  expect(steps.map((step) => memberOf(step, pass).spec.acceptEmpty)).toEqual([
    ['blog/drafts', 'blog/web/scratch', 'unselected/assets'],
    ['shop/cache', 'unselected/assets'],
  ]);
});
