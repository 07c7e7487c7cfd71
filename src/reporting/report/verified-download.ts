/**
 * Turns a report's ConfigMap into the files that a user downloads. Anyone who can write ConfigMaps in the namespace
 * controls its content, so trust comes only from the DRExecution: its UID, and the key fingerprint that the operator
 * recorded in its status. The ConfigMap's HTML is not signed, so the page is rendered again from the verified report.
 */
import type { EvidenceStatus } from '../../api/v1alpha1/dr-execution-report.ts';
import {
  type ReportUnavailable,
  reportUnavailable,
  storeHint,
  unpackReport,
} from '../../domain/executions/report/published-report.ts';
import { envelopeText, isSignedBy } from '../../system/signing/envelope.ts';
import { EXPORT_PUBLIC_KEY, type PublicKey, readPublicKey } from '../../system/signing/keys.ts';
import { reportPage } from './page/page.ts';
import { PAYLOAD_TYPE, readReport } from './signed-report.ts';

export interface ReportOwner {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string | undefined;
  readonly evidence: EvidenceStatus;
}

export type VerifiedDownload =
  | { readonly kind: 'verified'; readonly keyId: string; readonly json: string; readonly html: string }
  | ReportUnavailable;

/**
 * @param configMap the ConfigMap that the evidence names, or undefined if it does not exist
 * @param givenKey replaces the key in the report, and must have the recorded fingerprint too
 */
export async function verifiedDownload(
  configMap: unknown,
  { namespace, name, uid, evidence }: ReportOwner,
  givenKey?: Extract<PublicKey, { kind: 'key' }>,
): Promise<VerifiedDownload> {
  const refused = (cause: string, action = storeHint(evidence)): ReportUnavailable =>
    reportUnavailable(
      `The report in ConfigMap ${evidence.configMap} ${cause}. It was not downloaded. ${action}`,
    );
  const file = await unpackReport(configMap, 'json', evidence);
  if (file.kind === 'unavailable') return file;
  const { keyId } = evidence;
  if (keyId === undefined) return refused('cannot be verified: the execution has no status.evidence.keyId');
  if (givenKey !== undefined && givenKey.id !== keyId)
    return refused(
      `cannot be verified with the key ${givenKey.id}`,
      `The execution's status names the key ${keyId}`,
    );
  const parts = signedParts(file.text);
  if (parts === undefined) return refused('is damaged or was replaced: it has no signed content');
  const { payload, sig, embeddedKey } = parts;
  const key = givenKey ?? embeddedKey;
  // A forger can omit the key too, so reports of earlier releases get no exception.
  if (key === undefined)
    return refused(
      'cannot be verified, because it has no public key: it was written before Antipode 0.3.0, or was replaced',
      `Run: kubectl dr report ${name} -n ${namespace} --download . --key public.pem. An administrator can export the key with: ${EXPORT_PUBLIC_KEY}`,
    );
  if (key.kind === 'invalid' || key.id !== keyId)
    return refused(`was replaced: it does not have the operator's key ${keyId}`);
  if (!isSignedBy({ payloadType: PAYLOAD_TYPE, payload, signatures: [{ sig }] }, key.key))
    return refused('was modified: its signature is invalid');
  // Rebuilding the envelope drops unsigned additions, such as a second payload that other tools would read.
  const json = envelopeText({
    payload: payload.toString('base64'),
    payloadType: PAYLOAD_TYPE,
    signatures: [{ keyid: keyId, sig: sig.toString('base64') }],
  });
  const read = readReport(json);
  if (read.kind === 'invalid') return refused(read.message);
  const { execution } = read.report;
  if (execution.uid !== uid)
    return refused(
      `belongs to another execution, ${execution.namespace}/${execution.name} with UID ${execution.uid}`,
    );
  return {
    kind: 'verified',
    keyId,
    json,
    html: reportPage(read.report, { json: evidence.json ?? '', keyId }),
  };
}

/** Avoids parsing unverified JSON: megabytes of empty objects would exhaust the memory of the shared console. */
function signedParts(text: string) {
  const [, body] = /"payload":"([^"]*)"/.exec(text) ?? [];
  const [, sig] = /"sig":"([^"]*)"/.exec(text) ?? [];
  if (body === undefined || sig === undefined) return undefined;
  const payload = Buffer.from(body, 'base64');
  const [, key] = /^\{"publicKey":"([^"]{0,1024})"/.exec(payload.toString('latin1')) ?? [];
  return {
    payload,
    sig: Buffer.from(sig, 'base64'),
    embeddedKey: key === undefined ? undefined : readPublicKey(key),
  };
}
