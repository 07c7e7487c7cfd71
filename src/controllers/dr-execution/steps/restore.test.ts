import { expect, test } from 'vitest';
import {
  clockOf,
  depsOf,
  engineOf,
  openPoint,
  worldOf,
} from '../../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { PointObject } from '../../../domain/objects/point-format/point.ts';
import { runningSteps } from '../../../domain/records/journal/reducer.ts';
import { emptyCache } from '../cache.ts';
import { act } from '../running/act.ts';

const KEY = 'Deployment.apps/shop/web';
const withReplicas = (availableReplicas: number): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'shop', name: 'web' },
  spec: { replicas: 3 },
  status: { availableReplicas, updatedReplicas: availableReplicas, replicas: availableReplicas },
});
const stood = (available: number) => ({
  stood: { message: `${available} of 3 replicas available`, available },
});
const ran = { ran: { template: {}, note: 'runs by an older template' } };

const rows: readonly (readonly [string, Partial<PointObject>, number, { kind: string; message: string }])[] =
  [
    [
      'waits for an object that was ready in the source',
      {},
      2,
      { kind: 'applied', message: `${KEY}: 2 of 3 replicas available` },
    ],
    [
      'does not wait for an object that never ran, and reports it',
      stood(0),
      0,
      { kind: 'done', message: `${KEY} matches its state in the source: 0 of 3 replicas available` },
    ],
    [
      'accepts two replicas when the source had two',
      stood(2),
      2,
      { kind: 'done', message: `${KEY} matches its state in the source: 2 of 3 replicas available` },
    ],
    [
      'waits with one replica when the source had two',
      stood(2),
      1,
      { kind: 'applied', message: `${KEY}: 1 of 3 replicas available` },
    ],
    [
      'reports a ready workload that differs from its spec',
      ran,
      3,
      { kind: 'done', message: `${KEY} runs by an older template` },
    ],
  ];

test.each(rows)('%s', async (_, baseline, available, expected) => {
  const step: StepStatus = { id: `restore/${KEY}`, kind: 'Restore', phase: 'Running' };
  const known = { key: KEY, apiVersion: 'apps/v1', digest: '', resourceVersion: '', bytes: 0, ...baseline };
  const point = { ...openPoint(), manifest: manifestOf({ units: [KEY], objects: [known] }) };
  const engine = engineOf({ point, restore: () => [{ kind: 'applied', object: withReplicas(available) }] });

  const signal = new AbortController().signal;
  const result = await act(
    runningSteps([step]),
    { world: worldOf([step]), cache: emptyCache(), deps: depsOf({ ...servicesOf(() => engine) }) },
    signal,
  );

  expect(result.get(step.id)).toEqual(expected);
});

test('a custom resource that no operator has picked up is noted for the report', async () => {
  const type = { apiVersion: 'web.example/v1', kind: 'Site' };
  const site = { ...type, metadata: { namespace: 'shop', name: 'a' } };
  const ownerReferences = [{ ...type, name: 'a', uid: '1', controller: true }];
  const web = { ...withReplicas(3), metadata: { namespace: 'shop', name: 'web', ownerReferences } };
  const key = objectKey(site);
  const entry = { apiVersion: '', digest: '', resourceVersion: '', bytes: 0 };
  const point = {
    ...openPoint(),
    manifest: manifestOf({
      units: [key],
      objects: [
        { ...entry, key, shown: ['Ready'] },
        { ...entry, key: KEY },
      ],
    }),
    object: (wanted: string) => [site, web].find((one) => objectKey(one) === wanted),
  };
  const engine = engineOf({ point, restore: () => [{ kind: 'applied', object: site }] });
  const step: StepStatus = { id: `restore/${key}`, kind: 'Restore', phase: 'Running' };
  const [cache, deps] = [emptyCache(), depsOf({ ...servicesOf(() => engine), clock: clockOf(20_000) })];
  const pass = () =>
    act(runningSteps([step]), { world: worldOf([step]), cache, deps }, new AbortController().signal);

  await pass();

  expect((await pass()).get(step.id)).toMatchObject({ kind: 'done', notes: [expect.stringContaining(key)] });
});
