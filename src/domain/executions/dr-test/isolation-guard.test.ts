import { expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import { guarded } from './isolation-guard.ts';

const GUARD = { image: 'antipode' };
const aPod = (spec: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'shop', name: 'web' },
  spec: { containers: [{ name: 'web' }], ...spec },
});
const guardedSpec = (spec: object, guard: Parameters<typeof guarded>[1] = GUARD) =>
  guarded(aPod(spec), guard, (name) =>
    anObject('ServiceAccount', `shop/${name}`, { imagePullSecrets: [{ name: `of-${name}` }] }),
  )['spec'];

it("runs before the application's own init containers, also in a CronJob", () => {
  const template = { spec: aPod({ initContainers: [{ name: 'migrate' }] }).spec };
  const cronJob = {
    ...aPod({}),
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    spec: { jobTemplate: { spec: { template } } },
  };
  expect(podTemplatesOf(guarded(cronJob, GUARD, () => undefined))[0]?.spec).toMatchObject({
    initContainers: [{ name: 'antipode-isolation', image: 'antipode' }, { name: 'migrate' }],
  });
});

it("takes the application's user and resources, but not its privileges or devices", () => {
  const container = {
    securityContext: { runAsUser: 1_000_680_000, privileged: true },
    resources: { requests: { cpu: '1' }, limits: { cpu: '2', memory: '16Mi', 'nvidia.com/gpu': 1 } },
  };
  expect(guardedSpec({ containers: [container] })).toMatchObject({
    initContainers: [
      expect.objectContaining({
        resources: { requests: { cpu: '1' }, limits: { cpu: '2', memory: '64Mi' } },
        securityContext: {
          runAsUser: 1_000_680_000,
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
      }),
    ],
  });
});

it.each([
  [{ imagePullSecrets: [{ name: 'own' }] }, 'own'],
  [{ serviceAccountName: 'web' }, 'of-web'],
])("adds its pull Secret without losing the application's: %j", (spec, name) => {
  expect(guardedSpec(spec, { ...GUARD, pullSecret: 'registry' })).toMatchObject({
    imagePullSecrets: [{ name }, { name: 'antipode-isolation' }],
  });
});

it('leaves Windows Pods and custom resources alone', () => {
  const custom = { ...aPod({}), apiVersion: 'example.com/v1', kind: 'App', spec: { template: aPod({}) } };
  for (const object of [aPod({ os: { name: 'windows' } }), custom])
    expect(guarded(object, GUARD, () => undefined)).toBe(object);
});
