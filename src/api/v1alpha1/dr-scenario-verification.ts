/** `spec.verification` of a DRScenario: the checks and schedule of DR tests. */
import { z } from 'zod';
import { dnsLabel, podSelector } from './common.ts';
import { pointStatus } from './dr-scenario-points.ts';
import {
  celText,
  defaultFalse,
  durationText,
  intBetween,
  keyedBy,
  listOf,
  nonEmptyText,
  optionalBoolean,
  portNumber,
  textMatching,
  textUpTo,
  UNIQUE,
  validatedBy,
} from './text.ts';

const entry = z
  .object({
    service: textMatching(
      /^[a-z0-9]([-a-z0-9]*[a-z0-9])?\/[a-z0-9]([-a-z0-9]*[a-z0-9])?$/,
      'must be namespace/name, e.g. vault/vault',
      { max: 127 },
    )
      .optional()
      .describe(
        'A Service in the recovery region, as `namespace/name`. `default/kubernetes` is the API server.',
      ),
    host: textMatching(
      /^([a-z0-9]([-a-z0-9]*[a-z0-9])?[.])+[a-z]([-a-z0-9]*[a-z0-9])?$/,
      'must be a lower-case host name without wildcards, e.g. vault.example.com',
      { max: 253 },
    )
      .optional()
      .describe('A host outside the cluster. It is resolved in the recovery region when the test starts.'),
    cidr: textMatching(
      /^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-f]*:[0-9a-f:]+)\/[0-9]{1,3}$/,
      'must be an address range, e.g. 10.8.0.0/24',
      { max: 43 },
    )
      .optional()
      .describe('An address range outside the cluster.'),
    port: portNumber.describe('The TCP port.'),
  })
  .meta(
    validatedBy({
      rule: '[has(self.service), has(self.host), has(self.cidr)].filter(one, one).size() == 1',
      message: 'set exactly one of service, host and cidr',
    }),
  );
export type EgressEntry = z.infer<typeof entry>;

/** `spec.verification.allowEgress` of a DRScenario: the outside services that a DR test may reach. */
export const allowEgress = listOf(16, entry)
  .optional()
  .describe(
    "Outside services that the test's Pods may connect to, such as a secrets manager. Default: none.",
  );

