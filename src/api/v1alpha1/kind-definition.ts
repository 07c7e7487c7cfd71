/** The parts of a CRD other than its schema. */
import type { z } from 'zod';

/** A CEL rule put beside a schema node as `x-kubernetes-validations`. */
export interface CelRule {
  readonly rule: string;
  readonly message: string;
  readonly fieldPath?: string;
}

interface PrinterColumn {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  readonly jsonPath: string;
  readonly description: string;
  /** Columns of priority 1 show only with `-o wide`. */
  readonly priority?: 0 | 1;
}

/** Everything about a kind that is not its schema; the generator turns this into a CustomResourceDefinition. */
export interface KindDefinition<Spec = unknown, Status = unknown> {
  readonly kind: string;
  readonly plural: string;
  readonly shortNames: readonly string[];
  readonly scope: 'Namespaced' | 'Cluster';
  readonly description: string;
  readonly spec: z.ZodType<Spec>;
  readonly status: z.ZodType<Status>;
  /** The API server adds defaults only within lists, so CEL rules must allow for absent fields. */
  readonly omitsDefaults?: true;
  /** CEL rules on the whole object, e.g. limits on metadata.name. */
  readonly rules: readonly CelRule[];
  readonly columns: readonly PrinterColumn[];
  /** Fields by which the API server filters lists. Default: none but name and namespace. */
  readonly selectableFields?: readonly { readonly jsonPath: string }[];
}

export const column = (
  name: string,
  jsonPath: string,
  description: string,
  type: PrinterColumn['type'] = 'string',
): PrinterColumn => ({ name, type, jsonPath, description });

export const AGE_COLUMN = column('Age', '.metadata.creationTimestamp', 'Age of this object.', 'date');

export const messageColumn = (description: string): PrinterColumn => ({
  ...column('Message', '.status.message', description),
  priority: 1,
});
