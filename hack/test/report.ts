/** Defines the result of each test file and formats the summary of a test run. */
import { z } from 'zod';

export const fileResults = z.array(
  z.object({
    file: z.string(),
    /** Includes imports and hooks, where end-to-end tests spend much of their time. */
    seconds: z.number(),
    passed: z.number(),
    failures: z.array(z.string()),
    /** JSON turns a value of NaN into null. */
    timings: z.array(z.object({ name: z.string(), value: z.number().nullable() })),
  }),
);
export type FileResult = z.infer<typeof fileResults>[number];

const MAX_LISTED_FILES = 20;
/** A failure message can contain whole objects. */
const MAX_MESSAGE_LENGTH = 2000;

/** Failures and totals come last, so that they survive when only the end of a log is kept. */
export function summarize(files: readonly FileResult[], notes: readonly string[]): string {
  const slowest = files.toSorted((a, b) => b.seconds - a.seconds).slice(0, MAX_LISTED_FILES);
  const failures = files.flatMap((result) =>
    result.failures.map((failure) => `\nFAILED ${result.file} > ${failure.slice(0, MAX_MESSAGE_LENGTH)}`),
  );
  return [
    '\nSlowest files:',
    ...slowest.map(({ file, seconds }) => `${seconds.toFixed(0).padStart(6)} s  ${file}`),
    ...failures,
    '',
    ...notes,
    `\n${files.reduce((sum, { passed }) => sum + passed, 0)} passed, ${failures.length} failed`,
  ].join('\n');
}
