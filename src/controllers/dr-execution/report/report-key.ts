/**
 * Loads the key that signs reports from a Secret in the operator's namespace, and creates it on first use.
 * The Secret is read for every report, so a replaced key takes effect immediately.
 */

import { textAt } from '../../../api/fields.ts';
import { isKubeError } from '../../../system/kube/errors.ts';
import { createIfAbsent, secretReader } from '../../../system/kube/requests.ts';
import { type KeyTexts, readPrivateKey, type SigningKey } from '../../../system/signing/keys.ts';
import type { Deps } from '../../deps.ts';

export const REPORT_KEY_SECRET = 'antipode-report-key';
const PRIVATE = 'private.pem';
const PUBLIC = 'public.pem';

/** No usable signing key is available. The message includes the remedy. */
export class ReportKeyError extends Error {
  override readonly name = 'ReportKeyError';
  readonly code = 'ReportKeyUnusable';
}

export interface ReportKeyDeps extends Deps<'objective' | 'namespace'> {
  readonly makeKeyPair: () => KeyTexts;
}

/** @throws ReportKeyError, KubeError */
export async function reportKey(
  { objective, namespace, makeKeyPair }: ReportKeyDeps,
  signal: AbortSignal,
): Promise<SigningKey> {
  const read = secretReader(objective, namespace);
  const data = await read(REPORT_KEY_SECRET, signal);
  if (data !== undefined) return parseKey(data, namespace);
  const { privateKey, publicKey } = makeKeyPair();
  const pair = { [PRIVATE]: btoa(privateKey), [PUBLIC]: btoa(publicKey) };
  const metadata = { name: REPORT_KEY_SECRET, namespace };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, type: 'Opaque', data: pair };
  try {
    await createIfAbsent(secret, objective, signal);
  } catch (error) {
    if (!isKubeError(error, 'Forbidden')) throw error;
    throw new ReportKeyError(
      `cannot sign reports: the operator is not allowed to create Secret ${namespace}/${REPORT_KEY_SECRET}. To grant the RBAC permission, upgrade its chart (${error.message})`,
      { cause: error },
    );
  }
  // Read it back, because another replica may have created it first.
  return parseKey(await read(REPORT_KEY_SECRET, signal), namespace);
}

function parseKey(data: unknown, namespace: string): SigningKey {
  const text = Buffer.from(textAt(data, PRIVATE) ?? '', 'base64').toString('utf8');
  const key = readPrivateKey(text);
  if (key !== undefined) return key;
  throw new ReportKeyError(
    `cannot sign reports: ${PRIVATE} in Secret ${namespace}/${REPORT_KEY_SECRET} is not a PEM-encoded Ed25519 key. Store a valid key, or delete the Secret to generate a new one`,
  );
}
