import { expect, it } from 'vitest';
import { depsOf, engineOf, openPoint, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import type { KubeObject } from '../../../api/object.ts';
import { seconds } from '../../../domain/base/time.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { emptyCache } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { checkObjects, checkSwap } from './restore-preflight.ts';

const podSpec = (image: string) => ({
  containers: [{ name: 'main', image }],
  volumes: [{ name: 'files', persistentVolumeClaim: { claimName: 'files' } }],
});

async function skippingPreflight(
  live: KubeObject,
  check: (context: RestoreContext) => Promise<Observation>,
): Promise<Observation> {
  const { cluster } = memoryCluster('eu-north', { '': ['Pod'], apps: ['Deployment'] });
  await cluster.create(live, never);
  const step = pendingStep('Prepare');
  const world = worldOf([step]);
  const execution = { ...world.execution, spec: { ...world.execution.spec, skipPreflight: true } };
  const deps = depsOf({
    ...servicesOf(() => engineOf({ point: openPoint([]) })),
    clusters: { objective: cluster, region: () => ({ kind: 'available', cluster }) },
  });
  return inRegion(
    {
      step,
      world: { ...world, execution },
      cache: emptyCache(),
      deps,
      age: seconds(1),
      record: () => undefined,
      readerFor: (target) => createPassReader(target, []),
    },
    never,
    check,
  );
}

it.each([
  ['postgres:17', 'postgres:16', 'failed'],
  ['postgres:17', 'postgres:17', 'done'],
  ['shop:2', 'shop:1', 'done'],
])('reverting %s to %s without preflight checks: %s', async (live, restored, kind) => {
  const workload = (image: string) => aWorkload('Deployment', 'shop/db', podSpec(image));
  const result = await skippingPreflight(workload(live), (context) =>
    checkObjects(
      {
        ...context,
        point: { ...context.point, object: () => workload(restored) },
        options: { ...context.options, overwrites: new Set(['Deployment.apps/shop/db']) },
      },
      never,
    ),
  );

  expect(result).toMatchObject({ kind });
});

it.each([
  ['redis:8', 'failed'],
  ['shop:1', 'done'],
])('swapping a PVC of %s without preflight checks: %s', async (image, kind) => {
  const pvcs = [anObject('PersistentVolumeClaim', 'shop/files')];
  const result = await skippingPreflight(anObject('Pod', 'shop/db', { spec: podSpec(image) }), (context) =>
    checkSwap(pvcs, context.target, context, never),
  );

  expect(result).toMatchObject({ kind });
});
