import { describe, expect, it } from 'vitest';
import { run, scenario, type World } from '../../test/support/cli/program.ts';

describe('antipode', () => {
  it.each<[string, readonly string[]]>([
    ['an unknown command', ['graphs']],
    ['an unknown option', ['graph', 'shop', '--colour']],
    ['no scenario', ['graph']],
    ['an unknown output format', ['graph', 'shop', '-o', 'svg']],
    ['no file', ['plan']],
  ])('exits with 2 and prints an error for %s', async (_, args) => {
    const { code, stdout, stderr } = await run(args);

    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(/^error: /);
  });

  it('keeps its last message on one line', async () => {
    const { stderr } = await run(['plan', '-f', 'a\nsecond line']);

    expect(stderr).toMatch(/^antipode: a second line .*\n$/);
  });

  it('prints its version', async () => {
    expect(await run(['--version'])).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^\d+\.\d+\.\d+\n$/),
    });
  });

  it('prints its help and exits with 0', async () => {
    const { code, stdout } = await run(['--help']);

    expect(code).toBe(0);
    expect(stdout).toMatch(/^ {2}graph /m);
  });

  it.each<[string, World & { args?: readonly string[] }, RegExp]>([
    [
      'there is no kubeconfig',
      { environment: { HOME: '/nobody' } },
      /no kubeconfig at .*pass --kubeconfig FILE/,
    ],
    ['the context is unknown', { args: ['--context', 'x'] }, /has no context "x"/],
    ['there is no such scenario', { objective: [] }, /no DRScenario dr\/shop.*kubectl get drscenarios -A/],
    [
      'there is no recovery point yet',
      { objective: [scenario({ status: {} })] },
      /no graph yet; it is published with the first recovery point/,
    ],
    [
      'the graph was not published',
      { objective: [scenario()] },
      /ConfigMap dr\/antipode-graph-shop is missing/,
    ],
    ['the user may not read it', { options: { forbidden: ['ConfigMap'] } }, /ask a cluster administrator/],
    ['-n names another namespace', { args: ['-n', 'other'] }, /no DRScenario other\/shop/],
  ])('exits with 1 and explains the problem when %s', async (_, { args = [], ...world }, message) => {
    const { code, stdout, stderr } = await run(['graph', 'shop', ...args], world);

    expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
    expect(stderr).toMatch(message);
    expect(stderr).not.toContain('hunter2');
  });
});
