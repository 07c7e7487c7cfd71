import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { anObject } from '../../../test/support/objects.ts';
import { aScenario } from '../../../test/support/overview/fixtures.ts';
import { partialCluster } from '../../../test/support/region.ts';
import type { KubeObject } from '../../api/object.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { millis } from '../../domain/base/time.ts';
import { DEPLOYMENTS, PVCS, SERVICES } from '../../system/kube/resource-types.ts';
import { unlimitedMemory } from '../../system/memory/size-limits.ts';
import { startKind } from '../source/mirror-kind.ts';
import { pvcsBoundSince, urgentChangeSince } from './urgent-changes.ts';

const aPvc = (key: string, uid: string, phase = 'Bound'): KubeObject =>
  anObject('PersistentVolumeClaim', key, {
    metadata: { uid },
    spec: phase === 'Bound' ? { volumeName: uid } : {},
    status: { phase },
  });

function watching(pvcs: readonly KubeObject[]) {
  const cluster = partialCluster('eu-west', {
    informer: () => ({
      list: () => pvcs,
      get: () => undefined,
      position: () => '1',
      lastError: () => undefined,
      isWatching: () => true,
      synced: async () => undefined,
      staleness: () => millis(0),
    }),
  });
  const coverage = { namespaces: new Set(['shop', 'other']), names: new Set<string>(), everything: false };
  const options = { limit: unlimitedMemory().limits.scenario, watchTimeout: undefined, pvcUse: undefined };
  return startKind(cluster, PVCS, coverage, { at: manualClock().tick(), version: '1' }, options);
}

const data = aPvc('shop/data', 'a');
const pending = aPvc('shop/data', 'a', 'Pending');

test.for([
  ['was created', [], [data], true],
  ['was pending', [pending], [data], true],
  ['was recreated', [aPvc('shop/data', 'earlier')], [data], true],
  ['was bound already', [data], [data], false],
  ['is still pending', [], [pending], false],
  ['is excluded', [], [aPvc('shop/cache', 'b')], false],
  ["is in another scenario's namespace", [], [aPvc('other/data', 'c')], false],
  ['is not watched yet', [], undefined, false],
] as const)('a PVC that %s', ([, found, live, isNew]) => {
  const reads = [{ type: PVCS, namespace: 'shop', name: undefined, found }];
  const resources = { ...aScenario().spec.resources, exclude: ['PersistentVolumeClaim/shop/cache'] };

  expect(pvcsBoundSince(reads, { kind: () => live && watching(live) }, resources)).toEqual(
    isNew ? ['PersistentVolumeClaim/shop/data'] : [],
  );
});

test.for([
  ['is still wanted', 1, 1, false],
  ['was retired since', 1, 0, true],
  ['was retired already', 0, 0, false],
] as const)('a recorded template that %s', ([, before, now, isUrgent]) => {
  const template = (image: string) => ({ spec: { containers: [{ image }] } });
  const web = anObject('Deployment', 'shop/web', {
    metadata: { uid: 'web' },
    spec: { template: template('web:2') },
  });
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'web', controller: true },
  ];
  const older = (replicas: number) =>
    anObject('ReplicaSet', 'shop/web-1', {
      metadata: { ownerReferences },
      spec: { replicas, template: template('web:1') },
    });
  const entry = {
    key: 'Deployment.apps/shop/web',
    apiVersion: '',
    digest: '',
    resourceVersion: '',
    bytes: 0,
  };
  const manifest = {
    ...manifestOf(),
    objects: [{ ...entry, ran: { template: template('web:1'), note: '' } }],
  };
  const reads = [{ type: DEPLOYMENTS, namespace: 'shop', name: undefined, found: [web, older(before)] }];
  const mirror = { kind: () => watching([web, older(now)]) };

  expect(
    urgentChangeSince({ reads, point: { manifest, digest: '' } }, mirror, aScenario().spec)?.split(' ')[0],
  ).toEqual(isUrgent ? entry.key : undefined);
});

test.for([
  ['has another address', 'web', ['192.0.2.1'], ['192.0.2.2'], true],
  ['has got its first address', 'web', [], ['192.0.2.1'], true],
  ['has the same address', 'web', ['192.0.2.1'], ['192.0.2.1'], false],
  ['has no address to publish', 'web', ['192.0.2.1'], [], false],
  ['has another address and no DNS record', 'admin', ['192.0.2.1'], ['192.0.2.2'], false],
] as const)('a load balancer that %s', ([, name, before, now, isUrgent]) => {
  const at = (ips: readonly string[]) =>
    anObject('Service', `shop/${name}`, { status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } } });
  const target = { service: { namespace: 'shop', name: 'web' } };
  const records = [{ hostname: 'shop.example.com', source: target, recovery: target }];
  const spec = drScenarioSpec.parse({ ...aScenario().spec, dns: { records } });
  const reads = [{ type: SERVICES, namespace: 'shop', name: undefined, found: [at(before)] }];
  const last = { reads, point: { manifest: manifestOf(), digest: '' } };

  const change = urgentChangeSince(last, { kind: () => watching([at(now)]) }, spec);

  expect(change !== undefined).toBe(isUrgent);
  // A read of another Service by its name has never had this one.
  const other = { ...last, reads: [{ type: SERVICES, namespace: 'shop', name: 'other', found: [] }] };
  expect(urgentChangeSince(other, { kind: () => watching([at(now)]) }, spec)).toBeUndefined();
});
