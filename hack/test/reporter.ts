/** A Vitest reporter that writes one result per file. Vitest's own JSON report omits the time spent in hooks. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Reporter, TestModule } from 'vitest/node';
import type { FileResult } from './report.ts';

export function fileReporter(path: string): Reporter {
  return {
    onTestRunEnd: async (modules) => {
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, JSON.stringify(modules.map(resultOf), undefined, 2));
    },
  };
}

function resultOf(module: TestModule): FileResult {
  const tests = [...module.children.allTests()];
  const { collectDuration, duration } = module.diagnostic();
  const hookErrors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
  // A failed hook skips its tests. Any other skipped test is a failure of its own.
  const failed = tests.filter((test) =>
    hookErrors.length > 0 ? test.result().state === 'failed' : test.result().state !== 'passed',
  );
  return {
    file: module.relativeModuleId,
    seconds: (collectDuration + duration) / 1000,
    passed: tests.filter((test) => test.result().state === 'passed').length,
    failures: [
      ...hookErrors.map(({ stack, message }) => stack ?? message),
      ...failed.map((test) => {
        const { state, errors = [] } = test.result();
        return [`${test.fullName}: ${state}`, ...errors.map(({ stack, message }) => stack ?? message)].join(
          '\n',
        );
      }),
    ],
    timings: tests.flatMap((test) => test.meta().timings ?? []),
  };
}
