/** Builders for objects with a status, and a verdict formatter, for readiness tests. */
import type { KubeObject } from '../../../src/api/object.ts';
import type { Readiness, ReadinessContext } from '../../../src/domain/graph/types.ts';
import { anObject } from '../objects.ts';

/** A test case: its label, the object and the expected verdict as text. */
export type ReadinessRow = readonly [string, KubeObject, string];

/** Has two StorageClasses and two Services, one with ready endpoints. It has no user rules or source signals. */
export const context: ReadinessContext = {
  bindingMode: (storageClass) =>
    ({ fast: 'Immediate' as const, lazy: 'WaitForFirstConsumer' as const })[storageClass],
  hasReadyEndpoint: (_, service) => ({ up: true, down: false })[service],
  shown: () => [],
  rules: [],
};

/** One condition of a status. */
export const condition = (type: string, status: string, more: object = {}) => ({ type, status, ...more });

/** An object at generation 2 that its controller has observed, unless the status overrides that. */
export const live = (kind: string, spec: object, status: object, apiVersion?: string) =>
  anObject(kind, 'shop/x', {
    ...(apiVersion === undefined ? {} : { apiVersion }),
    metadata: { generation: 2 },
    spec,
    status: { observedGeneration: 2, ...status },
  });

/** An object without any generation. */
export const plain = (kind: string, spec: object, status: object) =>
  anObject(kind, 'shop/x', { spec, status });

/** A partial status with three replicas, all updated and available. */
export const all3 = { replicas: 3, updatedReplicas: 3, availableReplicas: 3, readyReplicas: 3 };

/** The verdict for an object that its controller has not observed yet. */
export const NOT_OBSERVED = 'progressing: its controller has not seen it yet';

/** A custom resource built like `live`. */
export const custom = (status: object) => live('Cluster', {}, status, 'db.example/v1');

/** Formats a verdict for comparison with the test tables. */
export const formatVerdict = (readiness: Readiness): string =>
  readiness.kind === 'ready' ? 'ready' : `${readiness.kind}: ${readiness.message}`;
