import { expect, test } from 'vitest';
import { blocks } from './plan-kind.ts';

test.for([
  ['Restore', 'Running', false],
  ['Test', 'Running', false],
  ['Failover', 'Pending', false],
  ['Switchover', 'Running', true],
] as const)('a %s that is %s blocks a failover: %s', ([kind, phase, expected]) => {
  expect(blocks('Failover')({ spec: { kind }, status: { phase } })).toBe(expected);
});
