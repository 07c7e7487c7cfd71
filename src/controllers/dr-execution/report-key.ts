/**
 * The key that signs reports: a Secret in the operator's namespace, made when it
 * is first needed. It is read for each report, so one that people put in its
 * place is used at once.
 */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { createUnlessThere } from '../../kube/create-unless-there.ts';
import { KubeError } from '../../kube/errors.ts';
import { secretReader } from '../../kube/secrets.ts';
import { type KeyTexts, readPrivateKey, type SigningKey } from '../../report/keys.ts';

export const REPORT_KEY_SECRET = 'antipode-report-key';
const PRIVATE = 'private.pem';
const PUBLIC = 'public.pem';

/** There is no key to sign with; the message says what to do. */
export class ReportKeyError extends Error {
  override readonly name = 'ReportKeyError';
  readonly code = 'ReportKeyUnusable';
  readonly retry = 'backoff';
}

export interface ReportKeyDeps {
  readonly objective: Cluster;
  /** Of the operator. */
  readonly namespace: string;
  readonly makeKeyPair: () => KeyTexts;
}

/** @throws ReportKeyError, KubeError */
export async function reportKey(
  { objective, namespace, makeKeyPair }: ReportKeyDeps,
  signal: AbortSignal,
): Promise<SigningKey> {
  const read = secretReader(objective, namespace);
  const data = await read(REPORT_KEY_SECRET, signal);
  if (data !== undefined) return keyIn(data, namespace);
  try {
    await createUnlessThere(secretOf(makeKeyPair(), namespace), objective, signal);
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 'Forbidden') throw error;
    throw new ReportKeyError(
      `reports wait for Secret ${namespace}/${REPORT_KEY_SECRET}, which the operator may not make: upgrade its chart, whose Role allows it (${error.message})`,
      { cause: error },
    );
  }
  // Another replica may have been first: what is there counts.
  return keyIn(await read(REPORT_KEY_SECRET, signal), namespace);
}

function keyIn(data: unknown, namespace: string): SigningKey {
  const text = Buffer.from(textAt(data, PRIVATE) ?? '', 'base64').toString('utf8');
  const key = readPrivateKey(text);
  if (key !== undefined) return key;
  throw new ReportKeyError(
    `reports wait, because ${PRIVATE} of Secret ${namespace}/${REPORT_KEY_SECRET} is no Ed25519 key in PEM: put the right one there, or delete the Secret to have a new key made`,
  );
}

const secretOf = ({ privateKey, publicKey }: KeyTexts, namespace: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: REPORT_KEY_SECRET, namespace },
  type: 'Opaque',
  data: {
    [PRIVATE]: Buffer.from(privateKey).toString('base64'),
    [PUBLIC]: Buffer.from(publicKey).toString('base64'),
  },
});
