import { describe, expect, it } from 'vitest';
import { kubeconfigText } from '../../test/support/cli/clusters.ts';
import { instant } from '../domain/time.ts';
import { chooseConnection } from './objective.ts';

const now = instant(Date.parse('2026-06-01T00:00:00Z'));
const files: Readonly<Record<string, string>> = {
  '/second': kubeconfigText,
  '/home/me/.kube/config': kubeconfigText,
  '/broken': 'not: [yaml',
};

const choose = (environment: { KUBECONFIG?: string; HOME?: string }, kubeconfig?: string, context?: string) =>
  chooseConnection({ kubeconfig, context, environment, read: async (path) => files[path] }, now);

describe('the kubeconfig', () => {
  it('comes from --kubeconfig, else the first existing file in KUBECONFIG, else the home directory', async () => {
    const found = { kind: 'connection', connection: { host: 'objective.example:6443' }, namespace: 'dr' };

    expect(await choose({}, '/second')).toMatchObject(found);
    expect(await choose({ KUBECONFIG: '/first:/second', HOME: '/nobody' })).toMatchObject(found);
    expect(await choose({ KUBECONFIG: '', HOME: '/home/me' })).toMatchObject(found);
  });

  it('is used with the context from --context and the namespace of that context', async () => {
    expect(await choose({}, '/second', 'elsewhere')).toMatchObject({
      context: 'elsewhere',
      namespace: 'other',
    });
  });

  it.each<[string, Parameters<typeof choose>, string]>([
    ['missing', [{ KUBECONFIG: '/first' }], 'no kubeconfig at /first: pass --kubeconfig FILE'],
    ['not configured anywhere', [{}], 'no kubeconfig: pass --kubeconfig FILE'],
    ['not YAML', [{}, '/broken'], 'kubeconfig /broken: not valid YAML (line 1)'],
    [
      'missing the requested context',
      [{}, '/second', 'x'],
      'kubeconfig /second: current-context names a context',
    ],
  ])('is reported with a remedy when it is %s', async (_, args, message) => {
    expect(await choose(...args)).toMatchObject({
      kind: 'problem',
      message: expect.stringContaining(message),
    });
  });
});
