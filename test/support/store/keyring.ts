/** Recovery keys for tests. */

import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import type { Keyring, RecoveryKey } from '../../../src/domain/objects/point-format/recovery-key.ts';
import type { Store } from '../../../src/system/store/store.ts';

export async function aKey(): Promise<RecoveryKey> {
  const secret = await generateX25519Identity();
  return { secret, id: await identityToRecipient(secret) };
}

export const keyringOf = (keys: Keyring['keys'], trusted: readonly string[] = []): Keyring => ({
  keys,
  trusted: new Set(trusted),
});

export const withKeyring = (store: Store, keyring: Keyring): Store => ({
  ...store,
  keyring: async () => keyring,
});

/** The same object each time, as from an unchanged Secret. */
const TEST_KEYRING = keyringOf([TEST_KEY]);

/** Gives a store the tests' key, unless it has a keyring of its own. */
export const withTestKey = (store: Store): Store => ({ keyring: async () => TEST_KEYRING, ...store });

/** As in an installation that has no key yet, which opens unsigned points. */
export const withoutKey = (store: Store): Store => ({ ...store, keyring: async () => undefined });
