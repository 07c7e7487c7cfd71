import { expect, test } from 'vitest';
import type { Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { instant } from '../../base/time.ts';
import {
  deploys,
  deploysTo,
  interferenceWith,
  resumption,
  suspension,
  syncInterference,
} from './deployers.ts';
import { describeTracker, trackerOf } from './tracking.ts';

const web = (replicas: number, metadata: Fields = {}): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'shop', name: 'web', labels: { tier: 'front' }, ...metadata },
  spec: { replicas },
});
const setBy = (manager: string) => ({
  managedFields: [{ manager, fieldsV1: { 'f:spec': { 'f:replicas': {} } } }],
});
const deployer = (kind: string, spec: Fields, status: Fields = {}): KubeObject => ({
  apiVersion: 'example.com/v1',
  kind,
  metadata: { namespace: 'system', name: 'shop' },
  spec,
  status,
});
const ignoring = (target?: Fields) => ({ ignore: [{ paths: ['/spec/replicas'], target }] });
const ARGO_RULE = {
  ignoreDifferences: [{ group: 'apps', kind: 'Deployment', jsonPointers: ['/spec/replicas'] }],
};

test.each<[string, string, Fields, boolean]>([
  ['without rules', 'Kustomization', {}, true],
  ['that ignores replicas', 'Kustomization', ignoring(), false],
  [
    'that ignores them for several kinds',
    'Kustomization',
    ignoring({ kind: '(StatefulSet|Deployment)', name: 'w.*' }),
    false,
  ],
  ['that ignores them by label', 'Kustomization', ignoring({ labelSelector: 'tier=front' }), false],
  ['that ignores them for another kind', 'Kustomization', ignoring({ kind: 'StatefulSet' }), true],
  ['that ignores them for another label', 'Kustomization', ignoring({ labelSelector: 'tier=back' }), true],
  ['without drift correction', 'HelmRelease', {}, false],
  ['with drift correction', 'HelmRelease', { driftDetection: { mode: 'enabled' } }, true],
  ['that ignores the drift', 'HelmRelease', { driftDetection: { mode: 'enabled', ...ignoring() } }, false],
  ['that is synced manually', 'Application', {}, false],
  ['that only hides the difference', 'Application', { ...ARGO_RULE, syncPolicy: { automated: {} } }, true],
  [
    'that respects it',
    'Application',
    { ...ARGO_RULE, syncPolicy: { automated: {}, syncOptions: ['RespectIgnoreDifferences=true'] } },
    false,
  ],
])('zero replicas in Git, and a deployer %s', (_, kind, spec, isUndone) => {
  const pair = { captured: web(2), existing: web(0, setBy('kustomize-controller')) };
  expect(interferenceWith(deployer(kind, spec), pair) !== undefined).toBe(isUndone);
});

test('a workload that a user has scaled to zero is not stopped again', () => {
  expect(
    interferenceWith(deployer('Kustomization', {}), { captured: web(2), existing: web(0, setBy('kubectl')) }),
  ).toBeUndefined();
});

test.each<[string, KubeObject, boolean]>([
  [
    'a Kustomization that lists it',
    deployer('Kustomization', {}, { inventory: { entries: [{ id: 'shop_web_apps_Deployment' }] } }),
    true,
  ],
  [
    "another team's Kustomization",
    deployer('Kustomization', {}, { inventory: { entries: [{ id: 'bank_web_apps_Deployment' }] } }),
    false,
  ],
  ['a HelmRelease for its namespace', deployer('HelmRelease', { targetNamespace: 'shop' }), true],
  [
    'an Application for another namespace',
    deployer('Application', { destination: { name: 'west', namespace: 'bank' } }),
    false,
  ],
])('whether %s deploys an object', (_, candidate, expected) => {
  expect(deploys(candidate, web(1))).toBe(expected);
});

test.each<[Fields, string | undefined]>([
  [
    { annotations: { 'argocd.argoproj.io/tracking-id': 'team_shop:apps/Deployment:shop/web' } },
    'Argo CD Application team/shop',
  ],
  [
    { labels: { 'app.kubernetes.io/instance': 'shop' }, ...setBy('argocd-controller') },
    'Argo CD Application shop',
  ],
  [{ labels: { 'app.kubernetes.io/instance': 'shop' } }, undefined],
  [{ annotations: { 'argocd.argoproj.io/tracking-id': 'a,metadata.name=b' } }, undefined],
  [
    { annotations: { 'meta.helm.sh/release-name': 'a', 'meta.helm.sh/release-namespace': 'shop' } },
    'Helm release shop/a',
  ],
])('the tracker of %j', (metadata, expected) => {
  const tracker = trackerOf(web(1, metadata));
  expect(tracker && describeTracker(tracker)).toBe(expected);
});

