import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { minutes } from '../../../domain/base/time.ts';
import { isSuspended } from '../../../domain/graph/gitops/deployers.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { type Resumption, resumeInManagementClusters } from './fence-reconciler.ts';
import type { FencingDeps } from './read-fences.ts';
import type { FencingRequest, FencingResult } from './request.ts';

const group = 'kustomize.toolkit.fluxcd.io';
const aSuspended = (name: string, region: string, until: string) => ({
  apiVersion: `${group}/v1`,
  kind: 'Kustomization',
  metadata: { namespace: 'fleet', name, labels: { 'suspended.antipode.dev/dr.shop': until } },
  spec: { suspend: true, kubeConfig: { secretRef: { name: region } } },
});

test('when a management cluster returns, only the deployer that would stop the application stays suspended', async () => {
  const hub = memoryCluster('hub', { [group]: ['Kustomization'] });
  hub.put(
    aSuspended('left', 'west', 'ApplicationLeaves'),
    aSuspended('harmless', 'north', 'ExecutionEnds'),
    aSuspended('held', 'north', 'ApplicationLeaves'),
  );
  const clock = manualClock();
  const run = (cluster: Cluster, last?: Resumption) => {
    const management = { access: { kind: 'available', cluster } };
    const region = (name: string) => ({ kind: 'available', cluster: partialCluster(name, {}), management });
    return resumeInManagementClusters(
      {
        scenario: { namespace: 'dr', name: 'shop' },
        spec: { gitOps: { suspend: true } },
        regions: [{ region: 'west' }, { region: 'north' }],
      } as unknown as FencingRequest,
      {
        placement: { epoch: 2, left: { region: 'west' } },
        fences: [{ region: 'west', state: 'Closed' }],
      } as unknown as FencingResult,
      last,
      { clusters: { region }, clock, log: silent } as unknown as FencingDeps,
      new AbortController().signal,
    );
  };
  const failed = await run({
    ...hub.cluster,
    list: () => Promise.reject(new KubeError('Unavailable', 'down', { cluster: 'hub' })),
  });

  await clock.advance(minutes(1));
  await run(hub.cluster, failed);

  expect([...hub.objects.values()].filter(isSuspended).map(({ metadata }) => metadata.name)).toEqual([
    'held',
  ]);
});
