/**
 * Tests never assert how long something took, because a busy machine would fail them. They record the
 * measurement instead, and `make bench NAME=timing` compares it with its limit in `test/bench/timing.ts`.
 */
import { TestRunner } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    timings?: readonly { readonly name: string; readonly value: number }[];
  }
}

/** Attaches a measurement to the report of the running test. */
export function recordTiming(name: string, value: number): void {
  const test = TestRunner.getCurrentTest();
  if (test === undefined) throw new Error(`"${name}" was recorded outside a test`);
  test.meta.timings = [...(test.meta.timings ?? []), { name, value }];
}
