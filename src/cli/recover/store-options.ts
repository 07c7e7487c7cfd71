/** The options of the commands that read a store directly, with the user's own credentials. */

import { resolve } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { type StoreSpec, store as storeSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { Ping } from '../../domain/executions/fencing/orders.ts';
import {
  isPointDigest,
  KEY_SECRET,
  type Keyring,
  keySecretData,
} from '../../domain/objects/point-format/recovery-key.ts';
import { isBucket } from '../../domain/objects/point-format/store-url.ts';
import { PointDamagedError } from '../../replication/engine.ts';
import type { ScenarioName } from '../../replication/scenario.ts';
import { asSecretData, type SecretReader, USER_CREDENTIALS } from '../../system/store/secrets.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import { createNoKey, createStores } from '../../system/store/stores.ts';
import type { CliContext } from '../context.ts';
import { readKeyFile } from '../input/key-file.ts';
import { type Outcome, problem } from '../output/outcome.ts';

export interface StoreOptions {
  readonly store: string;
  readonly key?: string;
  readonly trust?: readonly string[];
  readonly endpoint?: string;
  readonly region?: string;
  readonly caFile?: string;
}

export interface OpenStore {
  readonly store: Store;
  readonly spec: StoreSpec;
  /** Provides the key and the user's credentials as if they were the operator's Secrets. */
  readonly secrets: SecretReader;
  /** By cluster. The scenarios of one command share them, and so wait for a lost region only once. */
  readonly agentPings: Map<string, Ping>;
}

const CA = 'command-line-ca';
const FORMS = 's3://BUCKET/PREFIX, az://ACCOUNT/CONTAINER/PREFIX, gs://BUCKET/PREFIX or a directory';

function digests(digest: string, earlier: readonly string[] = []): readonly string[] {
  if (!isPointDigest(digest))
    throw new InvalidArgumentError('Pass the sha256:… that the points command shows.');
  return [...earlier, digest];
}

export const withStoreOptions = (command: Command, isRequired = true): Command =>
  command
    .addOption(
      new Option('--store <url>', `read this store directly: ${FORMS}`).makeOptionMandatory(isRequired),
    )
    .option('--key <file>', 'the recovery key')
    .option(
      '--trust <digest>',
      'accept the unsigned recovery point with this digest; can be repeated',
      digests,
    )
    .option(
      '--endpoint <url>',
      'address of a storage server other than the public cloud (default for S3: AWS_ENDPOINT_URL)',
    )
    .option('--region <name>', 'region of the S3 bucket (default: AWS_REGION, or us-east-1)')
    .option('--ca-file <file>', 'CA certificate of the S3 server');

/** Parses `namespace/name`, or a name with `-n`. @returns the scenario, or the problem and its fix */
export function scenarioNamed(text: string, namespace: string | undefined): ScenarioName | string {
  const [, own = namespace, name] = /^(?:([-a-z0-9]+)\/)?([-a-z0-9.]+)$/.exec(text) ?? [];
  return own === undefined || name === undefined || (namespace !== undefined && own !== namespace)
    ? `"${text}" does not name a scenario: write NAMESPACE/NAME, e.g. dr/shop`
    : { namespace: own, name };
}

/** Opens the store for `use`, and turns its errors into an outcome. */
export async function withStore(
  options: StoreOptions,
  cli: CliContext,
  use: (opened: OpenStore) => Promise<Outcome>,
): Promise<Outcome> {
  const opened = await openStore(options, cli);
  if (typeof opened === 'string') return problem(opened);
  try {
    return await use(opened);
  } catch (error) {
    if (error instanceof PointDamagedError) return problem(error.message);
    if (!(error instanceof StoreError)) throw error;
    const notes = [
      'in this command, --store, --endpoint, --region, --ca-file and your cloud credentials take the place of spec.replication.store',
    ];
    return { ...problem(error.message), ...(isBucket(opened.spec) && { notes }) };
  }
}

export const directoryStore = (path: string, cli: CliContext): Store =>
  storeAt({ filesystem: { path: resolve(path) } }, async () => undefined, undefined, cli);

const storeAt = (
  spec: StoreSpec,
  secrets: SecretReader,
  keyring: Keyring | undefined,
  { outside }: CliContext,
): Store =>
  createStores(
    { directory: '/' },
    { openStore: outside.openStore, secrets, keyring: async () => keyring, createKey: createNoKey },
  ).at(spec);

async function openStore(options: StoreOptions, cli: CliContext): Promise<OpenStore | string> {
  const keys = options.key === undefined ? undefined : await readKeyFile(options.key, cli);
  if (typeof keys === 'string') return keys;
  const keyring = keys && { ...keys, trusted: new Set(options.trust) };
  const ca = options.caFile === undefined ? undefined : await cli.read(options.caFile);
  if (options.caFile !== undefined && ca === undefined)
    return `--ca-file ${options.caFile} does not exist or cannot be read`;
  const spec = parseStore(options, cli.environment);
  if (typeof spec === 'string') return spec;
  const secrets: SecretReader = async (name) => {
    if (name === KEY_SECRET.name) return keyring && keySecretData(keyring);
    return asSecretData(name === CA ? { 'ca.crt': ca } : await credentialsFor(spec, cli));
  };
  return { store: storeAt(spec, secrets, keyring, cli), spec, secrets, agentPings: new Map() };
}

/**
 * @param secrets the Secrets that the spec names. Default: those that `OpenStore.secrets` provides.
 * @returns the store, or the problem and its fix
 */
export function parseStore(
  { store: url, endpoint, region, caFile }: StoreOptions,
  environment: CliContext['environment'],
  secrets?: { readonly credentials: string | undefined; readonly authority: string },
): StoreSpec | string {
  const [, scheme, path = url] = /^([a-z0-9]+):\/\/(.*)$/i.exec(url.trim()) ?? [];
  // The schema describes the operator's paths, and would reject a drive letter.
  if ((scheme ?? 'file') === 'file') return { filesystem: { path: resolve(path) } };
  const [first, ...rest] = path.split('/').filter((part) => part !== '');
  const prefixOf = (parts: readonly string[]) => parts.join('/') || undefined;
  const variable = (...names: readonly string[]) => names.map((name) => environment[name]).find(Boolean);
  const credentialsIf = (name: string) =>
    secrets ? secrets.credentials : variable(name) && USER_CREDENTIALS;
  const server = (
    endpoint ?? (scheme === 's3' ? variable('AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL') : undefined)
  )?.replace(/\/+$/, '');
  const bucket = { bucket: first, prefix: prefixOf(rest), endpoint: server };
  const specs: Readonly<Record<string, object>> = {
    s3: {
      s3: {
        ...bucket,
        region: region ?? variable('AWS_REGION', 'AWS_DEFAULT_REGION'),
        forcePathStyle: server !== undefined,
        credentialsSecret: secrets ? secrets.credentials : USER_CREDENTIALS,
        caSecret: caFile && (secrets?.authority ?? CA),
      },
    },
    az: {
      azure: {
        account: first,
        container: rest[0],
        prefix: prefixOf(rest.slice(1)),
        endpoint: server,
        credentialsSecret: credentialsIf('AZURE_STORAGE_KEY'),
      },
    },
    gs: { gcs: { ...bucket, credentialsSecret: credentialsIf('GOOGLE_ACCESS_TOKEN') } },
  };
  const spec = new Map(Object.entries(specs)).get(scheme ?? '');
  if (spec === undefined)
    return `--store is "${url}": write ${FORMS}, and pass another server's address with --endpoint`;
  const parsed = storeSpec.safeParse(spec);
  return (
    parsed.data ??
    `--store ${url}: ${parsed.error?.issues.map((issue) => `the ${String(issue.path.at(-1))} ${issue.message}`).join('; ')}`
  );
}

/** @throws StoreError */
async function credentialsFor(
  { s3, azure }: StoreSpec,
  { environment, outside }: CliContext,
): Promise<Readonly<Record<string, string | undefined>>> {
  if (s3 === undefined)
    return azure === undefined
      ? { accessToken: environment['GOOGLE_ACCESS_TOKEN'] }
      : { accountKey: environment['AZURE_STORAGE_KEY'] };
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: token } = environment;
  if (id && secret) return { accessKeyId: id, secretAccessKey: secret, sessionToken: token };
  // Profiles and single sign-on. Mover Pods need the resulting keys, so they are resolved here.
  const { accessKeyId, secretAccessKey, sessionToken } = await outside
    .awsCredentials(s3.region)
    .catch((cause: unknown) => {
      const message =
        'no AWS credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE';
      throw new StoreError('StoreUnauthorized', message, { cause });
    });
  return { accessKeyId, secretAccessKey, sessionToken };
}
