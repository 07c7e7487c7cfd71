import { expect, test } from 'vitest';
import { depsOf, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { at } from '../../../api/fields.ts';
import { pendingStep } from '../../../domain/execution/step-kinds.ts';
import { controlMembers, memberOf } from './members.ts';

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
