/**
 * Custom resources that only produce Secrets. In the recovery region they can fail for good: the cluster has another
 * sealing key, or the vault was in the lost region. The recovery point has the Secrets, so that must not block it. Pure.
 */

import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Millis } from '../../base/time.ts';
import { kindOf } from '../../objects/kinds.ts';
import { conditionOf } from '../../objects/status.ts';
import { OPERATOR_STATUS_TIMEOUT } from './operator-managed.ts';

/** Each kind, with the field of its spec that names the Secret if that is not named after it. */
const PROVIDERS: ReadonlyMap<string, readonly string[] | undefined> = new Map([
  ['SealedSecret.bitnami.com', undefined],
  ['ExternalSecret.external-secrets.io', ['target', 'name']],
  ['VaultStaticSecret.secrets.hashicorp.com', ['destination', 'name']],
  ['OnePasswordItem.onepassword.com', undefined],
]);

/** These produce nothing themselves. A provider that needs one and has no copied Secret still waits. */
const STORES: ReadonlySet<string> = new Set([
  'SecretStore.external-secrets.io',
  'ClusterSecretStore.external-secrets.io',
  'VaultAuth.secrets.hashicorp.com',
  'VaultConnection.secrets.hashicorp.com',
]);

/** Whether the Sealed Secrets controller has reported that it cannot decrypt this object. */
export const isUnsealable = (live: KubeObject): boolean =>
  live.kind === 'SealedSecret' && conditionOf(live, 'Synced')?.status === 'False';

/**
 * Whether to stop waiting for an object that is not ready.
 * @param waited the time since it was restored
 */
export function mayUseCopiedSecrets(
  live: KubeObject,
  waited: Millis,
  point: { object(key: string): KubeObject | undefined },
): boolean {
  const kind = kindOf(live);
  if (waited < OPERATOR_STATUS_TIMEOUT && !isUnsealable(live)) return false;
  if (!PROVIDERS.has(kind)) return STORES.has(kind);
  const path = PROVIDERS.get(kind);
  const name = (path && textAt(live, 'spec', ...path)) ?? live.metadata.name;
  return point.object(`Secret/${live.metadata.namespace}/${name}`) !== undefined;
}
