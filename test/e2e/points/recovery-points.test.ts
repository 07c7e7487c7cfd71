/** Tests how users list, keep and delete RecoveryPoints, and how a mass deletion in the source affects them. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  deleteRecoveryPoints,
  installOn,
  untilScenario,
} from '../support/antipode.ts';

const NAMESPACE = 'points-dr';
const key = { namespace: NAMESPACE, name: 'toys' };
const spec = { objectives: { rpo: '10s', rto: '2m' }, replication: { keep: 2, retention: { hourly: 0 } } };
let lab: Lab;
let antipode: Antipode;

interface Point {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly keep?: string };
  readonly status?: { readonly objects?: number; readonly verifiedAt?: string; readonly message?: string };
}

const inNamespace = (...args: readonly string[]) => lab.objective.kubectl(['-n', NAMESPACE, ...args]);

async function points(): Promise<readonly Point[]> {
  const { items }: { items: Point[] } = JSON.parse(await inNamespace('get', 'recoverypoints', '-o', 'json'));
  return items;
}
const untilPoints = (what: string, accept: (all: readonly Point[]) => boolean): Promise<readonly Point[]> =>
  waitFor({ what: `recovery points: ${what}`, seconds: 60 }, async () => {
    const all = await points();
    return accept(all) ? all : undefined;
  });
const nameOf = ({ metadata }: Point): string => metadata.name;
const inStore = async (): Promise<readonly string[]> =>
  (await readdir(join(antipode.storeDir, 'antipode', 'points'))).map((file) => file.replace(/\.json$/, ''));

const toy = (name: string, value: string): Fields => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'toys' },
  data: { value },
});
let changes = 0;
/** Changes the source and waits for the resulting point to be verified. */
async function change(): Promise<string> {
  const before = new Set((await points()).map(nameOf));
  changes += 1;
  await apply(lab.source, [toy('clock', String(changes))]);
  const isNew = (point: Point): boolean =>
    !before.has(nameOf(point)) && point.status?.verifiedAt !== undefined;
  const all = await untilPoints('a new one is verified', (found) => found.some(isNew));
  return all.filter(isNew).map(nameOf).toSorted().at(-1) ?? '';
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  await apply(lab.source, [
    aNamespace('toys'),
    ...['ball', 'car', 'doll', 'kite'].map((name) => toy(name, name)),
  ]);
  await apply(lab.objective, [aNamespace(NAMESPACE), aScenario(lab, { ...key, namespaces: ['toys'], spec })]);
});

afterAll(() => antipode?.remove());

it('a RecoveryPoint is pruned by retention unless spec.keep is set, and deleting it deletes its data', async () => {
  const [kept = ''] = (await untilPoints('the first one exists', (all) => all.length > 0)).map(nameOf);
  await inNamespace('patch', 'recoverypoint', kept, '--type=merge', '-p', '{"spec":{"keep":"audit"}}');
  for (const _ of [1, 2, 3, 4]) await change();

  const all = await untilPoints('only the two newest and the kept one remain', ({ length }) => length === 3);
  expect(all.map(nameOf)).toContain(kept);
  expect(await inStore()).toContain(kept);

  await inNamespace('delete', 'recoverypoint', kept, '--timeout=60s');
  expect(await inStore()).not.toContain(kept);
});

it('the last verified point is not deleted until there is another, and its status explains why', async () => {
  const last = await change();
  await inNamespace('delete', 'recoverypoints', '--all', '--wait=false');
  const [left] = await untilPoints('only one remains, with a status message', ([first, ...others]) => {
    return others.length === 0 && first?.status?.message !== undefined;
  });
  expect(left && nameOf(left)).toBe(last);
  expect(left?.status?.message).toContain('the last verified recovery point');

  const next = await change();
  expect((await untilPoints('only the new one remains', ({ length }) => length === 1)).map(nameOf)).toEqual([
    next,
  ]);
});

it('losing the RecoveryPoint objects loses no data: a recreated scenario recreates them from the store', async () => {
  const before = await change();
  const scenario = aScenario(lab, { ...key, namespaces: ['toys'], spec });
  await inNamespace('delete', 'drs', key.name);
  await deleteRecoveryPoints(lab.objective);
  expect(await inStore()).toContain(before);

  await apply(lab.objective, [scenario]);

  await untilPoints('they are recreated from the store', (all) => all.map(nameOf).includes(before));
});

it('after a mass deletion, the last complete point is kept and automatic failover is withheld until the deletion is confirmed', async () => {
  await change();
  await inNamespace(
    'patch',
    'drs',
    key.name,
    '--type=merge',
    '-p',
    '{"spec":{"failover":{"mode":"Automatic"}}}',
  );
  await lab.source.kubectl(['-n', 'toys', 'delete', 'configmap', 'ball', 'car', 'doll', 'kite']);
  for (const _ of [1, 2, 3]) await change();

  const status = await untilScenario(
    lab,
    antipode,
    key,
    'mass deletion detected',
    (seen) => conditionIn(seen, 'SourceIntact')?.status === 'False',
  );
  expect(status).toMatchObject({ phase: 'AtRisk', vanished: { point: expect.any(String) } });
  const { message = '' } = conditionIn(status, 'SourceIntact') ?? {};
  expect(message).toContain('ConfigMap/toys/ball');
  const held = (await points()).filter((point) => point.spec.keep === 'deleted by mistake?');
  expect(held.map(nameOf)).toEqual([Object(status['vanished']).point]);
  expect(held[0]?.status?.objects).toBeGreaterThanOrEqual(6);
  expect(conditionIn(status, 'AutomaticFailover')).toMatchObject({ status: 'False', reason: 'Withheld' });

  // Use the patch from the command in the condition's message.
  const [, patch = ''] = /confirm it: kubectl .* -p '(.*)'$/.exec(message) ?? [];
  await inNamespace('patch', 'recoverypoint', Object(status['vanished']).point, '--type=merge', '-p', patch);

  await untilScenario(
    lab,
    antipode,
    key,
    'mass deletion confirmed',
    (seen) =>
      conditionIn(seen, 'SourceIntact')?.status === 'True' &&
      conditionIn(seen, 'AutomaticFailover')?.reason === 'Armed',
  );
  await change();
  expect((await points()).every((point) => point.spec.keep === undefined)).toBe(true);
});
