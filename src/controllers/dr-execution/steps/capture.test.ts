import { expect, test } from 'vitest';
import { openPoint } from '../../../../test/support/dr-execution/world.ts';
import type { CaptureResult } from '../../../replication/engine.ts';
import { captureFresh } from './capture.ts';

const fresh: CaptureResult = { kind: 'captured', point: openPoint() };
const resumed: CaptureResult = { ...fresh, isResumed: true };
const lastCopyOf = (...results: CaptureResult[]) =>
  captureFresh(
    async () => results.shift() ?? resumed,
    async () => undefined,
  );

test('a backup that started while the application was still writing is never the final capture', async () => {
  expect(await lastCopyOf(resumed, fresh)).toBe(fresh);
  expect(await lastCopyOf(resumed, resumed)).toMatchObject({ kind: 'incomplete' });
});
