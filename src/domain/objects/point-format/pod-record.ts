/** How a recovery point records the Pods that ran in the source. `domain/data/readiness-baseline/pods.ts` derives it. */

import { z } from 'zod';
import { numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { sumOf } from '../../base/quantity.ts';

/** The Pods of one object that need the same of a cluster. They differ only in their names, PVCs and nodes. */
export const podGroup = z.object({
  namespace: z.string(),
  /** The labels that all of them have. */
  labels: z.record(z.string(), z.string()),
  /** The annotations that all of them have. */
  annotations: z.record(z.string(), z.string()).optional(),
  /** The spec of one of them as it was admitted. It lacks the node, and the containers' commands and variables. */
  spec: z.record(z.string(), z.unknown()),
  /** How many existed. It is 0 if they are stopped or missing. */
  count: z.int(),
  /** How many normally serve: those that were ready, or have only just failed or vanished. */
  ready: z.int(),
  /** The owner's `spec.replicas` or `spec.instances` for which that many served. */
  replicas: z.int().optional(),
  /** Since when these Pods have not existed, although their owner is unchanged (RFC 3339). */
  missingSince: z.string().optional(),
  /** One entry for each Pod that mounted PVCs: their names, and its node if it had one. */
  mounts: z
    .array(
      z.object({
        claims: z.array(z.string()),
        node: z.string().optional(),
        zone: z.string().optional(),
        /** The whole Pod in its normal form, if an operator created it directly. Only a DR test starts it. */
        pod: z.custom<KubeObject>((value) => textAt(value, 'metadata', 'name') !== undefined).optional(),
      }),
    )
    .optional(),
  /** Never stored. It is set if a transform may change their number or size in a way that is unknown. */
  isOutdated: z.boolean().optional(),
});
export type PodGroup = z.infer<typeof podGroup>;

export const wantedPodsOf = (owner: KubeObject): number | undefined =>
  numberAt(owner, 'spec', 'replicas') ?? numberAt(owner, 'spec', 'instances');

export const readyIn = (groups: readonly PodGroup[] = []): number => sumOf(groups, ({ ready }) => ready);
