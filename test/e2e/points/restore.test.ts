/** A Restore execution restores objects in the active region after they were changed or deleted by mistake. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { installRegion, OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { readOwn } from '../../../hack/harness/read.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { verifyReport } from '../../../src/cli/commands/verify-report.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  installOn,
  isProtected,
  untilScenario,
} from '../support/antipode.ts';

const NAMESPACE = 'restore-dr';
const key = { namespace: NAMESPACE, name: 'games' };
const spec = { objectives: { rpo: '10s', rto: '2m' } };
let lab: Lab;
let antipode: Antipode;

const game = (name: string, data: Fields): Fields => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'games' },
  data,
});
const NAMESPACES = ['games', 'players'];
const player = { ...game('ann', {}), metadata: { name: 'ann', namespace: 'players' } };
const GAMES = ['chess', 'go', 'poker', 'whist'];

const inSource = (...args: readonly string[]) => lab.source.kubectl(['-n', 'games', ...args]);
async function dataOf(name: string): Promise<unknown> {
  return JSON.parse(await inSource('get', 'configmap', name, '-o', 'jsonpath={.data}'));
}
const untilScenarioIs = (what: string, accept: (status: Fields) => boolean) =>
  untilScenario(lab, antipode, key, what, accept);

async function restore(name: string, objects: readonly string[], more: Fields = {}): Promise<Fields> {
  await apply(lab.objective, [
    {
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata: { name, namespace: NAMESPACE },
      spec: { scenario: key.name, kind: 'Restore', objects, reason: 'a mistake', ...more },
    },
  ]);
  let last = '';
  return waitFor({ what: `DRExecution ${name} to end`, seconds: 90 }, async () => {
    last = await readOwn(lab.objective, 'drexecutions', NAMESPACE, name);
    const { status = {} }: { status?: Fields } = JSON.parse(last);
    return status['finishedAt'] === undefined ? undefined : status;
  }).catch(async (error: unknown) => {
    console.log(last, (await antipode.log()).split('\n').slice(-40).join('\n'));
    throw error;
  });
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  // Writing to the source region requires the recovery role's RBAC permissions.
  await installRegion(lab.source, 'recovery', []);
  await apply(lab.source, [
    ...NAMESPACES.map(aNamespace),
    ...GAMES.map((name) => game(name, { rules: 'old' })),
    player,
    {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: 'default', namespace: 'games' },
      automountServiceAccountToken: false,
    },
  ]);
  await apply(lab.objective, [
    aNamespace(NAMESPACE),
    aScenario(lab, { ...key, namespaces: NAMESPACES, spec }),
  ]);
});

afterAll(async () => {
  await antipode?.remove();
  await lab.source.kubectl(['delete', 'namespace', ...NAMESPACES, '--wait=false', '--ignore-not-found']);
  await lab.source.kubectl(['delete', 'clusterrole,clusterrolebinding', 'antipode-recovery']);
});

it('reverts or recreates the listed objects, and leaves all others unchanged', async () => {
  const { recoveryPoint } = await untilScenarioIs('protected', isProtected);
  await apply(lab.source, [game('chess', { rules: 'wrong', more: 'wrong' }), game('go', { rules: 'new' })]);
  await inSource('delete', 'configmap', 'poker');

  const status = await restore('undo', ['ConfigMap/games/chess', 'configmap/games/poker'], {
    recoveryPoint: Object(recoveryPoint).name,
  });

  expect(status).toMatchObject({
    phase: 'Succeeded',
    message: expect.stringContaining(`restored objects in ${lab.source.name}`),
  });
  expect(await Promise.all(['chess', 'go', 'poker'].map(dataOf))).toEqual([
    { rules: 'old' },
    { rules: 'new' },
    { rules: 'old' },
  ]);
  expect(await untilScenarioIs('still protected', isProtected)).toMatchObject({
    activeRegion: lab.source.name,
    lastExecution: { name: 'undo', kind: 'Restore' },
  });
});

it('writes a report to the store, signed with the operator key', async () => {
  const { json } = await waitFor({ what: 'the report to be written', seconds: 30 }, async () => {
    const status = await readOwn(lab.objective, 'drexecutions', NAMESPACE, 'undo');
    const { evidence }: { evidence: Fields } = JSON.parse(status).status;
    return evidence['state'] === 'Written' ? evidence : undefined;
  });
  const secret = ['-n', OPERATOR_NAMESPACE, 'get', 'secret', 'antipode-report-key'];
  const publicKey = await lab.objective.kubectl([...secret, '-o', 'jsonpath={.data.public\\.pem}']);
  const read = async (file: string): Promise<string> =>
    file === 'public.pem' ? publicKey : readFile(join(antipode.storeDir, file), 'utf8');

  const { kind, text } = await verifyReport(String(json), 'public.pem', read);

  expect(kind).toBe('done');
  expect(text).toMatch(/^Restore of games succeeded\n[^]*reason +a mistake\n[^]*Genuine: /);
});

it('restores a deleted namespace with its contents, which clears the mass deletion', async () => {
  await lab.source.kubectl(['delete', 'namespace', 'games', '--timeout=60s']);
  await untilScenarioIs(
    'mass deletion detected',
    (seen) => conditionIn(seen, 'SourceIntact')?.status === 'False',
  );

  const status = await restore('whole', ['Namespace/games']);

  expect(status).toMatchObject({ phase: 'Succeeded' });
  expect(await Promise.all(GAMES.map(dataOf))).toHaveLength(GAMES.length);
  expect(await inSource('get', 'sa/default', '-o', 'jsonpath={.automountServiceAccountToken}')).toBe('false');
  await untilScenarioIs(
    'source intact again',
    (seen) => conditionIn(seen, 'SourceIntact')?.status === 'True',
  );
});

it('refuses an object that is not in the point', async () => {
  const status = await restore('typo', ['ConfigMap/games/ches']);

  expect(status).toMatchObject({
    phase: 'Refused',
    message: expect.stringContaining('ConfigMap/games/ches'),
  });
});
