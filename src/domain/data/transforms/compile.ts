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
import type { Mapping, NameMappings } from './names.ts';
import type { Operation } from './patch.ts';
import { PLACEHOLDER } from './text.ts';

export interface CompiledTransform extends NameMappings {
  readonly name: string;
  /** Undefined matches every object. */
  readonly match: Expression | undefined;
  /** Unlike the other mappings, it keeps a text that maps to itself, which protects it from shorter ones. */
  readonly text: Mapping;
  readonly patch: readonly Operation[];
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

export type Compiled =
  | { readonly kind: 'compiled'; readonly transforms: CompiledTransforms }
  /** Each says where it is, what is wrong and how to fix it. */
  | { readonly kind: 'problems'; readonly problems: readonly string[] };

/** @param protectedNamespaces the scenario's namespaces, by their source names */
export function compileTransforms(
  specs: readonly TransformSpec[],
  protectedNamespaces: readonly string[],
): Compiled {
  const problems: string[] = [];
  const reportFor: Reporter = (transform) => (field, message) =>
    problems.push(`spec.replication.transforms[${transform}].${field} ${message}`);
  const transforms = specs.map((spec) => compileOne(spec, reportFor(spec.name)));
  const namespaces = compileNamespaces(specs, reportFor);
  reportCollisions(protectedNamespaces, namespaces, reportFor);
  return problems.length === 0
    ? { kind: 'compiled', transforms: { transforms, namespaces } }
    : { kind: 'problems', problems };
}

type ReportProblem = (field: string, message: string) => void;
type Reporter = (transform: string) => ReportProblem;

function compileOne(spec: TransformSpec, report: ReportProblem): CompiledTransform {
  for (const field of ['images', 'nodeLabels', 'text'] as const)
    for (const [index, { from, to }] of (spec[field] ?? []).entries())
      if (to.startsWith(PLACEHOLDER))
        report(
          `${field}[${index}].to`,
          `is the placeholder ${to}: write the value that replaces ${from} in the recovery region`,
        );
  const match = spec.match === undefined ? undefined : parseExpression(spec.match, false, 'bool');
  if (match?.kind === 'problem') report('match', match.message);
  const changedLabels = spec.nodeLabels?.filter(({ from, to }) => from !== to) ?? [];
  return {
    name: spec.name,
    match: match?.kind === 'expression' ? match.expression : undefined,
    storageClasses: mappingOf(spec.storageClasses),
    ingressClasses: mappingOf(spec.ingressClasses),
    images: mappingOf(spec.images),
    nodeLabels: new Map(
      [...Map.groupBy(changedLabels, ({ key }) => key)].map(([key, pairs]) => [key, mappingOf(pairs)]),
    ),
    text: new Map(spec.text?.map(({ from, to }) => [from, to])),
    patch: (spec.patch ?? []).flatMap((one, index) => compileOperation(one, `patch[${index}]`, report) ?? []),
  };
}

const mappingOf = (pairs: TransformSpec['images'] = []): Mapping =>
  new Map(pairs.filter(({ from, to }) => from !== to).map(({ from, to }) => [from, to]));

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

function compileNamespaces(specs: readonly TransformSpec[], reportFor: Reporter): NamespaceMapping {
  const to = new Map<string, string>();
  const by = new Map<string, string>();
  for (const { name, namespaces = [] } of specs)
    for (const { from, to: target } of namespaces) {
      const [earlier, mapped] = [by.getOrInsert(from, name), to.getOrInsert(from, target)];
      const message = `maps ${from} to ${target}, but transform ${earlier} maps it to ${mapped}: remove one of them`;
      if (mapped !== target) reportFor(name)('namespaces', message);
    }
  return { to: new Map([...to].filter(([from, target]) => from !== target)), by };
}

/** Two protected namespaces with the same target would overwrite each other's objects. */
function reportCollisions(names: readonly string[], { to, by }: NamespaceMapping, reportFor: Reporter): void {
  const taken = new Map<string, string>();
  // Namespaces that keep their name come first, so that the problem is attributed to the transform.
  for (const namespace of [...new Set(names)].toSorted((a, b) => Number(by.has(a)) - Number(by.has(b)))) {
    const target = to.get(namespace) ?? namespace;
    const [other, transform] = [taken.getOrInsert(target, namespace), by.get(namespace)];
    if (other === namespace || transform === undefined) continue;
    const stays = other === target ? 'which is protected too and keeps its name' : `as does ${other}`;
    const message = `maps ${namespace} to ${target}, ${stays}: choose another name, so that each namespace has its own`;
    reportFor(transform)('namespaces', message);
  }
}
