import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import type { KindDefinition } from '../../src/api/v1alpha1/kind-definition.ts';
import { kinds } from '../../src/api/v1alpha1/kinds.ts';
import { schemasOf, toCrd } from './crd.ts';
import type { StructuralSchema } from './structural.ts';

function kindOf(spec: z.ZodType): KindDefinition {
  return {
    kind: 'Widget',
    plural: 'widgets',
    shortNames: ['w'],
    scope: 'Namespaced',
    description: 'A widget.',
    spec,
    status: z.object({}),
    rules: [{ rule: 'size(self.metadata.name) < 9', message: 'too long' }],
    columns: [{ name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp', description: 'Age.' }],
  };
}

describe('toCrd', () => {
  it('generates one version, served and stored, with status subresource, columns, short names and category', () => {
    const result = toCrd(kindOf(z.object({ on: z.boolean() })), '0.6');

    expect(result).toMatchObject({
      kind: 'crd',
      name: 'widgets.antipode.dev',
      crd: {
        metadata: { name: 'widgets.antipode.dev' },
        spec: {
          group: 'antipode.dev',
          scope: 'Namespaced',
          names: { plural: 'widgets', shortNames: ['w'], categories: ['antipode'], listKind: 'WidgetList' },
          versions: [
            {
              served: true,
              storage: true,
              subresources: { status: {} },
              additionalPrinterColumns: [{ name: 'Age' }],
              schema: {
                openAPIV3Schema: {
                  required: ['spec'],
                  'x-kubernetes-validations': [{ message: 'too long' }],
                  properties: { spec: { properties: { on: { type: 'boolean' } } } },
                },
              },
            },
          ],
        },
      },
    });
  });

  it('carries annotations for a packager', () => {
    const result = toCrd(kindOf(z.object({})), '0.6');

    expect(result).toMatchObject({
      crd: { metadata: { annotations: { 'helm.sh/resource-policy': 'keep' } } },
    });
  });

  it('reports the kind, part and path of a non-structural field', () => {
    const result = toCrd(kindOf(z.object({ size: z.number() })), '0.6');

    expect(result).toMatchObject({ kind: 'refused', findings: [{ path: 'Widget.spec.size' }] });
  });
});

it('publishes at most 460 status fields', () => {
  const count = ({ properties = {}, items }: StructuralSchema): number =>
    Object.values(properties).reduce(
      (sum, field) => sum + 1 + count(field),
      items === undefined ? 0 : count(items),
    );
  const counts = kinds.map(schemasOf).map((one) => (one.kind === 'schemas' ? count(one.status) : Infinity));

  expect(counts.reduce((sum, one) => sum + one)).toBeLessThanOrEqual(460);
});

describe.each(kinds.map((kind) => [kind.kind, kind] as const))('%s', (_name, definition) => {
  it('fits into the annotation of a client-side apply, with a tenth to spare', () => {
    const result = toCrd(definition, '0.6');

    expect(result.kind).toBe('crd');
    expect(Buffer.byteLength(JSON.stringify(result))).toBeLessThan(0.9 * 262_144);
  });

  it('describes every field of its spec and status', () => {
    const schemas = schemasOf(definition);
    if (schemas.kind === 'refused') throw new Error(JSON.stringify(schemas.findings));

    expect([
      ...undescribedFields(schemas.spec, 'spec'),
      ...undescribedFields(schemas.status, 'status'),
    ]).toEqual([]);
  });

  it('shows only columns whose path begins at metadata, spec or status', () => {
    for (const column of definition.columns) expect(column.jsonPath).toMatch(/^\.(metadata|spec|status)\./);
  });
});

function undescribedFields(schema: StructuralSchema, path: string): string[] {
  const children = Object.entries(schema.properties ?? {}).flatMap(([name, field]) => [
    ...(field.description === undefined ? [`${path}.${name}`] : []),
    ...undescribedFields(field, `${path}.${name}`),
  ]);
  return schema.items === undefined
    ? children
    : [...children, ...undescribedFields(schema.items, `${path}[]`)];
}
