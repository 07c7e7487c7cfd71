import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { instant } from '../../base/time.ts';
import { nodesLostBefore, OUT_OF_SERVICE_TAINT } from './lost-nodes.ts';

const node = (name: string, status: string, since: string, taints: readonly object[] = []) =>
  anObject('Node', name, {
    spec: { taints },
    status: { conditions: [{ type: 'Ready', status, lastTransitionTime: `2026-03-01T${since}:00Z` }] },
  });

test('only a node that was already lost at the fence, and is not declared powered off, may still run Pods', () => {
  const nodes = [
    node('ready', 'True', '11:00'),
    node('reports-not-ready', 'False', '11:00'),
    node('lost', 'Unknown', '11:00'),
    node('lost-later', 'Unknown', '13:00'),
    node('powered-off', 'Unknown', '11:00', [{ key: OUT_OF_SERVICE_TAINT, effect: 'NoExecute' }]),
  ];

  expect(nodesLostBefore(nodes, instant(Date.parse('2026-03-01T12:00:00Z')))).toEqual(['lost']);
});
