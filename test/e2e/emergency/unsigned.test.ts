/** Recovery points from before the recovery key. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { aDeployment, appsIn, removeFromRegions, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, installOn } from '../support/antipode.ts';
import { laptop } from './support.ts';

const APP = 'unsigned';
const KEY = { namespace: 'unsigned-dr', name: APP };
let lab: Lab;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, { regionValues: ['bothWays=true'] });
});
afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [APP]);
});

test('an unsigned point that the operator has not verified is restored only after key trust', async () => {
  const [cli, scenario] = [laptop(lab), scenarioOn(lab, antipode, KEY)];
  const key = (...args: string[]) => cli.succeed('key', ...args, '--kubeconfig', lab.objective.kubeconfig);
  await apply(lab.source, [aNamespace(APP), aDeployment(APP, 'web')]);
  await apply(lab.objective, [aNamespace(KEY.namespace), aScenario(lab, { ...KEY, namespaces: [APP] })]);
  const before = await scenario.until('a point', ({ recoveryPoint }) => recoveryPoint !== undefined);
  const name = before.recoveryPoint?.name ?? '';
  expect(conditionIn(before, 'Encrypted')).toMatchObject({ status: 'False', reason: 'NoRecoveryKey' });
  const manifestOf = (point: string) => join(antipode.storeDir, `antipode/points/${point}.json`);
  const copy = `${name}-copy`;
  cpSync(
    join(antipode.storeDir, `velero/backups/${name}/${name}.tar.gz`),
    join(antipode.storeDir, `velero/backups/${copy}/${copy}.tar.gz`),
  );
  writeFileSync(
    manifestOf(copy),
    JSON.stringify({
      ...JSON.parse(readFileSync(manifestOf(name), 'utf8')),
      name: copy,
      objective: 'other',
      scenario: { ...KEY, uid: 'other' },
    }),
  );

  await key('create', 'recovery.key');
  await scenario.until('encryption', (now) => conditionIn(now, 'Encrypted')?.status === 'True');
  const verified = await scenario.execute('verified', {
    kind: 'Restore',
    recoveryPoint: name,
    objects: [`Deployment/${APP}/web`],
  });
  const refused = await scenario.execute('refused', { kind: 'Failover', recoveryPoint: copy });
  await key('trust', /sha256:\w+/.exec(refused.message ?? '')?.[0] ?? '');
  await antipode.killAndRestart();
  const trusted = await scenario.execute('trusted', { kind: 'Failover', recoveryPoint: copy });

  expect(
    [verified, refused, trusted].map(({ phase }) => phase),
    verified.message,
  ).toEqual(['Succeeded', 'Refused', 'Succeeded']);
  expect(await appsIn(lab.recovery, APP)).toEqual(['web']);
});
