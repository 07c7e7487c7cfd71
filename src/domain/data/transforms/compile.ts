/**
 * Validates and compiles the transforms of a scenario. The result is either all transforms or a list of problems. It
 * needs only the spec, so an invalid transform is rejected before any cluster is contacted.
 */
import { parseJson } from '../../../api/fields.ts';
import type { TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { parsePointer } from '../../base/json-pointer.ts';
import { parseExpression } from '../../graph/user-rules/cel.ts';
import type { Expression } from '../../graph/user-rules/expression.ts';
import type { TransformLimits } from './limits.ts';
import type { LabelMapping, Mapping } from './names.ts';
import type { Operation } from './patch.ts';
import { PLACEHOLDER } from './text.ts';

export interface CompiledTransform {
  readonly name: string;
  /** Undefined matches every object. */
  readonly match: Expression | undefined;
  readonly storageClasses: Mapping;
  readonly ingressClasses: Mapping;
  readonly images: Mapping;
  readonly nodeLabels: LabelMapping;
  /** Unlike the other mappings, it keeps a text that maps to itself, which protects it from shorter ones. */
  readonly text: Mapping;
  readonly patch: readonly { readonly operation: Operation; readonly text: string }[];
}

/** The combined namespace mapping of all transforms. Every transform refers to namespaces by their source names. */
export interface NamespaceMapping {
  readonly to: Mapping;
  /** By old name, the transform that renames it. */
  readonly by: ReadonlyMap<string, string>;
}

export interface CompiledTransforms {
  readonly transforms: readonly CompiledTransform[];
  readonly namespaces: NamespaceMapping;
  /** Default: the transforms may change anything. */
  readonly limits?: TransformLimits | undefined;
}

export interface TransformProblem {
  readonly transform: string;
  /** Within the transform, e.g. `match` or `patch[1].value`. */
  readonly field: string;
  /** What is wrong and what to write instead. */
  readonly message: string;
}

export type Compiled =
  | { readonly kind: 'compiled'; readonly transforms: CompiledTransforms }
  | { readonly kind: 'problems'; readonly problems: readonly [TransformProblem, ...TransformProblem[]] };

/** @param protectedNamespaces the scenario's namespaces, by their source names */
export function compileTransforms(
  specs: readonly TransformSpec[],
  protectedNamespaces: readonly string[],
): Compiled {
  const problems: TransformProblem[] = [];
  const transforms = specs.map((spec) =>
    compileOne(spec, (field, message) => problems.push({ transform: spec.name, field, message })),
  );
  const namespaces = compileNamespaces(specs, protectedNamespaces, problems);
  const [first, ...others] = problems;
  return first === undefined
    ? { kind: 'compiled', transforms: { transforms, namespaces } }
    : { kind: 'problems', problems: [first, ...others] };
}

/** Formats a problem for users: where it is, what is wrong and how to fix it. */
export function describeTransformProblem({ transform, field, message }: TransformProblem): string {
  return `spec.replication.transforms[${transform}].${field} ${message}`;
}

type ReportProblem = (field: string, message: string) => void;

function compileOne(spec: TransformSpec, report: ReportProblem): CompiledTransform {
  for (const field of ['images', 'nodeLabels', 'text'] as const)
    for (const [index, { from, to }] of (spec[field] ?? []).entries())
      if (to.startsWith(PLACEHOLDER))
        report(
          `${field}[${index}].to`,
          `is the placeholder ${to}: write the value that replaces ${from} in the recovery region`,
        );
  const changedLabels = spec.nodeLabels?.filter(({ from, to }) => from !== to) ?? [];
  return {
    name: spec.name,
    match: spec.match === undefined ? undefined : compileMatch(spec.match, report),
    storageClasses: mappingOf(spec.storageClasses),
    ingressClasses: mappingOf(spec.ingressClasses),
    images: mappingOf(spec.images),
    nodeLabels: new Map(
      [...Map.groupBy(changedLabels, ({ key }) => key)].map(([key, pairs]) => [key, mappingOf(pairs)]),
    ),
    text: new Map(spec.text?.map(({ from, to }) => [from, to])),
    patch: (spec.patch ?? []).flatMap((operation, index) => {
      const compiled = compileOperation(operation, `patch[${index}]`, report);
      return compiled === undefined
        ? []
        : [{ operation: compiled, text: `${operation.op} ${operation.path}` }];
    }),
  };
}

const mappingOf = (pairs: TransformSpec['images'] = []): Mapping =>
  new Map(pairs.filter(({ from, to }) => from !== to).map(({ from, to }) => [from, to]));

function compileMatch(text: string, report: ReportProblem): Expression | undefined {
  const parsed = parseExpression(text, false, 'bool');
  if (parsed.kind === 'expression') return parsed.expression;
  const { message, column } = parsed.problem;
  report('match', `${message}${column === undefined ? '' : ` (at character ${column})`}`);
  return undefined;
}

type OperationSpec = NonNullable<TransformSpec['patch']>[number];

function compileOperation(
  { op, path, value }: OperationSpec,
  field: string,
  report: ReportProblem,
): Operation | undefined {
  const pointer = parsePointer(path);
  if (pointer === undefined) {
    report(
      `${field}.path`,
      `is "${path}", which is not a valid JSON pointer: escape '~' in a name as ~0 and '/' as ~1`,
    );
    return undefined;
  }
  const identity = IDENTITY.find((name) => name === pointer.join('.'));
  if (identity !== undefined && op !== 'test') {
    report(`${field}.path`, `points at ${identity}, which identifies the object and cannot be patched`);
    return undefined;
  }
  if (op === 'remove') return { op, path: pointer };
  const parsed = parseJson(value ?? '');
  if (parsed !== undefined) return { op, path: pointer, value: parsed };
  report(`${field}.value`, `is not JSON: include the quotes of a string, e.g. "\\"nginx\\"" or '"nginx"'`);
  return undefined;
}

/** The fields that no operation may change. The version in apiVersion may change, which is checked per object. */
const IDENTITY = ['kind', 'metadata', 'metadata.name', 'metadata.namespace', 'metadata.uid'];

function compileNamespaces(
  specs: readonly TransformSpec[],
  protectedNamespaces: readonly string[],
  problems: TransformProblem[],
): NamespaceMapping {
  const to = new Map<string, string>();
  const by = new Map<string, string>();
  const entries = specs.flatMap(({ name, namespaces = [] }) =>
    namespaces.map((entry) => ({ transform: name, ...entry })),
  );
  for (const { transform, from, to: target } of entries) {
    const earlier = by.get(from);
    if (earlier === undefined) {
      by.set(from, transform);
      to.set(from, target);
    } else if (to.get(from) !== target) {
      const message = `maps ${from} to ${target}, but transform ${earlier} maps it to ${to.get(from)}: remove one of them`;
      problems.push({ transform, field: 'namespaces', message });
    }
  }
  problems.push(...collisions(protectedNamespaces, to, by));
  return { to: new Map([...to].filter(([from, target]) => from !== target)), by };
}

/** Two protected namespaces with the same target would overwrite each other's objects. */
function collisions(
  protectedNamespaces: readonly string[],
  to: Mapping,
  by: ReadonlyMap<string, string>,
): readonly TransformProblem[] {
  const taken = new Map<string, string>();
  // Namespaces that keep their name come first, so that the problem is attributed to the transform.
  const order = [...new Set(protectedNamespaces)].toSorted((a, b) => Number(by.has(a)) - Number(by.has(b)));
  return order.flatMap((namespace) => {
    const target = to.get(namespace) ?? namespace;
    const other = taken.get(target);
    taken.set(target, other ?? namespace);
    const transform = by.get(namespace);
    if (other === undefined || transform === undefined) return [];
    const stays = other === target ? 'which is protected too and keeps its name' : `as does ${other}`;
    const message = `maps ${namespace} to ${target}, ${stays}: choose another name, so that each namespace has its own`;
    return [{ transform, field: 'namespaces', message }];
  });
}
