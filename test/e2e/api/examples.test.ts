/** The API server accepts every manifest in the documentation and in examples/ unchanged. */
import { beforeAll, describe, expect, it } from 'vitest';
import type { LabCluster } from '../../../hack/lab/types.ts';
import { textAt } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { documentedExamples, exampleFiles } from './examples.ts';
import { applyCrds } from './kubectl.ts';

const documented = await documentedExamples();
const files = await exampleFiles();
const examples = [...documented, ...files];
let objective: LabCluster;

beforeAll(async () => {
  objective = (await getLab()).objective;
  await applyCrds(objective);
});

describe('The documentation', () => {
  it('shows an example of each kind', () => {
    const shown = new Set(documented.map(({ kind }) => kind));

    expect([...shown].toSorted()).toEqual(['DRExecution', 'DRPolicy', 'DRScenario', 'RegionHealth']);
  });
});

describe('examples/', () => {
  it('has a DRExecution of each kind', () => {
    const kinds = new Set(files.flatMap(({ object }) => textAt(object, 'spec', 'kind') ?? []));

    expect([...kinds].toSorted()).toEqual(['Failback', 'Failover', 'Restore', 'Switchover', 'Test']);
  });
});

describe.each(examples.map((example) => [example.where, example] as const))('%s', (_where, example) => {
  it(`shows a ${example.kind} that is accepted`, async () => {
    const { namespace } = example;
    if (namespace !== undefined) {
      const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } };
      await objective.kubectl(['apply', '-f', '-'], { input: JSON.stringify(object) });
    }

    const args = ['apply', '--dry-run=server', '--validate=strict', '-f', '-'];

    await expect(objective.kubectl(args, { input: JSON.stringify(example.object) })).resolves.toContain(
      'antipode.dev',
    );
  });
});
