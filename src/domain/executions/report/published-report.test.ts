import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { objectName } from '../../../api/v1alpha1/common.ts';
import type { EvidenceStatus } from '../../../api/v1alpha1/dr-execution-report.ts';
import { reportConfigMapName } from '../../../api/v1alpha1/report-config-map.ts';
import { locateReport, unpackReport } from './published-report.ts';

const stored: EvidenceStatus = { state: 'Written', json: 'reports/a.json', html: 'reports/a.html' };
const published = { ...stored, configMap: 'antipode-report-a' };
const withJson = (bytes: Buffer) => ({ binaryData: { 'report.json.gz': bytes.toString('base64') } });

it.each<[string, EvidenceStatus | undefined, RegExp]>([
  ['predates reports', undefined, /no signed report/],
  ['has no store', { state: 'None', message: 'no store' }, /no signed report: no store/],
  [
    'is still writing it',
    { state: 'Waiting', message: 'bucket is down' },
    /not available yet: bucket is down/,
  ],
  ['is from an earlier release', stored, /not published.*reports\/a\.json and reports\/a\.html/],
  ['could not publish it', { ...stored, message: 'too large' }, /too large.*reports\/a\.json/],
])('explains why there is no download if the execution %s', (_, evidence, message) => {
  expect(locateReport(evidence)).toEqual({ kind: 'unavailable', message: expect.stringMatching(message) });
});

it('unpacks a file unchanged', async () => {
  expect(await unpackReport(withJson(gzipSync('{"ü":1}\n')), 'json', published)).toEqual({
    kind: 'file',
    text: '{"ü":1}\n',
  });
});

it.each<[string, unknown, RegExp]>([
  ['was deleted', undefined, /has been deleted.*reports\/a\.json/],
  ['is empty', {}, /has no key report\.json\.gz/],
  ['is not gzip', withJson(Buffer.from('text')), /is damaged/],
  ['unpacks to too much', withJson(gzipSync(Buffer.alloc(17 * 2 ** 20))), /unpacks to more than/],
])('reports a ConfigMap that %s', async (_, configMap, message) => {
  expect(await unpackReport(configMap, 'json', published)).toEqual({
    kind: 'unavailable',
    message: expect.stringMatching(message),
  });
});

it('gives the longest execution name a valid ConfigMap name', () => {
  const name = reportConfigMapName(`${'a'.repeat(199)}.${'b'.repeat(53)}`, '3fa85f64-5717');

  expect(objectName.safeParse(name).success).toBe(true);
  expect(name).toMatch(/a-3fa85f64$/);
});
