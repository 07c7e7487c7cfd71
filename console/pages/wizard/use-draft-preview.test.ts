import { expect, it } from 'vitest';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { progressOf } from './use-draft-preview.ts';

const graph = (observedGeneration: number) => ({
  observedGeneration,
  objects: 1,
  units: 1,
  edges: 0,
  leftOut: 0,
  longestPath: [],
});
const refused = (type: string, observedGeneration: number) => ({
  type,
  status: 'False' as const,
  observedGeneration,
  reason: 'NothingSelected',
  message: 'nothing is there',
  lastTransitionTime: '2026-01-01T00:00:00Z',
});

it.each<[what: string, DRScenarioStatus | undefined, string]>([
  ['nobody has seen the draft yet', undefined, 'waiting'],
  ['the graph is of what was asked before', { graph: graph(1) }, 'waiting'],
  ['the graph is of this', { graph: graph(2) }, 'seen'],
  ['the previous generation was refused', { conditions: [refused('Accepted', 1)] }, 'waiting'],
  ['this generation is refused', { graph: graph(1), conditions: [refused('Accepted', 2)] }, 'failed'],
  ['the source cannot be read', { graph: graph(1), conditions: [refused('Replicated', 2)] }, 'failed'],
  ['other conditions are False', { graph: graph(2), conditions: [refused('Protected', 2)] }, 'seen'],
])('when %s', (_, status, kind) => {
  expect(progressOf(status, 2).kind).toBe(kind);
});
