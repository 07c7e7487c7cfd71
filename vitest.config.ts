import { defineConfig } from 'vitest/config';
import { fileReporter } from './hack/test/reporter.ts';

/** The number of e2e workers. Each has its own lab, so attaching to a running lab allows only one. */
const LABS = process.env['ANTIPODE_E2E_LAB'] === 'attach' ? 1 : Number(process.env['ANTIPODE_E2E_LABS'] ?? 2);
/** By default Vitest reserves a core for the test runner, which is mostly idle. */
const ALL_CORES = '100%';

/** Never truncate assertion messages: they may be the only record of a failure that cannot be reproduced. */
const chaiConfig = { truncateThreshold: 0 };

/** Set by `hack/test/commands.ts` and the weekly workflow. */
const REPORT = process.env['ANTIPODE_TEST_REPORT'];

export default defineConfig({
  test: {
    reporters: REPORT === undefined ? ['default'] : ['default', fileReporter(REPORT)],
    coverage: { provider: 'v8', include: ['src/**'], reporter: ['text-summary', 'json-summary'] },
    projects: [
      {
        test: {
          chaiConfig,
          name: 'unit',
          setupFiles: ['test/seed.ts'],
          // Loading the modules again for each file takes longer than the tests. A test must undo global changes.
          isolate: false,
          unstubEnvs: true,
          include: [
            'src/**/*.test.ts',
            'hack/**/*.test.ts',
            'console/**/*.test.ts',
            'test/support/**/*.test.ts',
            'test/faults/**/*.test.ts',
            'test/simulation/**/*.test.ts',
          ],
          maxWorkers: ALL_CORES,
          testTimeout: 60_000,
        },
      },
      {
        test: {
          chaiConfig,
          globalSetup: ['test/e2e/setup.ts'],
          // Longer than the timeouts inside the tests, whose errors name the condition that was not met.
          testTimeout: 480_000,
          hookTimeout: 480_000,
          // On a busy machine, one run of kubectl takes longer than the default of a second.
          expect: { poll: { timeout: 30_000 } },
          name: 'e2e',
          include: ['test/e2e/**/*.test.ts'],
          maxWorkers: LABS,
          sequence: { groupOrder: 1 },
        },
      },
      // Alerts and the dashboard, on a real Prometheus. The first run builds it.
      {
        test: {
          chaiConfig,
          name: 'monitoring',
          include: ['test/monitoring/**/*.test.ts'],
          testTimeout: 60_000,
        },
      },
      // Every page in a real browser, which has to be installed.
      {
        test: {
          chaiConfig,
          name: 'console',
          include: ['test/console/**/*.test.ts'],
          maxWorkers: ALL_CORES,
          testTimeout: 120_000,
        },
      },
      // The database profiles against real servers, see test/databases/README.md.
      {
        test: {
          chaiConfig,
          name: 'databases',
          include: ['test/databases/**/*.test.ts'],
          // Each site has its own network, and most of the time is spent waiting for locks to expire.
          maxWorkers: 4,
          testTimeout: 600_000,
          hookTimeout: 600_000,
        },
      },
      // Needs containers, see hack/kind/README.md.
      { test: { chaiConfig, name: 'kind', include: ['test/kind/**/*.test.ts'], maxWorkers: 1 } },
    ],
  },
});
