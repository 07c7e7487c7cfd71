/** What the operator needs to start a mover: the region's settings, the bucket and the recovery key. */
import { textAt } from '../../../api/fields.ts';
import type { S3StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { KEY_SECRET, parseRecoveryKey, type RecoveryKey } from '../../../domain/mover/recovery-key.ts';
import { repositoryPassword, repositoryUrl } from '../../../domain/mover/repository.ts';
import {
  MOVER_NAME,
  MOVER_NAMESPACE,
  type MoverSettings,
  notEnabledIn,
  parseSettings,
} from '../../../domain/mover/settings.ts';
import type { Connection } from '../../../domain/mover/task.ts';
import type { Clock } from '../../../domain/time.ts';
import type { Random } from '../../../kube/backoff.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import type { Log } from '../../../kube/log.ts';
import { readSettings, type SecretReader } from '../../../store/s3-access.ts';
import type { Store } from '../../../store/store.ts';
import { CONFIG_MAP, getOne } from '../kinds.ts';
import type { Transfers } from '../transfers.ts';
import type { Slots } from './slots.ts';

/** Shared by the movers of all stores. */
export interface MoverServices {
  readonly secrets: SecretReader;
  readonly random: Random;
  readonly slots: Slots;
  readonly transfers: Transfers;
}

/** The mover of one store. */
export interface Mover extends MoverServices {
  readonly store: Store;
  /** Undefined if the store is a directory. */
  readonly bucket: S3StoreSpec | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

export interface MoverAccess {
  readonly mover: Mover;
  readonly region: Cluster;
  readonly settings: MoverSettings;
  /** Public half of the recovery key. */
  readonly keyId: string;
  connection(repository: string): Connection;
}

export const NEEDS_BUCKET = 'the mover needs a bucket: set spec.replication.store.s3';

/** @returns undefined if the mover is not enabled there. @throws KubeError */
export async function settingsIn(region: Cluster, signal: AbortSignal): Promise<MoverSettings | undefined> {
  return parseSettings(
    await getOne(region, CONFIG_MAP, { namespace: MOVER_NAMESPACE, name: MOVER_NAME }, signal),
  );
}

/** @returns why no mover can run in the region, with the fix. @throws KubeError, StoreError */
export async function moverAccess(
  mover: Mover | undefined,
  region: Cluster,
  volumes: Pick<VolumesSpec, 'mover'> | undefined,
  signal: AbortSignal,
): Promise<MoverAccess | string> {
  if (mover?.bucket === undefined) return NEEDS_BUCKET;
  const { bucket, secrets } = mover;
  const settings = await settingsIn(region, signal);
  if (settings === undefined) return notEnabledIn(region.name);
  const key = await recoveryKey(secrets, signal);
  if (typeof key === 'string') return key;
  const credentialsSecret = volumes?.mover?.credentialsSecret;
  const { credentials, authority } = await (credentialsSecret === undefined
    ? readSettings(bucket, secrets, signal)
    : readSettings({ ...bucket, credentialsSecret }, secrets, signal, 'volumes.mover.credentialsSecret'));
  const connection = (repository: string): Connection => ({
    url: repositoryUrl(bucket, repository),
    password: repositoryPassword(key.secret, repository),
    region: bucket.region,
    isPathStyle: bucket.forcePathStyle,
    credentials,
    caCertificate: authority,
  });
  return { mover, region, settings, keyId: key.id, connection };
}

async function recoveryKey(secrets: SecretReader, signal: AbortSignal): Promise<RecoveryKey | string> {
  const data = await secrets(KEY_SECRET.name, signal);
  if (data === undefined)
    return 'there is no recovery key: run kubectl dr key create, or kubectl dr key install if you have one';
  const key = await parseRecoveryKey(Buffer.from(textAt(data, KEY_SECRET.field) ?? '', 'base64'));
  return typeof key === 'string'
    ? `the field ${KEY_SECRET.field} of Secret ${KEY_SECRET.name} is not a recovery key (${key}): run kubectl dr key install --replace`
    : key;
}
