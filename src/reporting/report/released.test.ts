/** Reports signed by a released version still verify. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RELEASED } from '../../../test/support/released.ts';
import { readPublicKey } from '../../system/signing/keys.ts';
import { readReport } from './signed-report.ts';

const read = (file: string) => readFileSync(join(RELEASED, file), 'utf8');

const stored = (version: string, file: string) =>
  `bucket/antipode/reports/dr.compat-${version}/compat-${version}-${file}.json`;

it.each([
  ['Failover', 'd3d676b', 'reports/failover.json', 'reports/public.pem'],
  ['Test', 'd3d676b', 'reports/test.json', 'reports/public.pem'],
  ['Capture', '38a3c196', stored('38a3c196', '1941-42a76c61'), 'report-public.pem'],
  ['Switchover', '38a3c196', stored('38a3c196', '9351-f04488d0'), 'report-public.pem'],
  ['Capture', '816c95d6', stored('816c95d6', '6568-1f109496'), 'report-public.pem'],
  ['Switchover', '816c95d6', stored('816c95d6', '24662-b86289b9'), 'report-public.pem'],
  ['Capture', 'b1b6eeb1', stored('b1b6eeb1', '18124-d93bbda9'), 'report-public.pem'],
  ['Switchover', 'b1b6eeb1', stored('b1b6eeb1', '2186-dda8e498'), 'report-public.pem'],
])('a %s report of %s verifies and keeps every field', (kind, version, file, keyFile) => {
  const key = readPublicKey(read(join(version, keyFile)));
  if (key.kind !== 'key') throw new Error(key.message);
  const text = read(join(version, file));
  const report = JSON.parse(Buffer.from(JSON.parse(text).payload, 'base64').toString());

  expect(report).toMatchObject({ formatVersion: 1, execution: { kind } });
  expect(readReport(text, key)).toMatchObject({ isGenuine: true, keyIds: [key.id], report });
});
