import { describe, expect, it } from 'vitest';
import { run, scenario } from '../../../test/support/cli/program.ts';

const objective = [scenario(), scenario({ metadata: { name: 'blog' } })];
const candidates = async (...words: readonly string[]) => {
  const { code, stdout } = await run(['__complete', ...words], { objective });
  expect(code).toBe(0);
  return stdout
    .trimEnd()
    .split('\n')
    .map((line) => line.split('\t')[0]);
};

describe('completion', () => {
  it.each<[string, readonly string[], readonly string[]]>([
    ['commands', ['re'], ['restore', 'resume', 'retry', 'report', 'recover', 'region', 'restic', ':4']],
    ['scenarios', ['status', ''], ['shop', 'blog', ':4']],
    ['scenarios with the typed prefix', ['test', '--reason', 'audit', 'b'], ['blog', ':4']],
    ['no scenarios from another namespace', ['test', '-n', 'other', ''], [':4']],
    ['options', ['points', 'shop', '--kub'], ['--kubeconfig', ':4']],
    ['values of an option', ['graph', 'shop', '-o', 'm'], ['mermaid', ':4']],
    ['files', ['report', 'verify', ''], [':0']],
    ['shells', ['completion', 'z'], ['zsh', ':4']],
  ])('offers %s', async (_, words, expected) => {
    expect(await candidates(...words)).toEqual(expected);
  });

  it('offers nothing and prints no error when the cluster cannot be queried', async () => {
    const world = { objective, options: { forbidden: ['DRScenario'] } };

    expect(await run(['__complete', 'status', ''], world)).toMatchObject({
      code: 0,
      stdout: ':4\n',
      stderr: '',
    });
  });

  it.each(['bash', 'zsh', 'fish'])('has a script for %s', async (shell) => {
    const { code, stdout } = await run(['completion', shell]);

    expect(code).toBe(0);
    expect(stdout).toContain('antipode __complete');
  });
});
