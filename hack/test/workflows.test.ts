import { readdirSync, readFileSync } from 'node:fs';
import { load } from 'js-yaml';
import { expect, it } from 'vitest';
import { arrayAt, fieldsAt, textAt } from '../../src/api/fields.ts';

const FOLDER = '.github/workflows';
const jobsOf = (file: string) => fieldsAt(load(readFileSync(`${FOLDER}/${file}`, 'utf8')), 'jobs') ?? {};

it('the weekly workflow has one job for each test file in test/kind', () => {
  const files = readdirSync('test/kind', { recursive: true, encoding: 'utf8' });

  const jobs = arrayAt(jobsOf('full-test.yaml'), 'kind', 'strategy', 'matrix', 'test');

  expect(jobs.map((name) => `${String(name)}.test.ts`).toSorted()).toEqual(
    files.filter((name) => name.endsWith('.test.ts')).toSorted(),
  );
});

it.each(readdirSync(FOLDER))('the test jobs of %s upload their results when they fail', (file) => {
  const uploads = (step: unknown): boolean =>
    textAt(step, 'uses') === './.github/actions/upload-results' &&
    textAt(step, 'if') === 'failure() || cancelled()';

  const without = Object.entries(jobsOf(file)).filter(
    ([name, job]) => name !== 'release' && !arrayAt(job, 'steps').some(uploads),
  );

  expect(without.map(([name]) => name)).toEqual([]);
});
