/** `spec.access` of a RegionHealth: which scenarios may use the region, and for what. */

import { z } from 'zod';
import { defaultFalse, listOf, optionalBoolean, textMatching } from './text.ts';

const pattern = textMatching(
  /^[a-z0-9*]([-a-z0-9*]*[a-z0-9*])?$/,
  "must be a namespace, with '*' for any characters, e.g. shop or shop-*",
  { max: 63 },
);

const objectPattern = textMatching(
  /^[a-z0-9*]([-a-z0-9*]*[a-z0-9*])?(\/[-a-z0-9.*]+)?$/,
  "must be a namespace or namespace/name, with '*' for any characters, e.g. flux-system/shop-*",
  { max: 317 },
);

export const hostnamePattern = textMatching(
  /^[a-z0-9*]([-a-z0-9.*]*[a-z0-9*])?$/,
  "must be a lower-case host name without a final dot, with '*' for any characters, e.g. *.shop.example.com",
  { max: 253 },
);

const destinationPattern = textMatching(
  /^[-a-z0-9.:*]+(\/[-a-z0-9*]+)?$/,
  "must be a host name or namespace/name, with '*' for any characters, or an address range, e.g. vault/*",
  { max: 253 },
);

export const patterns = (of = pattern) => listOf(64, of);

const rule = z.object({
  scenariosIn: patterns()
    .min(1)
    .describe('Namespaces of the objective cluster whose scenarios this rule applies to.'),
  namespaces: patterns().default([]).describe('Namespaces in this region that those scenarios may protect.'),
  into: patterns().default([]).describe('Namespaces in this region that those scenarios may restore into.'),
  hooks: defaultFalse.describe(
    'Whether their hooks, and checks with `beforeDNS`, may run in those namespaces.',
  ),
  replicators: optionalBoolean.describe(
    'Whether they may use replicators, which run Jobs and manage CloudNativePG Clusters in those namespaces. Default: false.',
  ),
  patches: defaultFalse.describe(
    'Whether their transforms may change any field of any object restored here, and their dependency rules may name cluster-scoped objects.',
  ),
  hostnames: patterns(hostnamePattern)
    .optional()
    .describe(
      'Host names that they may publish in `dns.records`. Default: none, or any if `namespaces` or `into` contains `*`.',
    ),
  frontends: patterns(objectPattern)
    .optional()
    .describe(
      'Services, Ingresses and Gateways outside those namespaces that their DNS records may point to, as `namespace` or `namespace/name`.',
    ),
  deployers: patterns(objectPattern)
    .optional()
    .describe(
      'Flux and Argo CD objects outside `into`, or in the objective cluster, that a move may suspend, as `namespace` or `namespace/name`.',
    ),
  testEgress: patterns(destinationPattern)
    .optional()
    .describe(
      'Hosts, Services (`namespace/name`) and exact address ranges that they may list in `verification.allowEgress`. Default: none, or any if `namespaces` or `into` contains `*`.',
    ),
});
export type AccessRule = z.infer<typeof rule>;

export const access = listOf(64, rule).describe(
  'Restricts what scenarios may protect and restore in this region. Anything that no rule allows is refused. If absent, the scenarios in the namespaces of the chart value `access.administrators` have full access, and others have none.',
);
