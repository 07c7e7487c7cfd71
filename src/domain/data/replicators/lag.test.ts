import { expect, test } from 'vitest';
import { minutes } from '../../base/time.ts';
import { retrievalWarning } from './lag.ts';

test.each([
  ['GLACIER_IR', 1, undefined],
  ['GLACIER', 1, 'RetrievalTooSlow'],
  ['GLACIER', 6, undefined],
  ['DEEP_ARCHIVE', 6, 'RetrievalTooSlow'],
])('objects in %s with an RTO of %d hours give the warning %s', (storageClass, hours, reason) => {
  expect(retrievalWarning(new Map([[storageClass, 3]]), minutes(hours * 60))?.reason).toBe(reason);
});
