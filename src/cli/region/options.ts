/** The options of `antipode region add`, and the parsers of their values. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import type { AccessRule } from '../../api/v1alpha1/access.ts';
import { type Millis } from '../../domain/base/time.ts';
import type { ClusterOptions } from '../connection/objective.ts';
import {
  commaSeparated,
  operatorNamespaceOption,
  outputOption,
  repeated,
  withImpersonationOptions,
} from '../connection/with-objective.ts';
import { specDuration, timeoutOption } from '../input/parse-time.ts';

const PERMISSIONS = ['hooks', 'patches', 'replicators'] as const;

/** The options that become fields of the RegionHealth. An absent option leaves its field unchanged. */
export interface SpecOptions {
  readonly region?: string;
  readonly probe?: readonly string[];
  readonly failureFor?: string;
  readonly scenariosIn?: readonly string[];
  readonly namespaces?: readonly string[];
  readonly allow?: readonly string[];
  /** The whole of `spec.access`, from `install`. */
  readonly access?: readonly AccessRule[];
}

/** The options that describe how the operator reaches the API server. */
export interface RouteOptions {
  readonly server?: string;
  readonly tlsServerName?: string;
  readonly certificateAuthority?: string;
  readonly proxyUrl?: string;
}

export interface RegionOptions extends ClusterOptions, SpecOptions, RouteOptions {
  readonly context: string;
  readonly objectiveContext?: string;
  readonly operatorNamespace: string;
  readonly serviceAccount: string;
  readonly serviceAccountNamespace: string;
  /** Default: the region's current method, or `token` for a new region. */
  readonly auth?: 'token' | 'identity' | undefined;
  readonly replace?: boolean;
  readonly dryRun?: boolean;
  readonly output: 'text' | 'yaml';
  readonly wait: boolean;
  readonly timeout: Millis;
}

export const withRegionOptions = (command: Command): Command =>
  withImpersonationOptions(
    command
      .requiredOption('--context <name>', "kubeconfig context of the region's cluster")
      .option('--objective-context <name>', 'context of the objective cluster (default: the current context)')
      .option('--kubeconfig <file>', 'kubeconfig with both contexts (default: KUBECONFIG, ~/.kube/config)'),
  )
    .option('--region <label>', "the provider's name for the region (default: from the node labels)")
    .option(
      '--probe <[zone=]url>',
      'an http://, https:// or tcp://HOST:PORT probe; can be repeated',
      repeated,
    )
    .option(
      '--failure-for <duration>',
      'how long an outage lasts before the region is Failed (default: 60s)',
      specDuration,
    )
    .option(
      '--scenarios-in <list>',
      'namespaces whose DRScenarios may use the region (default: the chart value access.administrators)',
      commaSeparated,
    )
    .option(
      '--namespaces <list>',
      'namespaces that they may protect and restore into (default for dr: all)',
      commaSeparated,
    )
    .option('--allow <list>', `features that they may use: ${PERMISSIONS.join(', ')}`, permissions)
    .addOption(
      new Option(
        '--auth <method>',
        "store a token (default for a new region), or use the operator's identity",
      ).choices(['token', 'identity']),
    )
    .option('--server <url>', "the API server's address for the operator (default: the context's)")
    .option('--tls-server-name <name>', "name to expect in the API server's certificate")
    .option(
      '--certificate-authority <file>',
      "the API server's CA; '' for a public one (default: the context's)",
    )
    .option('--proxy-url <url>', "the operator's proxy for this region; '' for none (default: the context's)")
    .option(
      '--service-account <name>',
      'ServiceAccount that the chart created in the region',
      'antipode-region',
    )
    .option('--service-account-namespace <name>', 'its namespace', 'antipode-system')
    .addOption(operatorNamespaceOption())
    .option('--replace', 'allow an existing region to point to a different cluster')
    .option('--dry-run', 'change nothing; with -o yaml, print the Secret and the RegionHealth')
    .addOption(outputOption(['text', 'yaml']))
    .option('--no-wait', 'do not wait for the operator to check the region')
    .addOption(timeoutOption('the operator', 3));

function permissions(text: string, earlier?: readonly string[]): readonly string[] {
  const names = commaSeparated(text, earlier);
  if (names.every((name) => PERMISSIONS.some((known) => known === name))) return names;
  throw new InvalidArgumentError(`Choose from ${PERMISSIONS.join(', ')}.`);
}
