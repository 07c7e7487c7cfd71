/**
 * Creates the installation's recovery key when a scenario first needs it. A new key cannot open existing points, and
 * would hide that their key is missing, so it is created only if no point can need another one.
 */

import type { KubeObject } from '../api/object.ts';
import type { RecoveryPointStatus } from '../api/v1alpha1/recovery-point.ts';
import { storedPoint, storedScenario } from '../api/v1alpha1/stored.ts';
import { type Clock } from '../domain/base/time.ts';
import { generateKey, KEY_SECRET, keySecretData } from '../domain/objects/point-format/recovery-key.ts';
import { MANIFESTS, nameOfKey } from '../replication/points/layout.ts';
import { readManifest } from '../replication/points/manifest-file.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { createIfAbsent, unlessCode } from '../system/kube/requests.ts';
import { RECOVERY_POINTS, SCENARIOS, SECRETS } from '../system/kube/resource-types.ts';
import type { KeyringReader, Store } from '../system/store/store.ts';
import { keyringReader } from '../system/store/stores.ts';
import type { Deps } from './deps.ts';

/** @param namespace the operator's */
export const installedKeyring = (
  objective: Cluster,
  namespace: string,
  clock: Pick<Clock, 'tick'>,
): KeyringReader =>
  keyringReader((signal) => objective.get(SECRETS, { namespace, name: KEY_SECRET.name }, signal), clock);

/**
 * @param stores the installation's, and that of the scenario which needs the key
 * @returns why there is no key, and the fix
 * @throws StoreError, KubeError
 */
export async function ensureRecoveryKey(
  { objective, namespace, keyring }: Deps<'objective' | 'namespace' | 'keyring'>,
  stores: readonly Store[],
  signal: AbortSignal,
): Promise<string | undefined> {
  if ((await keyring(signal)) !== undefined) return undefined;
  const { items } = await objective.list(SCENARIOS, {}, signal);
  const statuses = items.flatMap((one) => storedScenario(one).status ?? []);
  // A listed point may have no RecoveryPoint.
  const listed = statuses.flatMap(({ recoveryPoints = [] }) => recoveryPoints.flatMap(verifiedDigest));
  const trusted = new Set([...listed, ...(await verifiedDigests(objective, signal))]);
  const used = statuses.flatMap(({ recoveryKey }) => recoveryKey?.id ?? [])[0];
  let obstacle = used && `existing recovery points need the key ${used}`;
  for (const store of new Set(stores)) obstacle ??= await pointsOfOthers(store, trusted, signal);
  if (obstacle !== undefined)
    return `no recovery key is installed, and none is created because ${obstacle}. Install their key: kubectl -n ${namespace} create secret generic ${KEY_SECRET.name} --from-file=${KEY_SECRET.field}=recovery.key. If you do not have one, run kubectl dr key create recovery.key`;
  const key = await generateKey();
  const secret: KubeObject = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: KEY_SECRET.name },
    data: keySecretData({ keys: [key], trusted, unsaved: key.id }),
  };
  await createIfAbsent(secret, objective, signal);
  return undefined;
}

/** An installation that ran without a key may get one: its unsigned points stay restorable by their digests. */
async function pointsOfOthers(
  store: Store,
  trusted: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const manifests = await store.list(MANIFESTS, signal);
  let isOwn = manifests.length === 0;
  for (const key of manifests) {
    const file = await readManifest(store, nameOfKey(key), signal);
    if (file?.kind === 'other-key') return `${store.location} has recovery points of the key ${file.key}`;
    isOwn ||= file?.kind === 'valid' && trusted.has(file.point.digest);
    if (trusted.size === 0) break;
  }
  return isOwn ? undefined : `${store.location} has recovery points of another installation`;
}

/** The operator recorded these digests when it verified the points, so they vouch for them as a signature would. */
export async function verifiedDigests(objective: Cluster, signal: AbortSignal): Promise<ReadonlySet<string>> {
  // The key may be installed before the operator and its CRDs.
  const list = objective.list(RECOVERY_POINTS, {}, signal);
  const { items } = await unlessCode(list, 'NotFound', { items: [] });
  return new Set(items.flatMap((object) => verifiedDigest(storedPoint(object).status ?? {})));
}

const verifiedDigest = ({
  verifiedAt,
  digest,
}: Pick<RecoveryPointStatus, 'verifiedAt' | 'digest'>): readonly string[] =>
  verifiedAt === undefined || digest === undefined ? [] : [digest];
