import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { hasPrivilegedMovers, moverSecurityContextFor } from './volsync-user.ts';

interface Using {
  readonly claim?: string;
  readonly pod?: object;
  readonly container?: object;
  readonly annotations?: Record<string, string>;
}

const aPod = (name: string, { claim = 'data', pod = {}, container = {}, annotations = {} }: Using) =>
  anObject('Pod', `shop/${name}`, {
    metadata: { namespace: 'shop', name, annotations },
    spec: {
      securityContext: pod,
      volumes: [{ name: 'files', persistentVolumeClaim: { claimName: claim } }],
      containers: [
        { name: 'proxy', securityContext: { runAsUser: 1337 } },
        { name: 'db', volumeMounts: [{ name: 'files' }], securityContext: container },
      ],
    },
  });

test.each([
  [
    'the Pod sets the user',
    [aPod('db-0', { pod: { runAsUser: 999, fsGroup: 999 } })],
    { runAsUser: 999, fsGroup: 999 },
  ],
  [
    'the container sets the user',
    [
      aPod('db-0', {
        pod: { runAsUser: 1, runAsNonRoot: true },
        container: { runAsUser: 26, privileged: false },
      }),
    ],
    { runAsUser: 26 },
  ],
  ['the only Pod uses another PVC', [aPod('web', { claim: 'cache', pod: { runAsUser: 1 } })], undefined],
  ['only the image sets the user', [aPod('db-0', {})], undefined],
  [
    'OpenShift assigns the user',
    [aPod('db-0', { pod: { runAsUser: 1000680000 }, annotations: { 'openshift.io/scc': 'restricted-v2' } })],
    undefined,
  ],
  [
    'a Pod without a security context also uses the PVC',
    [aPod('backup', {}), aPod('db-0', { pod: { fsGroup: 70 } })],
    { fsGroup: 70 },
  ],
])('chooses the mover user when %s', (_where, pods, context) => {
  expect(moverSecurityContextFor('data', pods)).toEqual(context);
});

test.each([
  [{ 'volsync.backube/privileged-movers': 'true' }, true],
  [{ 'volsync.backube/privileged-movers': 'True' }, true],
  [{ 'volsync.backube/privileged-movers': 'no' }, false],
  [{}, false],
])('a namespace annotated %j has privileged movers: %s', (annotations, privileged) => {
  expect(
    hasPrivilegedMovers(anObject('Namespace', 'shop', { metadata: { name: 'shop', annotations } })),
  ).toBe(privileged);
});
