import { defineConfig } from 'vitest/config';
import { fileReporter } from './hack/test/reporter.ts';

/** Workers of e2e tests, each with a lab of its own; a lab that runs already is one. */
const LABS = process.env['ANTIPODE_E2E_LAB'] === 'attach' ? 1 : Number(process.env['ANTIPODE_E2E_LABS'] ?? 2);
/** The default leaves one to the test runner itself, which has little to do. */
const ALL_CORES = '100%';

/** A message that is cut off says nothing of a failure that nobody can repeat. */
const chaiConfig = { truncateThreshold: 0 };

/** Set by `hack/test/commands.ts`. */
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
          ],
          maxWorkers: ALL_CORES,
          testTimeout: 60_000,
        },
      },
      {
        test: {
          chaiConfig,
          globalSetup: ['test/e2e/setup.ts'],
          // More than the deadlines of all that one waits for: those say what did not come.
          testTimeout: 480_000,
          hookTimeout: 480_000,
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
      // Needs containers, see hack/kind/README.md.
      { test: { chaiConfig, name: 'kind', include: ['test/kind/**/*.test.ts'], maxWorkers: 1 } },
    ],
  },
});
