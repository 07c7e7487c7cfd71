/** `spec.resources` and `spec.dependencies` of a DRScenario: what is protected, and the restore order. */

import { z } from 'zod';
import { dnsLabel } from './common.ts';
import {
  defaultFalse,
  keyedBy,
  listOf,
  nonEmptyText,
  textMatching,
  textUpTo,
  UNIQUE,
  validatedBy,
} from './text.ts';

const kindName = textMatching(
  /^[A-Za-z0-9]+(\.[a-z0-9.-]+)?$/,
  'must be a kind such as Deployment, with its group when it is not unique: Certificate.cert-manager.io',
  { max: 253 },
).describe(
  'A kind in any form that kubectl accepts, with its group if ambiguous: `Secret`, `secrets`, `deploy`, `certificates.cert-manager.io`.',
);

const objectKey = textMatching(
  /^[A-Za-z0-9]+(\.[a-z0-9.-]+)?(\/[a-z0-9]([-a-z0-9]*[a-z0-9])?)?\/[^/\s]+$/,
  'must name an object as Kind/namespace/name, e.g. StatefulSet/shop/db, or as Kind/name when it has no namespace',
  { min: 3, max: 512 },
).describe(
  '`Kind/namespace/name` or `Kind.group/namespace/name`, with the kind in any form that kubectl accepts. Omit the namespace for a cluster-scoped object, or to match any namespace.',
);

export const MAX_OBJECT_PATTERNS = 256;

export const objectPatterns = listOf(
  MAX_OBJECT_PATTERNS,
  objectKey.describe('`Kind/name` or `Kind/namespace/name`. In the name, `*` matches any text.'),
).meta(UNIQUE);

export const labelSelector = z.object({
  matchLabels: z
    .record(z.string(), textUpTo(63))
    .optional()
    .meta({ maxProperties: 32 })
    .describe('Labels an object must have, with these values.'),
  matchExpressions: listOf(
    16,
    z
      .object({
        key: nonEmptyText(317).describe('Label key.'),
        operator: z.enum(['In', 'NotIn', 'Exists', 'DoesNotExist']).describe('Comparison operator.'),
        values: listOf(64, textUpTo(63))
          .optional()
          .describe('For In and NotIn: at least one. For Exists and DoesNotExist: none.'),
      })
      .meta(
        validatedBy({
          rule: "self.operator in ['In', 'NotIn'] == (has(self.values) && size(self.values) > 0)",
          message: 'In and NotIn need at least one of values; Exists and DoesNotExist take none',
        }),
      ),
  )
    .optional()
    .describe('Label requirements. All must match.'),
});

export const resources = z
  .object({
    namespaces: listOf(64, dnsLabel)
      .meta(UNIQUE)
      .describe(
        'Namespaces to protect. May be empty only with `suspend`, in which case the available namespaces are published.',
      ),
    labelSelector: labelSelector
      .optional()
      .describe(
        'Protect only objects with these labels, their dependencies, and objects that serve them, such as Services.',
      ),
    includeKinds: listOf(128, kindName)
      .optional()
      .meta(UNIQUE)
      .describe(
        'Protect only these kinds, their dependencies, and objects that serve them. Default: all kinds.',
      ),
    include: objectPatterns
      .optional()
      .describe(
        'More objects to protect: cluster-scoped ones, or unselected ones in `namespaces`. A failback applies their edits and deletions, but never deletes shared kinds such as CRDs and ClusterRoles. A matching object that is created in the recovery region after a move is replicated back too.',
      ),
    excludeKinds: listOf(128, kindName).optional().meta(UNIQUE).describe('Kinds to exclude.'),
    exclude: listOf(256, objectKey)
      .optional()
      .meta(UNIQUE)
      .describe('Objects to exclude, even if other objects refer to them.'),
  })
  .meta(
    validatedBy({
      rule: '!has(self.includeKinds) || !has(self.excludeKinds) || !self.includeKinds.exists(k, k in self.excludeKinds)',
      message: 'a kind is in both includeKinds and excludeKinds: remove it from one of them',
    }),
  );

