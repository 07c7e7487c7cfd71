import { readFileSync } from 'node:fs';
import { load } from 'js-yaml';
import { expect, test } from 'vitest';
import { partialCluster } from '../../../test/support/region.ts';
import { arrayAt, textAt } from '../../api/fields.ts';
import { toObject } from '../../system/kube/client/wire.ts';
import { cacheFromStatus } from './cache.ts';
import { readSubject } from './gather.ts';
import { passRecordOf } from './passed-probes.ts';

const released = new URL(
  '../../../test/fixtures/released/b1b6eeb1/defaults/regionhealth.yaml',
  import.meta.url,
);

test('after an upgrade, the probes that have passed are still known', async () => {
  const items = arrayAt(load(readFileSync(released, 'utf8')), 'items');
  const region = toObject(items.find((item) => textAt(item, 'metadata', 'name') === 'eu-west'));
  const objective = partialCluster('objective', { get: async () => region });
  const subject = await readSubject({ name: 'eu-west' }, objective, new AbortController().signal);
  if (subject.kind !== 'valid') throw new Error(`the region is ${subject.kind}`);

  const proofs = cacheFromStatus(subject, 'operator').proofs;

  expect(subject.probes.map((probe) => passRecordOf(proofs, probe))).toEqual(['passed', 'passed', 'passed']);
  const [probe] = subject.probes;
  expect(probe && passRecordOf(proofs, { ...probe, asked: 'something else' })).toBe('changed');
});
