/**
 * Converts a kind's definition to a CustomResourceDefinition.
 * Pure: hack/generate-crds.ts writes the files.
 */
import { at } from '../../src/api/fields.ts';
import { SERIES_LABEL } from '../../src/api/ownership.ts';
import { GROUP, VERSION } from '../../src/api/v1alpha1/common.ts';
import type { KindDefinition } from '../../src/api/v1alpha1/kind-definition.ts';
import { type Finding, type StructuralSchema, toStructural } from './structural.ts';

/** Lets `kubectl get antipode` list everything. */
const CATEGORY = 'antipode';

export const STATUS_DESCRIPTION =
  'Observed state, written only by Antipode. The fields that are not described here are the working state of the operator: read them for diagnosis, but do not build automation on them.';

export const isInternal = ({ description }: StructuralSchema): boolean =>
  description?.startsWith('Internal:') === true;
/** Their content is described elsewhere: in the spec, or in the status of a RecoveryPoint. */
const REPEATED = ['acceptedSpec', 'recoveryPoints', 'missingPoints', 'store'];

export type CrdResult =
  | { readonly kind: 'crd'; readonly name: string; readonly crd: object }
  /** Paths begin with the kind: `DRScenario.spec.source.region`. */
  | { readonly kind: 'refused'; readonly findings: readonly Finding[] };

/** Its spec and status as structural schemas. */
export type KindSchemas =
  | { readonly kind: 'schemas'; readonly spec: StructuralSchema; readonly status: StructuralSchema }
  | { readonly kind: 'refused'; readonly findings: readonly Finding[] };

export function schemasOf(definition: KindDefinition): KindSchemas {
  const spec = toStructural(definition.spec, 'spec');
  const status = toStructural(definition.status, 'status');
  if (spec.kind === 'structural' && status.kind === 'structural')
    return { kind: 'schemas', spec: spec.schema, status: published(status.schema) };
  const findings = [
    ...(spec.kind === 'refused' ? under(`${definition.kind}.spec`, spec.findings) : []),
    ...(status.kind === 'refused' ? under(`${definition.kind}.status`, status.findings) : []),
  ];
  return { kind: 'refused', findings };
}

/** @param series the release series that it belongs to, such as `0.6` */
export function toCrd(definition: KindDefinition, series: string): CrdResult {
  const schemas = schemasOf(definition);
  if (schemas.kind === 'refused') return schemas;
  const name = `${definition.plural}.${GROUP}`;
  const { kind, plural, shortNames, scope, selectableFields } = definition;
  const singular = kind.toLowerCase();
  const names = { kind, listKind: `${kind}List`, plural, singular, shortNames, categories: [CATEGORY] };
  const version = {
    name: VERSION,
    served: true,
    storage: true,
    additionalPrinterColumns: definition.columns,
    ...(selectableFields === undefined ? {} : { selectableFields }),
    subresources: { status: {} },
    schema: { openAPIV3Schema: wholeObject(definition, schemas.spec, schemas.status) },
  };
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    // Uninstalling the chart must not delete every scenario and the record of every execution.
    metadata: {
      name,
      labels: { [SERIES_LABEL]: series },
      annotations: { 'helm.sh/resource-policy': 'keep' },
    },
    spec: { group: GROUP, names, scope, versions: [version] },
  };
  return { kind: 'crd', name, crd };
}

/**
 * Leaves the working state out of a status, and lets the API server store it unchecked: `publishStatus` validates it.
 * Objects and lists keep their names, so that server-side apply replaces each as a whole.
 */
function published(schema: StructuralSchema): StructuralSchema {
  if (schema.items !== undefined) return { ...schema, items: published(schema.items) };
  if (schema.properties === undefined) return schema;
  const fields = Object.entries(schema.properties);
  const kept = fields.filter(
    ([name, field]) => !isInternal(field) || isNested(field) || schema.required?.includes(name),
  );
  const properties = kept.map(([name, field]) => {
    const isOpaque = isNested(field) && (isInternal(field) || REPEATED.includes(name));
    return [name, isOpaque ? opaque(field) : published(field)] as const;
  });
  return {
    ...schema,
    ...(kept.length < fields.length && { 'x-kubernetes-preserve-unknown-fields': true }),
    properties: Object.fromEntries(properties),
  };
}

const isNested = ({ type }: StructuralSchema): boolean => type === 'object' || type === 'array';

function opaque(schema: StructuralSchema): StructuralSchema {
  const { description, items } = schema;
  if (!isNested(schema)) return schema;
  const content: StructuralSchema =
    items === undefined
      ? { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, 'x-kubernetes-map-type': 'atomic' }
      : { type: 'array', items: opaque(items), 'x-kubernetes-list-type': 'atomic' };
  return { ...(description !== undefined && { description }), ...content };
}

/**
 * Removes the defaults outside of lists. A section that had one accepts null, which server-side apply makes of an
 * emptied object or list, and which only a default would replace.
 */
function undefaulted({ default: removed, ...schema }: StructuralSchema): StructuralSchema {
  const fields = Object.entries(schema.properties ?? {}).map(([name, field]) => [name, undefaulted(field)]);
  return {
    ...schema,
    ...(removed !== undefined && isNested(schema) && { nullable: true }),
    ...(fields.length > 0 && { properties: Object.fromEntries(fields) }),
  };
}

function wholeObject(definition: KindDefinition, spec: StructuralSchema, status: StructuralSchema): object {
  // Without a status, kstatus would report a new object as healthy before the operator has seen it.
  const unobserved =
    at(status, 'properties', 'observedGeneration') === undefined
      ? {}
      : { default: { observedGeneration: -1 } };
  const rules = definition.rules.length === 0 ? {} : { 'x-kubernetes-validations': definition.rules };
  return {
    type: 'object',
    description: definition.description,
    required: ['spec'],
    ...rules,
    properties: {
      apiVersion: { type: 'string' },
      kind: { type: 'string' },
      metadata: { type: 'object' },
      spec: { description: 'Desired state.', ...(definition.omitsDefaults ? undefaulted(spec) : spec) },
      status: { description: STATUS_DESCRIPTION, ...status, ...unobserved },
    },
  };
}

function under(root: string, findings: readonly Finding[]): readonly Finding[] {
  return findings.map(({ path, problem }) => ({ path: `${root}${path}`, problem }));
}
