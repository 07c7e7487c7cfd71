import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { deploysTo, isSuspended } from '../../domain/graph/gitops/deployers.ts';
import { localHost } from './deployer-hosts.ts';
import { inheritSuspensions, resumeDeployers, suspendDeployer } from './suspend.ts';

const { signal } = new AbortController();
const apiVersion = 'argoproj.io/v1';
const type = {
  group: 'argoproj.io',
  version: 'v1',
  kind: 'Application',
  resource: 'applications',
  namespaced: true,
  verbs: [],
};
const ownerReferences = [{ apiVersion, kind: 'ApplicationSet', name: 'fleet', uid: '1', controller: true }];
const object = {
  apiVersion,
  kind: 'Application',
  metadata: { namespace: 'argocd', name: 'shop', ownerReferences },
};

test.each([
  [{}, undefined],
  [{ labels: null, annotations: null }, expect.stringContaining('spec.preservedFields')],
  [{ labels: null }, expect.stringContaining('kubectl -n argocd annotate')],
])('a suspension is read back after an ApplicationSet has patched it with %j', async (metadata, expected) => {
  const hub = memoryCluster('hub', {});
  hub.put(object);
  const sleep = async () => void (await hub.cluster.mergePatch(type, object.metadata, { metadata }, signal));

  const failure = await suspendDeployer(
    { namespace: 'dr', name: 'shop' },
    { host: localHost(hub.cluster), type, object, title: 'shop', undoes: undefined },
    { ...manualClock(), sleep },
    signal,
  );

  expect(failure).toEqual(expected);
});

test('an inherited suspension lasts until the successor moves the application', async () => {
  const kind = { group: 'kustomize.toolkit.fluxcd.io', kind: 'Kustomization' };
  const region = memoryCluster('north', { [kind.group]: [kind.kind] });
  const labels = { 'suspended.antipode.dev/dr.old': 'ApplicationLeaves' };
  region.put({
    apiVersion: `${kind.group}/v1`,
    kind: kind.kind,
    metadata: { namespace: 'flux', name: 'shop', labels },
    spec: { suspend: true },
  });
  const [host, successor] = [localHost(region.cluster), { namespace: 'dr', name: 'new' }];

  await inheritSuspensions(successor, 'dr.old', host, signal);

  expect(await resumeDeployers(successor, host, 'ExecutionEnds', signal)).toHaveLength(1);
  await resumeDeployers(successor, host, 'ApplicationLeaves', signal);
  expect(region.all(kind).map(isSuspended)).toEqual([false]);
});

test.each([
  [{ name: 'local-cluster' }, true],
  [{ server: 'arn:aws:eks:eu-north-1:111122223333:cluster/north' }, true],
  [{ server: 'arn:aws:eks:eu-west-1:111122223333:cluster/west' }, false],
])("a region's own Argo CD on EKS deploys to it with the destination %j: %s", (destination, expected) => {
  const arn = 'arn:aws:eks:eu-north-1:111122223333:cluster/north';
  const host = localHost({ ...memoryCluster('eu-north', {}).cluster, arn });

  expect(deploysTo(anObject('Application', 'argocd/shop', { spec: { destination } }), host)).toBe(expected);
});
