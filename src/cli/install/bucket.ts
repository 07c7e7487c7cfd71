/** Chooses the bucket and its credentials, checks them before anything is installed, and opens the store. */

import { isDeepStrictEqual } from 'node:util';
import { at, type Fields, fieldsAt, pick } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type StoreSpec, store as storeSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import {
  bucketOf,
  bucketUrl,
  isBucket,
  withBucketFields,
} from '../../domain/objects/point-format/store-url.ts';
import { nameOfKey, stampIn } from '../../replication/points/layout.ts';
import { RECORDS } from '../../replication/points/records.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { secretReader } from '../../system/kube/requests.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { emptyIfOversized } from '../../system/store/limits.ts';
import { asSecretData } from '../../system/store/secrets.ts';
import { type Store, StoreError } from '../../system/store/store.ts';
import type { CliContext } from '../context.ts';
import { parseStore } from '../recover/store-options.ts';
import { InstallError } from './error.ts';
import type { InstallOptions } from './options.ts';
import { mergeValues } from './values.ts';

const CREDENTIALS = 'bucket';
const AUTHORITY = 'bucket-ca';

export interface Bucket {
  readonly spec: StoreSpec;
  /** Those to create or replace. */
  readonly newSecrets: readonly KubeObject[];
  /** Opened with the operator's credentials. Undefined if this machine is not to contact it. */
  readonly store: Store | undefined;
  /** Its manifest. */
  readonly newestPoint?: { readonly name: string; readonly file: Uint8Array } | undefined;
  readonly warnings: readonly string[];
  /** For the plan. */
  readonly details?: readonly string[];
}

/** Changes fields that all kinds of bucket have. @throws InstallError */
export function changeBucket(spec: StoreSpec, fields: object): StoreSpec {
  const parsed = storeSpec.safeParse(withBucketFields(spec, fields));
  if (parsed.success) return parsed.data;
  throw new InstallError(`--store: ${parsed.error.issues.map(({ message }) => message).join('; ')}`);
}

/** @returns undefined without --store. @throws InstallError */
export function givenBucket(options: InstallOptions, { environment }: CliContext): StoreSpec | undefined {
  if (options.store === undefined) return undefined;
  const secrets = { credentials: options.workloadIdentity ? undefined : CREDENTIALS, authority: AUTHORITY };
  const spec = parseStore({ ...options, store: options.store }, environment, secrets);
  if (typeof spec === 'string') throw new InstallError(spec);
  if (isBucket(spec)) return spec;
  throw new InstallError(
    `--store ${options.store} is not a bucket: write s3://BUCKET, az://ACCOUNT/CONTAINER or gs://BUCKET`,
  );
}

/** Profiles and sessions are personal or expire, so only keys that the user names are stored. */
async function userCredentials(
  { s3, azure }: StoreSpec,
  { environment, read }: CliContext,
): Promise<Record<string, string>> {
  const variable = (name: string): string => {
    const value = environment[name]?.trim();
    if (value) return value;
    throw new InstallError(
      `the operator needs credentials for the bucket: set ${name}, or pass --workload-identity`,
    );
  };
  if (azure !== undefined) return { accountKey: variable('AZURE_STORAGE_KEY') };
  if (s3 === undefined)
    return { serviceAccountKey: await readGiven(variable('GOOGLE_APPLICATION_CREDENTIALS'), read) };
  if (environment['AWS_SESSION_TOKEN'])
    throw new InstallError(
      'AWS_SESSION_TOKEN is set, so these credentials would expire and replication would stop: use an access key for the bucket, or pass --workload-identity',
    );
  return { accessKeyId: variable('AWS_ACCESS_KEY_ID'), secretAccessKey: variable('AWS_SECRET_ACCESS_KEY') };
}

/** @throws InstallError */
export async function readGiven(file: string, read: CliContext['read']): Promise<string> {
  const text = await read(file);
  if (text === undefined) throw new InstallError(`${file} does not exist or cannot be read: check the path`);
  return text;
}

/**
 * Stored credentials are replaced only once the bucket rejects them, because the environment may hold personal or older ones.
 * @throws InstallError, KubeError
 */
export async function checkBucket(
  spec: StoreSpec,
  { objective, namespace }: { readonly objective: Cluster; readonly namespace: string },
  options: InstallOptions,
  cli: CliContext,
): Promise<Bucket> {
  const stored = secretReader(objective, namespace);
  const ifChanged = async (name: string, content: Record<string, string>): Promise<readonly KubeObject[]> => {
    const data = asSecretData(content);
    const isStored = isDeepStrictEqual(data, await stored(name, cli.signal));
    return isStored ? [] : [{ apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, data }];
  };
  const [name, { caFile }] = [bucketOf(spec)?.credentialsSecret, options];
  const authority =
    caFile === undefined ? [] : await ifChanged(AUTHORITY, { 'ca.crt': await readGiven(caFile, cli.read) });
  if (name === undefined) return { spec, newSecrets: authority, store: undefined, warnings: [] };

  const open = async (credentials: readonly KubeObject[], source: string): Promise<Bucket> => {
    const newSecrets = [...credentials, ...authority];
    if (!options.storeCheck) return { spec, newSecrets, store: undefined, warnings: [] };
    const store = cli.outside.openStore(spec, async (wanted) => {
      const secret = newSecrets.find(({ metadata }) => metadata.name === wanted);
      return fieldsAt(secret, 'data') ?? stored(wanted, cli.signal);
    });
    const newestPoint = await tryStore(store, source, options, cli);
    return { spec, newSecrets, store, newestPoint, warnings: [] };
  };
  const given = async () => ifChanged(name, await userCredentials(spec, cli));
  const environment = 'the credentials in your environment';
  if ((await stored(name, cli.signal)) === undefined) return open(await given(), environment);
  // An upgrade needs none in the environment.
  const found = await orError(given(), InstallError);
  const other = found instanceof InstallError ? [] : found;
  const secret = `Secret ${namespace}/${name}`;
  const warnings = other.map(
    () =>
      `${environment} differ from ${secret}, which is kept. To rotate the bucket's key, update that Secret`,
  );
  const kept = await orError(open([], `the existing ${secret}`), InstallError);
  if (!(kept instanceof InstallError)) return { ...kept, warnings };
  const isRejected = kept.cause instanceof StoreError && kept.cause.code === 'StoreUnauthorized';
  if (isRejected && other.length > 0) return open(other, environment);
  throw kept;
}