/** A proxy may resolve `.` and `..` segments, so the request could reach another Service or the Kubernetes API. */
const DOT_SEGMENTS = /(^|\/)([.]|%2[eE]){1,2}([/?#]|$)/;
const DOT_SEGMENTS_REMEDY = "must not hold the segments '.' and '..'";
/** Headers that the API server uses for authentication or transport. */
const RESERVED =
  /^(authorization|connection|content-length|host|impersonate-.*|te|transfer-encoding|upgrade|x-remote-.*)$/;
const RESERVED_REMEDY = 'is a header reserved by the API server: remove it';

const inNamespace = (what: string, example: string) =>
  textMatching(
    /^[a-z0-9]([-a-z0-9]*[a-z0-9])?\/[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:[-a-z0-9]+)?$/,
    `must be ${what}, e.g. ${example}`,
    { max: 330 },
  );

function isRegularExpression(text: string): boolean {
  try {
    return new RegExp(text) instanceof RegExp;
  } catch {
    return false;
  }
}

const http = z.object({
  service: inNamespace(
    'namespace/name of a Service, with a port where it has several',
    'shop/web:http',
  ).describe(
    "The Service, with its source namespace. Requests go through the API server's proxy, so no network route is needed.",
  ),
  scheme: z.enum(['http', 'https']).default('http').describe('URL scheme.'),
  method: z.enum(['GET', 'HEAD', 'POST', 'PUT', 'DELETE']).default('GET').describe('HTTP method.'),
  path: textMatching(/^\/\S*$/, "must begin with '/' and hold no blanks, e.g. /healthz", { max: 2048 }, [
    { rule: `!self.matches(${celText(DOT_SEGMENTS)})`, message: DOT_SEGMENTS_REMEDY },
  ])
    .refine((path) => !DOT_SEGMENTS.test(path), DOT_SEGMENTS_REMEDY)
    .default('/')
    .describe('Request path, including any query string.'),
  headers: listOf(
    16,
    z.object({
      name: textMatching(/^[-A-Za-z0-9_]+$/, 'must be the name of a header, e.g. X-Test', { max: 128 }, [
        { rule: `!self.lowerAscii().matches(${celText(RESERVED)})`, message: RESERVED_REMEDY },
      ])
        .refine((name) => !RESERVED.test(name.toLowerCase()), RESERVED_REMEDY)
        .describe('Header name. Authentication headers are not allowed.'),
      value: textMatching(/^[^\r\n]*$/, 'must be one line', { min: 0, max: 4096 }).describe('Header value.'),
    }),
  )
    .optional()
    .describe('Request headers.'),
  body: textUpTo(65_536).optional().describe('Request body. It is sent to production only with `beforeDNS`.'),
  expect: z
    .object({
      status: intBetween(100, 599).optional().describe('Expected status code. Default: any from 200 to 299.'),
      bodyMatches: nonEmptyText(1024)
        .refine(
          isRegularExpression,
          'must be a regular expression: put \\ before characters such as ( [ { * + ? .',
        )
        .optional()
        .describe('JavaScript regular expression that the response body must contain a match for.'),
    })
    .default({})
    .describe('The expected response.'),
});

const exec = z.object({
  namespace: dnsLabel.describe('Namespace of the Pods, with its source name.'),
  podSelector: podSelector.describe('Selects the Pods. The command runs in one of them.'),
  container: dnsLabel.optional().describe("Container name. Default: the Pod's first container."),
  command: listOf(64, textUpTo(4096))
    .min(1)
    .describe('Command and arguments, run without a shell. The check passes on exit code 0.'),
});

const job = z.object({
  fromCronJob: inNamespace('namespace/name of a CronJob', 'shop/order-check').describe(
    'A CronJob of the application, which may be suspended. It is run once, and the check passes when the Job completes.',
  ),
});

const check = z
  .object({
    name: nonEmptyText(128).describe('Name shown in the report, e.g. `order can be placed`.'),
    http: http.optional().describe('Sends an HTTP request to a Service.'),
    exec: exec.optional().describe('Runs a command in a Pod.'),
    job: job.optional().describe('Runs a Job.'),
    beforeDNS: optionalBoolean.describe(
      'Also run this check against production during a Switchover or Failback, before DNS is switched. If it fails, the move is rolled back. Requires the chart value `recovery.moveChecks`.',
    ),
    timeout: durationText('1s').default('30s').describe('How long to wait for the check to pass.'),
  })
  .meta(
    validatedBy({
      rule: '[has(self.http), has(self.exec), has(self.job)].filter(one, one).size() == 1',
      message: 'set exactly one of http, exec and job',
    }),
  );
export type CheckSpec = z.infer<typeof check>;

const checks = listOf(32, check).meta(keyedBy('name'));

const customResources = listOf(64, nonEmptyText(317)).meta(UNIQUE);

const metadataKeys = listOf(32, nonEmptyText(317)).meta(UNIQUE);

export const testScope = z.object({
  objectsDigest: pointStatus.shape.objectsDigest,
  transformsChecksum: textUpTo(8).optional().describe('Internal: identifies the tested transforms.'),
  omitted: textUpTo(512).optional().describe('The kinds that the test left out.'),
  withoutOperator: listOf(32, textUpTo(317))
    .optional()
    .describe('The custom kinds whose objects the test ran without their operator.'),
});
export type TestScope = z.infer<typeof testScope>;

/** The settings as stored in a Test's plan. Later edits to the scenario do not affect the running test. */
export const frozenVerification = z.object({
  checks: checks.describe('Checks to run.'),
  customResources: customResources.describe('Custom resource kinds that are restored.'),
  copyFromNamespace: metadataKeys
    .optional()
    .describe('Labels and annotations that the test namespaces copy.'),
  allowEgress,
  withoutIsolation: z.boolean().describe('Whether the test may run without network isolation.'),
});

export const verification = z
  .object({
    every: durationText('1h')
      .optional()
      .describe(
        'Interval between scheduled DR tests. The first runs as soon as there is a recovery point. Default: weekly, starting within about a day, unless the application needs other namespaces or a manual step, or the scenario sets allowEgress, customResources or withoutIsolation.',
      ),
    scheduled: optionalBoolean.describe('With false, DR tests run only on request. Default: true.'),
    checks: checks
      .default([])
      .describe(
        'Checks to run against the restored application. Without checks, the test passes when all units are ready.',
      ),
    customResources: customResources
      .default([])
      .describe(
        'Custom resource kinds that a test may restore, e.g. `Cluster.postgresql.cnpg.io`. Others are skipped, because their controllers could act on production buckets or databases.',
      ),
    copyFromNamespace: metadataKeys
      .optional()
      .describe(
        'Keys of the labels and annotations that each test namespace copies from its source namespace, e.g. `cost-centre`. Pod Security labels are always copied.',
      ),
    allowEgress,
    withoutIsolation: defaultFalse.describe(
      'Runs the test even if the cluster does not enforce NetworkPolicies, and starts Windows Pods. The restored application can then reach production.',
    ),
  })
  .default({ checks: [], customResources: [], withoutIsolation: false });
