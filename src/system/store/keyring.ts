/** Reads the recovery key from the operator's Secret. */

import type { KubeObject } from '../../api/object.ts';
import { between, type Clock, seconds, type Tick } from '../../domain/base/time.ts';
import { type Keyring, parseKeySecret } from '../../domain/objects/point-format/recovery-key.ts';
import { type KeyringReader, StoreError } from './store.ts';

/** Short, because recovery points get the earlier key for this long after a rotation. */
const CACHE_TTL = seconds(2);

/** A missing key is not cached, so that one which has just been created is found. */
export function keyringReader(
  readSecret: (signal: AbortSignal) => Promise<KubeObject | undefined>,
  clock: Pick<Clock, 'tick'>,
): KeyringReader {
  let cached: { readonly text: string; readonly keyring: Keyring; readonly at: Tick } | undefined;
  return async (signal) => {
    if (cached !== undefined && between(cached.at, clock.tick()) < CACHE_TTL) return cached.keyring;
    const secret = await readSecret(signal);
    if (secret === undefined) return undefined;
    const text = JSON.stringify([secret['data'], secret.metadata.annotations]);
    // An unchanged Secret gives the same object, which tells callers that their caches are still valid.
    const keyring = cached?.text === text ? cached.keyring : await parseKeySecret(secret);
    if (typeof keyring === 'string') throw new StoreError('StoreMisconfigured', keyring);
    cached = { text, keyring, at: clock.tick() };
    return keyring;
  };
}
