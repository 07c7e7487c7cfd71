import { expect, it } from 'vitest';
import { aPublishedReport, aReportConfigMap } from '../../../test/support/report/published.ts';
import { seal } from '../../system/signing/envelope.ts';
import { PAYLOAD_TYPE, signReport } from './signed-report.ts';
import { verifiedDownload } from './verified-download.ts';

const { key, record, evidence, files, configMap } = aPublishedReport();
const forger = aPublishedReport();
const owner = { ...record.execution, evidence };
const envelope = JSON.parse(files.json);
const payload = Buffer.from(envelope.payload, 'base64');
const withPayload = (changes: object): Buffer =>
  Buffer.from(JSON.stringify({ ...JSON.parse(payload.toString()), ...changes }));
const edited = withPayload({ warnings: [] }).toString('base64');
const signedFor = (name: string): string =>
  signReport({ ...record, execution: { ...record.execution, name, uid: 'other' } }, key);

it.each([
  ['replaced HTML', files.json],
  ['a second payload', files.json.replace(/\}\n$/, `,"payload":"${edited}"}`)],
  ['an unsigned field', JSON.stringify({ ...envelope, approved: true })],
  ['another key ID', files.json.replace(key.id, forger.key.id)],
])('returns the files that the operator wrote, despite %s', async (_, json) => {
  expect(await verifiedDownload(aReportConfigMap(json), owner)).toEqual({
    kind: 'verified',
    keyId: key.id,
    ...files,
  });
});

it.each([
  ['was edited', JSON.stringify({ ...envelope, payload: edited }), /signature is invalid/],
  ['has a truncated signature', files.json.replace(/"sig":"..../, '"sig":"'), /signature is invalid/],
  ['has no signature', JSON.stringify({ ...envelope, signatures: [] }), /no signed content/],
  ['is huge and incomplete', `{"payload":"${'A'.repeat(15 * 2 ** 20)}`, /no signed content/],
  ["has the forger's key and signature", forger.files.json.replace(forger.key.id, key.id), /operator's key/],
  [
    "has the right key and the forger's signature",
    seal(PAYLOAD_TYPE, payload, forger.key),
    /signature is invalid/,
  ],
  ['has a damaged key', seal(PAYLOAD_TYPE, withPayload({ publicKey: 'x' }), forger.key), /operator's key/],
  [
    'omits the key',
    seal(PAYLOAD_TYPE, withPayload({ publicKey: undefined }), forger.key),
    /--key public.pem/,
  ],
  ['was signed as another type', seal('other', payload, key), /signature is invalid/],
  ['has a later format', seal(PAYLOAD_TYPE, withPayload({ formatVersion: 2 }), key), /later version/],
  ['belongs to another execution', signedFor('flood'), /another execution, dr\/flood/],
  ['belongs to an earlier execution of the same name', signedFor('fire'), /dr\/fire with UID other/],
])('refuses a report that %s', async (_, json, message) => {
  expect(await verifiedDownload(aReportConfigMap(json), owner)).toEqual({
    kind: 'unavailable',
    message: expect.stringMatching(message),
  });
});

it('refuses a report if the status has no key fingerprint', async () => {
  expect(await verifiedDownload(configMap, { ...owner, evidence: { state: 'Written' } })).toEqual({
    kind: 'unavailable',
    message: expect.stringContaining('status.evidence.keyId'),
  });
});
