/** Parses custom resources at the boundary, so that a malformed object is reported instead of causing a crash later. */
import { withoutNulls } from '../fields.ts';
import type { KubeObject } from '../object.ts';
import type { KindDefinition } from './kind-definition.ts';

export type Parsed<Spec, Status> = {
  readonly object: KubeObject;
  readonly generation: number;
  /** Empty when absent, or when it was written by something that is not Antipode. */
  readonly status: Status;
} & (
  | { readonly kind: 'valid'; readonly spec: Spec }
  | { readonly kind: 'invalid'; readonly message: string }
);

type Schemas<Spec, Status> = Pick<KindDefinition<Spec, Status>, 'spec' | 'status'>;

/** Informers return the same object until it changes, and every reconcile reads many of them. */
const results = new WeakMap<
  KubeObject,
  Schemas<unknown, unknown> & { readonly parsed: Parsed<unknown, unknown> }
>();

/** Reads spec and status of a custom resource through their schemas; defaults are filled in. */
export function parseResource<Spec, Status>(
  object: KubeObject,
  schemas: Schemas<Spec, Status>,
): Parsed<Spec, Status>;
// A result is reused only for the same schemas, so it has their types.
export function parseResource(
  object: KubeObject,
  schemas: Schemas<unknown, unknown>,
): Parsed<unknown, unknown> {
  const known = results.get(object);
  if (known?.spec === schemas.spec && known.status === schemas.status) return known.parsed;
  const parsed = parse(object, schemas);
  results.set(object, { ...schemas, parsed });
  return parsed;
}

function parse<Spec, Status>(object: KubeObject, schemas: Schemas<Spec, Status>): Parsed<Spec, Status> {
  const generation = object.metadata.generation ?? 0;
  const written = schemas.status.safeParse(object['status'] ?? {});
  const status = written.success ? written.data : schemas.status.parse({});
  const spec = schemas.spec.safeParse(withoutNulls(object['spec']));
  if (spec.success) return { kind: 'valid', object, generation, spec: spec.data, status };
  const problems = spec.error.issues.map(({ path, message }) => `spec.${path.join('.')}: ${message}`);
  return { kind: 'invalid', object, generation, status, message: problems.join('; ') };
}
