/** Entry file: what the operator needs to start a mover: the region's settings, the bucket and the recovery key. */

import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Autoscaling } from '../../../api/v1alpha1/region-health.ts';
import type { Clock, Tick } from '../../../domain/base/time.ts';
import {
  keyOfRepository,
  NEEDS_BUCKET,
  repositoryLocation,
  repositoryPassword,
} from '../../../domain/data/mover/repository.ts';
import {
  type MoverSettings,
  notEnabledIn,
  parseSettings,
  versionProblem,
} from '../../../domain/data/mover/settings.ts';
import type { Connection } from '../../../domain/data/mover/task.ts';
import { MOVER_NAME, MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import {
  KEY_SECRET,
  type Keyring,
  parseKeySecret,
} from '../../../domain/objects/point-format/recovery-key.ts';
import { bucketOf } from '../../../domain/objects/point-format/store-url.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { CONFIG_MAPS } from '../../../system/kube/resource-types.ts';
import type { Random } from '../../../system/runtime/backoff.ts';
import type { Log } from '../../../system/runtime/log.ts';
import type { Slots } from '../../../system/runtime/slots.ts';
import {
  readAzureCredentials,
  readGoogleCredentials,
  readSettings,
  type SecretReader,
} from '../../../system/store/secrets.ts';
import type { Store } from '../../../system/store/store.ts';
import { RELEASE_SERIES } from '../../../system/version.ts';
import type { KeptBackups } from '../../databases/online-backup.ts';
import type { OpenPoint } from '../../engine.ts';
import type { CheapKeyFor, OpenRepository } from '../../points/restic-format.ts';
import type { Transfers } from '../transfers.ts';
import type { WaitingMovers } from '../waiting-movers.ts';

/** Shared by the movers of all stores. */
export interface MoverServices {
  readonly secrets: SecretReader;
  readonly random: Random;
  readonly slots: Slots;
  readonly transfers: Transfers;
  /** When each session of a running task was last renewed. */
  readonly renewals: Map<string, Tick>;
  /** Absent in a recovery without the operator. */
  readonly waiting?: WaitingMovers;
  /** By `namespace/name` of the scenario. */
  readonly kept?: { readonly process: AbortSignal; readonly byScenario: Map<string, KeptBackups> };
  readonly format?: { readonly openRepository: OpenRepository; readonly cheapKeyFor: CheapKeyFor };
  /** From the RegionHealth. A recovery without the operator has none. */
  readonly autoscalingOf: (region: string) => Autoscaling | undefined;
}

/** The mover of one store. */
export interface MoverDeps extends MoverServices {
  readonly store: Store;
  /** Undefined if the store is a directory. */
  readonly bucket: StoreSpec | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

export interface MoverAccess {
  readonly mover: MoverDeps;
  readonly region: Cluster;
  readonly settings: MoverSettings;
  readonly keyring: Keyring;
  /** The name of the mover's own Secret. */
  readonly secondKey?: string | undefined;
  /** For S3, its credentials open nothing: see credentials.ts. */
  readonly connection: (repository: string) => Connection;
}

/** Without any, restic would look for an identity of its node. */
const NO_KEY = { accessKeyId: 'none', secretAccessKey: 'none' };

/** @returns undefined if the mover is not enabled there. @throws KubeError */
export async function settingsIn(region: Cluster, signal: AbortSignal): Promise<MoverSettings | undefined> {
  return parseSettings(
    await getOne(region, CONFIG_MAPS, { namespace: MOVER_NAMESPACE, name: MOVER_NAME }, signal),
  );
}

/** @returns why the region's mover cannot restore the point's volumes, with the fix. @throws KubeError */
export async function moverMismatch(
  { volumes = [] }: OpenPoint['manifest'],
  region: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const settings = volumes.some(({ restic }) => restic) ? await settingsIn(region, signal) : undefined;
  return settings && versionProblem(settings, RELEASE_SERIES, region.name);
}

/** @returns why no mover can run in the region, with the fix. @throws KubeError, StoreError */
export async function moverAccess(
  mover: MoverDeps,
  region: Cluster,
  volumes: Pick<VolumesSpec, 'mover'> | undefined,
  signal: AbortSignal,
): Promise<MoverAccess | string> {
  if (mover.bucket === undefined) return NEEDS_BUCKET;
  const { bucket, secrets } = mover;
  const settings = await settingsIn(region, signal);
  if (settings === undefined) return notEnabledIn(region.name);
  const keyring = await recoveryKeys(secrets, signal);
  if (typeof keyring === 'string') return keyring;
  const secondKey = volumes?.mover?.credentialsSecret;
  const connect = await connector(bucket, keyring, { secrets, name: secondKey }, signal);
  if (typeof connect === 'string') return connect;
  const connection = (repository: string) => ({
    ...connect(repository),
    ...(bucket.s3 && { credentials: NO_KEY }),
  });
  return { mover, region, settings, keyring, secondKey, connection };
}

/**
 * `name` is the mover's own Secret. Default: the store's.
 * @returns a function that connects to a repository, or why restic cannot use the store. @throws StoreError, KubeError
 */
export async function connector(
  store: StoreSpec,
  keyring: Keyring,
  { secrets, name }: { readonly secrets: SecretReader; readonly name: string | undefined },
  signal: AbortSignal,
): Promise<MoverAccess['connection'] | string> {
  const base = repositoryLocation(store, '');
  if (typeof base === 'string') return base;
  const { s3 } = store;
  const field = name === undefined ? undefined : 'volumes.mover.credentialsSecret';
  const credentialsSecret = name ?? bucketOf(store)?.credentialsSecret;
  const aws = s3 && (await readSettings({ ...s3, credentialsSecret }, secrets, signal, field));
  const access = {
    ...(aws && { credentials: aws.credentials, caCertificate: aws.authority }),
    ...(base.azure && {
      azure: { ...base.azure, ...(await readAzureCredentials(credentialsSecret, secrets, signal, field)) },
    }),
    ...(base.gcs && {
      gcs: { ...base.gcs, ...(await readGoogleCredentials(credentialsSecret, secrets, signal, field)) },
    }),
  };
  return (repository) => ({
    ...base,
    ...access,
    url: `${base.url}${repository}`,
    password: repositoryPassword(keyOfRepository(repository, keyring).secret, repository),
  });
}

/** @returns the keys, or why there are none */
export async function recoveryKeys(secrets: SecretReader, signal: AbortSignal): Promise<Keyring | string> {
  const data = await secrets(KEY_SECRET.name, signal);
  return data === undefined
    ? 'there is no recovery key: run kubectl dr key create, or kubectl dr key install if you have one'
    : parseKeySecret({ data });
}

export interface RepositoryName {
  readonly repository: string;
  /** Its end is part of the PVC's name, even if it looks like the suffix of a key. */
  readonly isNamedAfterPvc: boolean;
}
