/** The options of `antipode install`. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Fields } from '../../api/fields.ts';
import { specDuration } from '../input/parse-time.ts';
import type { StoreOptions } from '../recover/store-options.ts';
import { type SiteOptions, withSiteOptions } from './sites.ts';
import { parseImage, parseSetting, type Scoped, scoped } from './values.ts';

export interface ReleaseOptions extends SiteOptions {
  readonly image?: Fields;
  readonly set?: readonly Scoped<Fields>[];
  readonly values?: readonly Scoped<string>[];
  readonly probe?: readonly Scoped<string>[];
  readonly server?: readonly Scoped<string>[];
  readonly nodeRegion?: readonly Scoped<string>[];
  readonly failureFor?: string;
}

export interface InstallOptions extends ReleaseOptions, Partial<StoreOptions> {
  readonly namespace: string;
  readonly workloadIdentity?: boolean;
  readonly storageClass?: readonly Scoped<string>[];
  readonly policy: boolean;
  readonly storeCheck: boolean;
  readonly volumeCheck: boolean;
}

const each =
  <Value>(parse: (text: string) => Value) =>
  (text: string, earlier: readonly Value[] = []): readonly Value[] => [...earlier, parse(text)];

function ofRegion(text: string, fallback?: string): Scoped<string> {
  const { role = fallback, value } = scoped(text);
  if (role === 'source' || role === 'recovery') return { role, value };
  throw new InvalidArgumentError('Start with source: or recovery:.');
}

function namespaceName(text: string): string {
  if (/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(text)) return text;
  throw new InvalidArgumentError("Use lower-case letters, digits and '-'.");
}

export const givenFor = <Value>(role: string, given: readonly Scoped<Value>[] = []): readonly Value[] =>
  given.filter((one) => (one.role ?? role) === role).map(({ value }) => value);

/** The options of a region's release and of its connection. */
export const withReleaseOptions = (command: Command): Command =>
  command
    .option(
      '--image <repository[:tag]>',
      "the image (default: the installed repository, or a published release's)",
      parseImage,
    )
    .option(
      '--set <[role:]key=value>',
      'a chart value for all clusters, or for objective, source or recovery',
      each(parseSetting),
    )
    .option('--values <[role:]file>', 'a file with chart values, likewise', each(scoped))
    .option(
      '--server <role:url>',
      "a region's API server for the operator (default: the context's)",
      each(ofRegion),
    )
    .option(
      '--node-region <role:label>',
      "the provider's name for a region (default: from the node labels)",
      each(ofRegion),
    );

export const withInstallOptions = (command: Command): Command =>
  withReleaseOptions(withSiteOptions(command, true))
    .option(
      '--store <url>',
      'the bucket: s3://BUCKET/PREFIX, az://ACCOUNT/CONTAINER/PREFIX or gs://BUCKET/PREFIX',
    )
    .option('--endpoint <url>', 'address of a storage server other than the public cloud')
    .option('--region <name>', 'region of the S3 bucket (default: AWS_REGION, or us-east-1)')
    .option('--ca-file <file>', 'CA certificate of the S3 server')
    .option(
      '--workload-identity',
      "reach the bucket with the Pods' cloud identities, and store no credentials",
    )
    .option('--key <file>', 'the recovery key to install, or the file to create (default: recovery.key)')
    .option('-n, --namespace <name>', 'namespace for the policy and its scenarios', namespaceName, 'dr')
    .option(
      '--probe <[role:][zone=]url>',
      'a health probe, by default of the source; can be repeated',
      each((text) => ofRegion(text, 'source')),
    )
    .option('--failure-for <duration>', 'how long an outage lasts before the source is Failed', specDuration)
    .option(
      '--storage-class <[role:]name>',
      'StorageClass of the test volume (default: the default class)',
      each(scoped),
    )
    .option('--no-policy', 'do not offer a policy for the whole source cluster')
    .option('--no-store-check', 'do not contact the bucket from this machine')
    .option('--no-volume-check', 'do not replicate a test volume')
    .addOption(
      new Option(
        '--print [role]',
        'print the manifests of all clusters, or of one, and change nothing',
      ).choices(['objective', 'source', 'recovery']),
    );
