/** Computes the restore order of the collected objects, or reports why there is none. Pure. */

import type { KubeObject } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { buildGraph } from '../../domain/graph/ordering/order.ts';
import { selectsNothing } from '../../domain/graph/selection/warnings.ts';
import type { CaptureResult } from '../engine.ts';
import type { Collection } from './collect.ts';
import { objectsOf } from './dependencies.ts';

export type Unorderable = Extract<CaptureResult, { kind: 'nothing-selected' | 'unorderable' }>;
type Order = Extract<ReturnType<typeof buildGraph>, { kind: 'graph' }> | Unorderable;

/** @param live see {@link buildGraph} */
export function restoreOrderOf(
  { included, listed, missingNamespaces, leftOut, support }: Collection,
  spec: DRScenarioSpec,
  live: readonly KubeObject[] = objectsOf(listed),
): Order {
  const objects = objectsOf(included);
  if (selectsNothing(objects, leftOut)) return { kind: 'nothing-selected', missingNamespaces };
  const { infer, edges } = spec.dependencies;
  const order = buildGraph(objects, edges, infer, leftOut, support.rules, live);
  return order.kind === 'graph' ? order : { kind: 'unorderable', problem: order };
}
