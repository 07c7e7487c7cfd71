/**
 * `spec.replication.transforms` of a DRScenario: changes to objects in the recovery region.
 * Transforms are applied in order, except that namespaces are renamed last, so
 * `match` and `patch` use the source's namespace names.
 */

import { z } from 'zod';
import { dnsLabel, labelValue, objectName } from './common.ts';
import { keyedBy, listOf, nonEmptyText, optionalInt, textMatching, textUpTo, validatedBy } from './text.ts';

/** A list of renames, keyed by the source name. */
const mapping = (
  name: z.ZodString,
  from = 'Name in the source region.',
  to = 'Name in the recovery region.',
) =>
  listOf(64, z.object({ from: name.describe(from), to: name.describe(to) }))
    .min(1)
    .meta(keyedBy('from'));

const registry = textMatching(
  /^[A-Za-z0-9][-A-Za-z0-9.:_]*(\/[A-Za-z0-9][-A-Za-z0-9._]*)*$/,
  'must be an image name prefix, e.g. registry.eu-west.example.com or registry.example.com/shop',
  { max: 253 },
);
const labelText = nonEmptyText(317);
const literalText = nonEmptyText(1024);
const expression = nonEmptyText(1024);
const pointer = textMatching(
  /^(\/[^/]*)+$/,
  "must be a JSON pointer such as /spec/template/metadata/labels/tier ('/' inside a name is written ~1)",
  { max: 512 },
);

const patchOperation = z
  .object({
    op: z.enum(['add', 'remove', 'replace', 'test']).describe('JSON Patch operation (RFC 6902).'),
    path: pointer.describe('JSON pointer to the field.'),
    value: textUpTo(16384)
      .optional()
      .describe(
        'The value as JSON: `"text"` including the quotes, `3` or `{"a": 1}`. Required except for `remove`.',
      ),
  })
  .meta(
    validatedBy({
      rule: "has(self.value) == (self.op != 'remove')",
      message: 'value is required for add, replace and test, and not allowed for remove',
    }),
  );

const transformFields = z.object({
  name: dnsLabel.describe('Name of the transform, shown in plans and messages.'),
  match: expression
    .optional()
    .describe(
      "Restricts the transform to objects for which this CEL expression over the source `object` is true, e.g. `object.kind == 'Ingress'`.",
    ),
  storageClasses: mapping(objectName)
    .optional()
    .describe(
      'Maps StorageClasses in PVCs and volume claim templates. A replaced class is not restored; its replacement must exist in the recovery region.',
    ),
  ingressClasses: mapping(objectName)
    .optional()
    .describe(
      'Maps the classes of Ingresses and Gateways. A replaced class is not restored; its replacement must exist in the recovery region.',
    ),
  images: mapping(registry)
    .optional()
    .describe('Maps image name prefixes in Pod templates. The longest matching prefix wins.'),
  nodeLabels: listOf(
    64,
    z.object({
      key: labelText.describe('Node label key, e.g. `topology.kubernetes.io/zone`.'),
      from: labelValue.describe('Value in the source.'),
      to: labelValue.describe('Value in the recovery region.'),
    }),
  )
    .min(1)
    .optional()
    .meta(keyedBy('key', 'from'))
    .describe('Maps label values in node selectors, node affinity and volume topology.'),
  text: mapping(
    literalText,
    'Text in the source region. It is not a pattern. It is case-sensitive, and also matches inside a longer word.',
    'Text in the recovery region.',
  )
    .optional()
    .describe(
      'Replaces text in annotations, ConfigMap data, environment variables, class parameters and other string values. The longest match wins. Names, labels, selectors and Secret data are not changed.',
    ),
  namespaces: mapping(dnsLabel)
    .optional()
    .describe(
      'Maps namespaces in all reference fields, after all other transforms. Namespace names inside strings are not changed; `antipode plan` reports them.',
    ),
  patch: listOf(32, patchOperation)
    .min(1)
    .optional()
    .describe(
      'JSON Patch for the objects selected by `match`. If it cannot be applied, the object and its dependents are not restored. The `Feasible` condition and `antipode plan` report this in advance. Kinds, names, namespaces and fields that are never restored, such as volumeName, cannot be patched.',
    ),
});

const transform = transformFields.meta(
  validatedBy(
    {
      rule: 'has(self.storageClasses) || has(self.ingressClasses) || has(self.images) || has(self.nodeLabels) || has(self.text) || has(self.namespaces) || has(self.patch)',
      message:
        'a transform must change something: set storageClasses, ingressClasses, images, nodeLabels, text, namespaces or patch',
    },
    {
      rule: '!has(self.patch) || has(self.match)',
      message: 'patch needs match: it would change every object',
    },
    {
      rule: '!has(self.namespaces) || !has(self.match)',
      message: 'namespaces cannot have a match: a namespace is always renamed with all its contents',
    },
  ),
);
export type TransformSpec = z.infer<typeof transform>;

export const transforms = listOf(32, transform).default([]).meta(keyedBy('name'));

const frozenTransform = transformFields.extend({
  withheld: optionalInt.describe(
    'Internal: read from a fence, which omits `match`, `text` and `patch`. It identifies them.',
  ),
});
export type FrozenTransform = z.infer<typeof frozenTransform>;

/** Transforms as stored in an execution's plan. They were validated with the spec, so they have no CEL rules. */
export const frozenTransforms = listOf(32, frozenTransform).meta(keyedBy('name'));
