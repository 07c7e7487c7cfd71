/** Reports signed by a released version still verify. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RELEASED } from '../../test/support/released.ts';
import { readPublicKey } from './keys.ts';
import { readReport } from './signed-report.ts';

const read = (file: string) => readFileSync(join(RELEASED, 'd3d676b/reports', file), 'utf8');

it.each(['Failover', 'Test'])('a %s report of d3d676b verifies and keeps every field', (kind) => {
  const key = readPublicKey(read('public.pem'));
  if (key.kind !== 'key') throw new Error(key.message);
  const text = read(`${kind.toLowerCase()}.json`);
  const report = JSON.parse(Buffer.from(JSON.parse(text).payload, 'base64').toString());

  expect(report).toMatchObject({ formatVersion: 1, execution: { kind } });
  expect(readReport(text, key)).toMatchObject({ isGenuine: true, keyIds: [key.id], report });
});
