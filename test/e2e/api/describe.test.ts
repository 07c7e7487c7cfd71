/** What `kubectl describe` prints for a healthy scenario. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { drScenarioSpec, drScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { storedStatus } from '../../../src/controllers/dr-scenario/status.ts';
import { releasedObjects } from '../../support/released.ts';
import { getLab } from '../lab.ts';
import { applyCrds } from './kubectl.ts';
import { scenario } from './manifests.ts';

const NAMESPACE = 'described';
const FIRST_SCREEN = 24;
let objective: LabCluster;

beforeAll(async () => {
  objective = (await getLab()).objective;
  await applyCrds(objective);
  await objective.kubectl(['create', 'namespace', NAMESPACE]);
});

afterAll(async () => {
  await objective.kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found']);
});

it('has the summary on the first screen, and no defaults', async () => {
  const [released] = await releasedObjects('b1b6eeb1', 'defaults/protected.yaml');
  const manifest = scenario({}, 'shop', NAMESPACE);
  const acceptedSpec = drScenarioSpec.parse(manifest.spec);
  const status = storedStatus({ ...drScenarioStatus.parse(released?.['status']), acceptedSpec });
  const apply = (object: object, ...args: readonly string[]) =>
    objective.kubectl(['apply', '--server-side', '-f', '-', ...args], { input: JSON.stringify(object) });
  await apply(manifest);
  await apply({ ...manifest, spec: undefined, status }, '--subresource=status');

  const lines = (await objective.kubectl(['-n', NAMESPACE, 'describe', 'drs', 'shop'])).trim().split('\n');

  expect(lines.slice(0, FIRST_SCREEN)).toContainEqual(
    expect.stringMatching(/About: +Protected; active in eu-west/),
  );
  expect(lines.length).toBeLessThanOrEqual(172);
});
