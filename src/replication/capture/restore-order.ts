/** Computes the restore order of the collected objects, or reports why there is none. Pure. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { buildGraph } from '../../domain/graph/ordering/order.ts';
import { selectsNothing } from '../../domain/graph/selection/selects-nothing.ts';
import type { CaptureResult } from '../engine.ts';
import type { Collection } from './collect.ts';

export type Unorderable = Extract<CaptureResult, { kind: 'nothing-selected' | 'unorderable' }>;
type Order = Extract<ReturnType<typeof buildGraph>, { kind: 'graph' }> | Unorderable;

export function restoreOrderOf(
  { included, listed, missingNamespaces, leftOut, support }: Collection,
  spec: DRScenarioSpec,
): Order {
  const objects = [...included.values()].map(({ object }) => object);
  if (selectsNothing(objects, leftOut)) return { kind: 'nothing-selected', missingNamespaces };
  const { infer, edges } = spec.dependencies;
  const live = [...listed.values()].map(({ object }) => object);
  const order = buildGraph(objects, edges, infer, leftOut, support.rules, live);
  return order.kind === 'graph' ? order : { kind: 'unorderable', problem: order };
}