test.for([
  [{ group: undefined }, true],
  [{ name: 'w*' }, true],
  [{ group: '*', kind: '*', name: 'web' }, false],
  [{ jsonPointers: [], jqPathExpressions: ['.spec.replicas'] }, false],
] as const)('Argo CD with the ignore rule changed by %j stops the workload: %s', ([change, isUndone]) => {
  const application = deployer('Application', {
    ignoreDifferences: [{ ...ARGO_RULE.ignoreDifferences[0], ...change }],
    syncPolicy: { automated: {}, syncOptions: ['RespectIgnoreDifferences=true'] },
  });
  expect(
    interferenceWith(application, { captured: web(2), existing: web(0, setBy('argocd-controller')) }) !==
      undefined,
  ).toBe(isUndone);
});

test('for a Flux without spec.ignore, the remedy names the version and an annotation that resolves the finding', () => {
  const remedyWith = (annotations: Fields) =>
    interferenceWith(deployer('Kustomization', {}), {
      captured: web(2),
      existing: web(0, { annotations, ...setBy('kustomize-controller') }),
    })?.setting;

  const [, key = '', value] =
    /kustomize-controller 1\.9.* (\S+\/ssa): (\w+)/.exec(remedyWith({}) ?? '') ?? [];

  expect(value).toBe('IfNotPresent');
  expect(remedyWith({ [key]: value })).toBeUndefined();
});

test.each<[string, Fields, boolean, boolean]>([
  ['Application', { destination: { name: 'in-cluster' } }, true, false],
  ['Application', { destination: { name: 'north' } }, true, true],
  ['Application', { destination: { name: 'west' } }, false, false],
  ['Application', { destination: { server: 'https://north.example:443/' } }, true, true],
  ['Kustomization', {}, true, false],
  ['Kustomization', { kubeConfig: { secretRef: { name: 'west' } } }, false, false],
  ['HelmRelease', { kubeConfig: { configMapRef: { name: 'access' } } }, true, true],
])('%s with %j deploys to the region from within: %s, from outside: %s', (kind, spec, within, outside) => {
  const names = ['north', 'https://north.example', 'system/access'];
  expect([true, false].map((isLocal) => deploysTo(deployer(kind, spec), { isLocal, names }))).toEqual([
    within,
    outside,
  ]);
});

test.for([
  [{}, true],
  [{ 'argocd.argoproj.io/hook': 'PreSync' }, false],
  [{ 'argocd.argoproj.io/tracking-id': 'shop:example.com/Database:shop/web' }, false],
] as const)('Argo CD prunes an object that is not in Git and has %j: %s', ([more, isPruned]) => {
  const annotations = { 'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment:shop/web', ...more };
  const application = deployer('Application', { syncPolicy: { automated: { prune: true } } });
  const pair = { captured: web(1, { annotations }), existing: undefined };
  expect(interferenceWith(application, pair) !== undefined).toBe(isPruned);
});

test.for([
  [{ revision: 'b' }, { revision: 'a' }, true],
  [{ revisions: ['a', 'b'] }, { revision: '', revisions: ['a', 'a'] }, true],
  [{ revision: 'a' }, { revision: 'a', resources: [{ hookType: 'PreSync', hookPhase: 'Running' }] }, true],
  [{ revision: 'a' }, { revision: 'a', resources: [{ hookPhase: 'Running' }] }, false],
] as const)('with Git at %j, the sync %j interferes while it runs: %s', ([sync, syncResult, interferes]) => {
  const ended = deployer('Application', {}, { sync, operationState: { syncResult } });
  expect(syncInterference({ ...ended, operation: {} }) !== undefined).toBe(interferes);
  expect(syncInterference(ended)).toBeUndefined();
});

test('suspending an Application cancels its sync and its queued refresh, and keeps the result of an ended sync', () => {
  const idle = deployer('Application', {});
  const reconciledAt = '1970-01-01T00:01:00.000Z';
  expect(suspension(idle, instant(0)).body).toEqual({ status: { reconciledAt } });
  expect(suspension({ ...idle, operation: {} }, instant(0)).body).toEqual({
    operation: null,
    status: { reconciledAt, operationState: null },
  });
});

test('an Application that a user has resumed keeps its running sync', () => {
  expect(resumption({ ...deployer('Application', {}), operation: {} }).body).toBeUndefined();
});
