import { expect, it } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { nodeCapacities } from '../../executions/feasibility/capacity.ts';
import { demandsOf } from '../../executions/feasibility/capacity-demand.ts';
import { regionShortages } from './capacity.ts';

const node = anObject('Node', 'a', {
  status: { allocatable: { cpu: '10', pods: '110' }, conditions: [{ type: 'Ready', status: 'True' }] },
});

it.each([
  [['6', '6', '6'], undefined, [0, 1, 1]],
  [['6', '6', '4'], undefined, [0, 1, 0]],
  [['6', '6', '6'], 12, [0, 0, 1]],
])('applications of %j CPUs on 10, growing to %s, have %j findings', (requests, cpu, expected) => {
  const demands = requests.map((request, index) =>
    demandsOf([
      aWorkload('Deployment', `app-${index}/web`, {
        containers: [{ name: 'main', resources: { requests: { cpu: request } } }],
      }),
    ]),
  );
  const autoscaling = cpu === undefined ? undefined : { limits: { cpu }, nodeStartTime: '1m' };

  const findings = regionShortages(demands, {
    region: 'north',
    nodes: nodeCapacities([node], [], demands.flat()),
    autoscaling,
  });

  expect(findings.map(({ length }) => length)).toEqual(expected);
});
