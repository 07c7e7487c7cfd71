/** A planned move restores what ran when it stopped the application, even if the latest point saw an earlier state. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';
import { aRelease, BOTH_WAYS, NEVER_STARTS, objectsIn, removeFromRegions, scenarioOn } from './support.ts';

const NAMESPACE = 'since-capture';
const KEY = { namespace: 'since-capture-dr', name: 'shop' };
let lab: Lab;
let antipode: Antipode;

const deployment = (name: string, version: number, pod = {}) => aRelease(NAMESPACE, name, version, pod);

const untilRolledOut = (...names: string[]) =>
  Promise.all(
    names.map((name) =>
      lab.source.kubectl(['-n', NAMESPACE, 'rollout', 'status', `deployment/${name}`, '--timeout=120s']),
    ),
  );

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAMESPACE]);
});

test('a switchover keeps a finished rollout and waits for a workload that has started, also across a crash', async () => {
  await apply(lab.source, [aNamespace(NAMESPACE), deployment('finished', 1), deployment('stuck', 1)]);
  await untilRolledOut('finished', 'stuck');
  await apply(lab.source, [
    deployment('finished', 2, NEVER_STARTS),
    deployment('stuck', 2, NEVER_STARTS),
    deployment('started', 1, NEVER_STARTS),
    deployment('broken', 1, NEVER_STARTS),
  ]);
  const spec = { objectives: { rpo: '1h', rto: '5m' } };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [NAMESPACE], spec }),
  ]);
  const scenario = scenarioOn(lab, antipode, KEY);
  await scenario.untilProtectedIn(lab.source);
  await apply(lab.source, [deployment('finished', 3), deployment('started', 2)]);
  await untilRolledOut('finished', 'started');

  // The checks would refuse the Pods that match no node.
  await scenario.start('move', { kind: 'Switchover', from: lab.source.name, skipPreflight: true });
  await scenario.untilExecution(
    'move',
    ({ steps = [] }) => steps[0] !== undefined && steps[0].finishedAt !== undefined,
  );
  await antipode.killAndRestart();
  const { phase, report, message } = await scenario.untilExecution('move');

  expect(phase, message).toBe('Succeeded');
  expect(await objectsIn(lab.recovery, 'deployments', [NAMESPACE])).toMatchObject(
    ['broken:1', 'finished:3', 'started:2', 'stuck:1'].map((image) => ({
      spec: { template: { spec: { containers: [{ image }] } } },
    })),
  );
  const named = report?.warnings?.join().match(/(?<=Deployment\.apps\/since-capture\/)\w+/g);
  expect(new Set(named)).toEqual(new Set(['broken', 'stuck']));
});