const edge = z
  .object({
    before: objectKey.describe('The object that must be ready first, as `Kind/namespace/name`.'),
    after: objectKey.describe('The object that waits for it, as `Kind/namespace/name`.'),
  })
  .meta(
    validatedBy({
      rule: 'self.before != self.after',
      message: 'before and after name the same object: an object cannot depend on itself',
    }),
  );

/** A CEL expression. domain/graph/user-rules parses and type-checks it, with the same length limit. */
const expression = nonEmptyText(1024);

const rule = z.object({
  name: dnsLabel.describe('Rule name. Its dependencies are labelled `user:<name>`.'),
  match: expression.describe(
    "Selects the dependent objects: a boolean CEL expression over `object`, e.g. `object.kind == 'Deployment'`. A missing field makes it false. The function `matches` and the data of Secrets are not available.",
  ),
  needs: z
    .object({
      object: expression
        .optional()
        .describe(
          "Names the dependencies: a CEL expression over `object` that returns `Kind/namespace/name` or a list of them, e.g. `'StatefulSet/' + object.metadata.namespace + '/queue'`. Objects outside the selection are replicated too.",
        ),
      match: expression
        .optional()
        .describe(
          "Selects the dependencies: a CEL expression that is true when `object` depends on `other`, e.g. `other.kind == 'StatefulSet' && other.metadata.namespace == object.metadata.namespace`.",
        ),
    })
    .meta(
      validatedBy({
        rule: 'has(self.object) != has(self.match)',
        message: 'needs must have exactly one of object and match',
      }),
    )
    .describe('The dependencies, which must be ready first. Set exactly one of `object` and `match`.'),
  optional: defaultFalse.describe('Suppresses the warning when a dependency does not exist.'),
});

export const readinessRule = z.object({
  name: dnsLabel.describe('Rule name, shown when an object is not ready under this rule.'),
  match: expression.describe(
    "Selects the objects: a boolean CEL expression over `object`, e.g. `object.kind == 'Cluster'`.",
  ),
  ready: expression.describe(
    "CEL expression over the live `object` that is true when it is ready, e.g. `object.status.phase == 'Running'`. The object is not ready while a referenced field is missing.",
  ),
  failed: expression
    .optional()
    .describe(
      "CEL expression over the live `object` that is true when it has failed, e.g. `object.status.phase == 'Broken'`. The step then fails immediately instead of after `failover.stepTimeout`.",
    ),
});

const namespaceList = listOf(64, dnsLabel).meta(UNIQUE);

// The API server's CEL cost budget allows comparing at most 128 edges pairwise. CEL cannot find longer
// cycles, so the controller reports those with Accepted=False.
export const dependencies = z
  .object({
    infer: z
      .boolean()
      .default(true)
      .describe(
        'Infer the restore order from references between objects. With false, only namespaces, CRDs and owners are followed.',
      ),
    after: namespaceList
      .optional()
      .describe('Namespaces of other scenarios that must be recovered before this one.'),
    ignore: namespaceList
      .optional()
      .describe('Namespaces that this application calls, but does not need in order to start.'),
    edges: listOf(128, edge)
      .default([])
      .meta({
        ...keyedBy('before', 'after'),
        ...validatedBy({
          rule: '!self.exists(a, a.before != a.after && self.exists(b, a.before == b.after && a.after == b.before))',
          message: 'two edges contradict each other: A before B and B before A; remove one of them',
        }),
      })
      .describe('Explicit dependencies that cannot be inferred.'),
    rules: listOf(64, rule)
      .default([])
      .meta(keyedBy('name'))
      .describe(
        'Custom dependency rules. They override inferred dependencies. A rule that contradicts `edges` or another rule is rejected.',
      ),
    readiness: listOf(64, readinessRule)
      .default([])
      .meta(keyedBy('name'))
      .describe(
        'Custom readiness rules. They replace the built-in rules for matching objects. If several match, all must report ready.',
      ),
  })
  .default({ infer: true, edges: [], rules: [], readiness: [] });
