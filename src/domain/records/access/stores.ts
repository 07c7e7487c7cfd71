/**
 * Checks stores and replicated buckets against the chart value `access.stores`. The scenario chooses the server, but
 * the credentials are the administrator's, so an entry binds each Secret to the locations that may receive it. Pure.
 */

import { normalize } from 'node:path/posix';
import { isDeepStrictEqual } from 'node:util';
import type { ScopedStore, StoreEntry } from '../../../api/allowlists.ts';
import type { ReplicatorSpec } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import { parseDuration } from '../../base/time.ts';
import { bucketOf, bucketUrl, withBucketFields } from '../../objects/point-format/store-url.ts';
import { DEFAULT_LOCK_HOURS } from '../scenario/defaults.ts';
import { covers, isAdministrator, type Requester } from './grant.ts';

export interface StoreUser extends Requester {
  /** Whether a region limits the scenario to some of its namespaces, or to none. */
  readonly isTenant: boolean;
}

/** Nobody can shorten a Compliance lock, and the bucket's owner pays for it. */
const DEFAULT_MAX_LOCK = '720h';

/** The default period, or the longest that the entries for the store allow. */
export function defaultLockPeriod(store: StoreSpec, { namespace, policy }: Requester): string {
  const limits = (policy.stores ?? [])
    .filter((entry) => typeof entry !== 'string')
    .filter(({ scenariosIn, use }) => use === 'Store' && covers(scenariosIn, namespace))
    .filter(({ location }) => isBelow(bucketUrl(store) ?? '', location))
    .map(({ maxLockPeriod = DEFAULT_MAX_LOCK }) => maxLockPeriod);
  const byLength = (a: string, b: string): number => (parseDuration(a) ?? 0) - (parseDuration(b) ?? 0);
  const [usual, longest] = [`${DEFAULT_LOCK_HOURS}h`, limits.toSorted(byLength).at(-1)];
  return longest !== undefined && byLength(longest, usual) < 0 ? longest : usual;
}

/**
 * The installation's store needs no entry, because each scenario has its own folders there.
 * @param moverSecret the mover's own credentials for the same store
 */
export const storeProblem = (store: StoreSpec, user: StoreUser, moverSecret?: string): string | undefined =>
  isInstallationStore(store, user.policy.store, moverSecret) ||
  (isAdministrator(user) &&
    isInstallationStore(outerStore(store, user.policy.store), user.policy.store, moverSecret))
    ? undefined
    : locationProblem({ field: 'store', use: 'Store', store, moverSecret }, user);

/** Returns a folder inside the other store with that store's prefix. `install` puts its test volume into one. */
function outerStore(store: StoreSpec, outer: StoreSpec | undefined): StoreSpec {
  const [location, prefix] = [bucketUrl(store), outer && bucketUrl(outer)];
  if (location === undefined || prefix === undefined || !isBelow(location, prefix)) return store;
  return withBucketFields(store, { prefix: outer && bucketOf(outer)?.prefix });
}

export function isInstallationStore(
  store: StoreSpec,
  own: StoreSpec | undefined,
  moverSecret?: string,
): boolean {
  if (own === undefined || ![undefined, bucketOf(own)?.credentialsSecret].includes(moverSecret)) return false;
  // Points that were written before the administrator added or lengthened the lock must stay readable.
  const lockOf = ({ s3 }: StoreSpec): number => parseDuration(s3?.objectLock?.period) ?? 0;
  const comparable = ({ s3, ...others }: StoreSpec): unknown =>
    JSON.parse(JSON.stringify({ ...others, s3: s3 && { ...s3, objectLock: undefined } }));
  const lock = store.s3?.objectLock;
  return (
    isDeepStrictEqual(comparable(store), comparable(own)) &&
    (lock === undefined || (lock.mode === own.s3?.objectLock?.mode && lockOf(store) <= lockOf(own)))
  );
}

export const bucketProblems = ({ name, bucket }: ReplicatorSpec, user: StoreUser): readonly string[] =>
  (['source', 'recovery'] as const).flatMap((side) => {
    const field = `replicators[${name}].bucket.${side}`;
    return (bucket && locationProblem({ field, use: 'Replicator', store: { s3: bucket[side] } }, user)) ?? [];
  });

interface LocationUse {
  /** Below `spec.replication`. */
  readonly field: string;
  readonly use: ScopedStore['use'];
  readonly store: StoreSpec;
  readonly moverSecret?: string | undefined;
}

function locationProblem(
  { field, use, store, moverSecret }: LocationUse,
  user: StoreUser,
): string | undefined {
  const { namespace, policy } = user;
  const isTenant = user.isTenant && !isAdministrator(user);
  const location =
    bucketUrl(store) ?? (store.filesystem && normalize(store.filesystem.path).replace(/(?<=.)\/$/, ''));
  if (location === undefined || (policy.stores === undefined && !isTenant)) return undefined;
  const { stores: entries = [] } = policy;
  const scoped = entries.filter((entry) => typeof entry !== 'string');
  const bucket = bucketOf(store);
  const secrets = [...new Set(bucket && [bucket.credentialsSecret, moverSecret])].filter(
    (name) => name !== undefined,
  );
  const lock = store.s3?.objectLock?.period;
  const fitsLock = (max = DEFAULT_MAX_LOCK): boolean =>
    lock === undefined || (parseDuration(lock) ?? Infinity) <= (parseDuration(max) ?? 0);
  // A string names no Secret, so a tenant can use one only with the cloud provider's own servers.
  const isFree = (secret: string): boolean =>
    !/^https?:/.test(location) && !scoped.some((entry) => entry.secrets.includes(secret));
  const permits = (entry: StoreEntry): boolean =>
    typeof entry === 'string'
      ? isBelow(location, entry) && (!isTenant || (use === 'Store' && secrets.every(isFree) && fitsLock()))
      : covers(entry.scenariosIn, namespace) &&
        isBelow(location, entry.location) &&
        entry.use === use &&
        secrets.every((secret) => entry.secrets.includes(secret)) &&
        fitsLock(entry.maxLockPeriod);
  if (entries.some(permits)) return undefined;
  const entry = [
    `scenariosIn: [${namespace}], location: "${location}"`,
    ...(secrets.length === 0 ? [] : [`secrets: [${secrets.join(', ')}]`]),
    ...(use === 'Store' ? [] : [`use: ${use}`]),
    ...(lock === undefined ? [] : [`maxLockPeriod: ${lock}`]),
  ].join(', ');
  return `spec.replication.${field} is ${location}, which scenarios in ${namespace} may not use with these settings: choose another location, or have { ${entry} } added to the chart value access.stores`;
}

const isBelow = (location: string, prefix: string): boolean =>
  `${location}/`.startsWith(prefix.endsWith('/') ? prefix : `${prefix}/`);
