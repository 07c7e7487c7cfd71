import { describe, expect, it } from 'vitest';
import { kubeconfigText } from '../../../test/support/cli/clusters.ts';
import { instant } from '../../domain/base/time.ts';
import { chooseConnection, chooseRegionConnection } from './objective.ts';

const now = instant(Date.parse('2026-06-01T00:00:00Z'));
const files: Readonly<Record<string, string>> = {
  '/second': kubeconfigText,
  '/home/me/.kube/config': kubeconfigText,
  '/empty': '',
  '/contexts/only': JSON.stringify({
    'current-context': 'mine',
    contexts: [
      { name: 'mine', context: { cluster: 'c', user: 'me' } },
      { name: 'elsewhere', context: { cluster: 'c', user: 'u', namespace: 'first' } },
    ],
  }),
  '/users/only': JSON.stringify({ users: [{ name: 'me', user: { exec: { command: './log-in' } } }] }),
  '/broken': 'not: [yaml',
};

const choose = (environment: Record<string, string>, kubeconfig?: string, context?: string) =>
  chooseConnection({ kubeconfig, context, environment, read: async (path) => files[path] }, now);

describe('the kubeconfig', () => {
  it('comes from --kubeconfig, else KUBECONFIG, else the home directory', async () => {
    const found = { kind: 'connection', connection: { host: 'objective.example:6443' }, namespace: 'dr' };

    expect(await choose({}, '/second')).toMatchObject(found);
    expect(await choose({ KUBECONFIG: '/first:/second', HOME: '/nobody' })).toMatchObject(found);
    expect(await choose({ KUBECONFIG: '', HOME: '/home/me' })).toMatchObject(found);
    expect(await choose({ USERPROFILE: '/home/me' })).toMatchObject(found);
  });

  it('is used with the context from --context and the namespace of that context', async () => {
    expect(await choose({}, '/second', 'elsewhere')).toMatchObject({
      context: 'elsewhere',
      namespace: 'other',
    });
  });

  it('is merged from all files in KUBECONFIG, and the first definition of a name wins', async () => {
    const KUBECONFIG = '/empty:/contexts/only:/missing:/users/only:/second';

    expect(await choose({ KUBECONFIG }, undefined, 'main')).toMatchObject({ namespace: 'dr' });
    expect(await choose({ KUBECONFIG }, undefined, 'elsewhere')).toMatchObject({ namespace: 'first' });
    expect(await choose({ KUBECONFIG })).toMatchObject({
      context: 'mine',
      // A path is relative to the file that contains it.
      connection: { kubeConfig: { users: [{ exec: { command: '/users/log-in' } }] } },
    });
  });

  it('impersonates the user and groups of --as and --as-group', async () => {
    const choice = { environment: { KUBECONFIG: '/second' }, read: async (path: string) => files[path] };

    expect(await chooseConnection({ ...choice, as: 'ada', asGroup: ['dr'] }, now)).toMatchObject({
      connection: { impersonation: { 'Impersonate-User': 'ada', 'Impersonate-Group': ['dr'] } },
    });
    expect(await chooseConnection({ ...choice, asGroup: ['dr'] }, now)).toMatchObject({
      message: expect.stringContaining('--as-group needs --as'),
    });
  });

  it.each<[string, Parameters<typeof choose>, string]>([
    ['missing', [{ KUBECONFIG: '/first' }], 'no kubeconfig at /first: pass --kubeconfig FILE'],
    ['not configured anywhere', [{}], 'no kubeconfig: pass --kubeconfig FILE'],
    ['not YAML', [{}, '/broken'], 'kubeconfig /broken: not valid YAML (line 1)'],
    ['not YAML in a later file', [{ KUBECONFIG: '/second:/broken' }], 'kubeconfig /broken: not valid YAML'],
    [
      'missing the requested context',
      [{}, '/second', 'x'],
      'kubeconfig /second has no context "x": choose one of main, elsewhere',
    ],
  ])('is reported with a remedy when it is %s', async (_, args, message) => {
    expect(await choose(...args)).toMatchObject({
      kind: 'problem',
      message: expect.stringContaining(message),
    });
  });
});

describe("the user's context for a region without stored credentials", () => {
  const find = (name: string, server: string) =>
    chooseRegionConnection(
      { environment: { KUBECONFIG: '/second:/contexts/only' }, read: async (path) => files[path] },
      { name, server },
      now,
    );
  const own = { connection: { server: 'https://objective.example:6443' } };

  it("is found by server or by name, and never uses the RegionHealth's address", async () => {
    expect(await find('west', own.connection.server)).toMatchObject(own);
    expect(await find('elsewhere', 'https://other.example')).toMatchObject(own);
  });

  it('does not fall back to the current context', async () => {
    expect(await find('west', 'https://other.example')).toMatchObject({ kind: 'problem' });
  });
});
