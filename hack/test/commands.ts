/** Runs the project's development tools with their output on the terminal. */
import { spawn } from 'node:child_process';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type FileResult, fileResults } from './report.ts';

const RESULTS = 'test-results';
/** Trades memory and disk for time. The type checker and the linter are Go programs, and every worker loads the same modules. */
const TUNING = { GOGC: '400', NODE_COMPILE_CACHE: join(process.cwd(), 'node_modules', '.cache', 'compiled') };

/** @returns whether the program, which is `node` or in node_modules/.bin, exited with 0 */
export function runTool(
  [program = '', ...args]: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const child = spawn(program === 'node' ? process.execPath : join('node_modules', '.bin', program), args, {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...TUNING, ...process.env, ...variables },
    });
    child.once('error', reject);
    child.once('exit', (code) => resolve(code === 0));
  });
}

export interface Outcome {
  readonly ok: boolean;
  readonly files: readonly FileResult[];
}

/** Keeps the report in `test-results/NAME.json`. A missing report counts as a failed test. */
export async function runVitest(
  name: string,
  args: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<Outcome> {
  const report = join(RESULTS, `${name}.json`);
  await rm(report, { force: true });
  const ok = await runTool(['vitest', 'run', ...args], { ...variables, ANTIPODE_TEST_REPORT: report });
  try {
    const files = fileResults.parse(JSON.parse(await readFile(report, 'utf8')));
    return { ok: ok && files.every(({ failures }) => failures.length === 0), files };
  } catch (error) {
    const failures = [`Vitest left no report: ${String(error)}`];
    return { ok: false, files: [{ file: report, seconds: 0, passed: 0, failures, timings: [] }] };
  }
}