/** Writes and deletes one object, except in a dry run. @param source of the credentials. @throws InstallError */
async function tryStore(
  store: Store,
  source: string,
  { dryRun }: InstallOptions,
  { signal }: CliContext,
): Promise<Bucket['newestPoint']> {
  try {
    const timeOf = (key: string) => stampIn(key) ?? '';
    const keys = await store.list(RECORDS.manifest.folder, signal);
    const newest = keys.toSorted((a, b) => timeOf(a).localeCompare(timeOf(b))).at(-1);
    if (!dryRun) {
      const key = `${RECORDS.writeCheck.folder}install`;
      await store.put(key, Buffer.from('antipode'), signal);
      await store.remove(key, signal);
    }
    return newest === undefined
      ? undefined
      : {
          name: nameOfKey(newest),
          file: (await emptyIfOversized(store.get(newest, signal))) ?? new Uint8Array(),
        };
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const hint =
      error.code === 'StoreUnavailable' ? '. If only the clusters reach it, pass --no-store-check' : '';
    throw new InstallError(`${inTermsOfOptions(error.message, source)}${hint}`, { cause: error });
  }
}

/** A store's errors name the fields of a scenario, which does not exist yet. */
const inTermsOfOptions = (message: string, credentials: string): string =>
  message.replaceAll(/(?:the Secret of )?spec\.replication\.store\.\w+(?:\.(\w+))?/g, (_, field?: string) => {
    if (field === 'credentialsSecret') return credentials;
    if (field === 'caSecret') return '--ca-file';
    return field === 'endpoint' || field === 'region' ? `--${field}` : '--store';
  });

// Decides which bucket becomes the installation's store, in the operator's chart values.

const KINDS = ['s3', 'azure', 'gcs'];

const bucketFields = (values: unknown): Fields =>
  pick(
    fieldsAt(values, 'store') ?? {},
    KINDS.filter((kind) => Object.keys(fieldsAt(values, 'store', kind) ?? {}).length > 0),
  );

/** The bucket in chart values, or in `spec.replication`. */
export function bucketIn(values: unknown): StoreSpec | undefined {
  const { data } = storeSpec.safeParse(bucketFields(values));
  return data && isBucket(data) ? data : undefined;
}

export interface StoreSources {
  /** From --store. */
  readonly given: StoreSpec | undefined;
  readonly options: Pick<InstallOptions, 'region' | 'caFile' | 'workloadIdentity'>;
  /** The values from --set and --values. */
  readonly own: Fields;
  /** The scenarios and policies of administrators. A team's bucket must not get the points of others. */
  readonly users: readonly KubeObject[];
}

/** @param values those of the installed release, and the given ones. @throws InstallError */
export function withStore(values: Fields, { given, options, own, users }: StoreSources): Fields {
  // The chart reports a bucket that is invalid.
  const hasStore = Object.keys(bucketFields(values)).length > 0 || at(values, 'store', 'existingClaim');
  if (given === undefined && hasStore) return values;
  const bucket =
    given === undefined ? agreedBucket(users) : keepingSettings(given, bucketIn(values), options);
  const others = Object.entries(fieldsAt(values, 'store') ?? {}).filter(([key]) => !KINDS.includes(key));
  // Without the fields that are undefined, which the plan would show.
  const written: Fields = JSON.parse(JSON.stringify(bucket));
  return { ...values, store: mergeValues(Object.fromEntries(others), written, bucketFields(own)) };
}

/** --store cannot express a lock or encryption, so naming the same bucket again changes only what the options name. */
function keepingSettings(
  given: StoreSpec,
  installed: StoreSpec | undefined,
  { region, caFile, workloadIdentity }: StoreSources['options'],
): Fields {
  if (installed === undefined || bucketUrl(installed) !== bucketUrl(given)) return given;
  return withBucketFields(installed, {
    ...(given.s3 && region !== undefined && { region }),
    ...(given.s3 && caFile !== undefined && { caSecret: given.s3.caSecret }),
    ...(workloadIdentity && { credentialsSecret: undefined }),
  });
}

function agreedBucket(users: readonly KubeObject[]): StoreSpec {
  const buckets = users.flatMap(
    (one) => bucketIn(at(one, 'spec', 'replication') ?? at(one, 'spec', 'template', 'replication')) ?? [],
  );
  const [first] = buckets;
  if (first !== undefined && buckets.every((one) => isDeepStrictEqual(one, first))) return first;
  const cause = first === undefined ? '' : ', and the scenarios and policies name different stores';
  throw new InstallError(
    `recovery points need a bucket outside the source region${cause}: pass --store, such as ${(first && bucketUrl(first)) ?? 's3://points'}`,
  );
}
