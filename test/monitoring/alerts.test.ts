/** Runs each file in `alerts` as a promtool unit test. On failure, promtool prints the expected and actual alerts. */
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../hack/harness/add-on.ts';

const FOLDER = join(import.meta.dirname, 'alerts');
const run = promisify(execFile);

let promtool: string;
beforeAll(async () => {
  promtool = (await addOnPrograms(['promtool'], console.log))('promtool');
}, ADD_ON_TIMEOUT_MS);

test.each(readdirSync(FOLDER))('the alerts fire when they should, and only then: %s', async (file) => {
  const { stdout } = await run(promtool, ['test', 'rules', join(FOLDER, file)]);

  expect(stdout).toContain('SUCCESS');
});
