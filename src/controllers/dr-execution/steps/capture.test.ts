import { expect, test } from 'vitest';
import { openPoint } from '../../../../test/support/dr-execution/world.ts';
import type { CaptureResult } from '../../../replication/engine.ts';
import { captureAnew } from './capture.ts';

const fresh: CaptureResult = { kind: 'captured', point: openPoint() };
const resumed: CaptureResult = { ...fresh, isResumed: true };
const lastCopyOf = (...results: CaptureResult[]) =>
  captureAnew(
    async () => results.shift() ?? resumed,
    async () => undefined,
  );

test('a backup that was begun while the application still wrote is never the last copy', async () => {
  expect(await lastCopyOf(resumed, fresh)).toBe(fresh);
  expect(await lastCopyOf(resumed, resumed)).toMatchObject({ kind: 'incomplete' });
});
