/** A signed report, with the status and the ConfigMap in which the operator publishes it. */
import { gzipSync } from 'node:zlib';
import { REPORT_KEYS } from '../../../src/api/v1alpha1/report-config-map.ts';
import { recordOf } from '../../../src/reporting/report/build-report.ts';
import { reportPage } from '../../../src/reporting/report/page/page.ts';
import { signReport } from '../../../src/reporting/report/signed-report.ts';
import { readPrivateKey } from '../../../src/system/signing/keys.ts';
import { makeKeyPair } from '../../../src/system/signing/system-keys.ts';
import { anObject } from '../objects.ts';
import { anEnded } from './execution.ts';

const NAME = 'antipode-report-fire';
const pack = (text: string): string => gzipSync(text).toString('base64');

/** Its HTML is always forged, because no download may use it. */
export const aReportConfigMap = (json: string, name = NAME) =>
  anObject('ConfigMap', `dr/${name}`, {
    binaryData: { [REPORT_KEYS.json]: pack(json), [REPORT_KEYS.html]: pack('<p>forged</p>') },
  });

/** Each call signs with a new key. */
export function aPublishedReport(execution = anEnded()) {
  const { privateKey, publicKey } = makeKeyPair();
  const key = readPrivateKey(privateKey);
  if (key === undefined) throw new Error('the generated key is invalid');
  const record = recordOf(execution, '1');
  const evidence = { state: 'Written', json: 'reports/fire.json', configMap: NAME, keyId: key.id } as const;
  const files = { json: signReport(record, key), html: reportPage(record, evidence) };
  return { key, publicKey, record, evidence, files, configMap: aReportConfigMap(files.json) };
}
