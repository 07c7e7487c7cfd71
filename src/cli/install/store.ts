/** Decides which bucket becomes the installation's store, in the operator's chart values. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { at, type Fields, fieldsAt, pick } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type StoreSpec, store as storeSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { bucketUrl, isBucket } from '../../domain/objects/point-format/store-url.ts';
import { InstallError } from './error.ts';
import type { InstallOptions } from './options.ts';
import { mergeValues } from './values.ts';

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
  const changed = Object.keys(pick(given, KINDS)).map((kind) => [
    kind,
    {
      ...fieldsAt(installed, kind),
      ...(kind === 's3' && region !== undefined && { region }),
      ...(kind === 's3' && caFile !== undefined && { caSecret: given.s3?.caSecret }),
      ...(workloadIdentity && { credentialsSecret: undefined }),
    },
  ]);
  return Object.fromEntries(changed);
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
