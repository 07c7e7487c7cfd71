import { expect, it } from 'vitest';
import { aScenario } from '../../../test/support/overview/fixtures.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { isLiveCopyAllowed } from './unprotected.ts';

it.each([
  ['*/*', true, false],
  ['sh*/data', true, false],
  ['team-*/*', false, false],
  ['shop/*', true, true],
])('%s accepts live copies of files: %s; of a database: %s', (pattern, files, database) => {
  const { replication } = drScenarioSpec.parse({
    ...aScenario().spec,
    replication: { volumes: { mover: { allowLiveCopy: [pattern] } } },
  });

  expect(isLiveCopyAllowed('shop/data', replication, 'Files')).toBe(files);
  expect(isLiveCopyAllowed('shop/data', replication, 'Database')).toBe(database);
});
