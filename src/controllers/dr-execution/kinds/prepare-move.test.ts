import { expect, test } from 'vitest';
import {
  depsOf,
  engineOf,
  openPoint,
  untouchable,
  worldOf,
} from '../../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { aReloadingEtcd, pointWith } from '../../../../test/support/execution/older-backup.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { moverSettingsOf } from '../../../../test/support/objects.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { millis } from '../../../domain/base/time.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { ANTIPODE_VERSION } from '../../../system/version.ts';
import { emptyCache } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import { inRegion } from '../steps/in-region.ts';
import type { StepContext } from '../steps/step.ts';
import { prepareMove } from './prepare-move.ts';

const root = { uid: 0, gid: 0, mode: 0o755 };
const restic = { repository: 'db', snapshot: '', key: '', root, bytes: 0, bytesUploaded: 0, fullReadAt: '' };
const volumes = [{ claim: 'PersistentVolumeClaim/shop/db', strategy: 'Mover', reason: '', restic } as const];

test.each([
  ['Healthy', '0.5.0', 'failed', ['Close']],
  ['Healthy', ANTIPODE_VERSION, 'done', ['Close']],
  // It answers, so it would be fenced, and its final capture would need the mover.
  ['Degraded', '0.5.0', 'failed', ['Close']],
  ['Failed', '0.5.0', 'failed', ['Close']],
  // Its fence agent would stop it, and no rollback could undo that.
  ['Failed', '0.5.0', 'failed', ['SelfFence']],
  // Its pre-filled volumes may be current, and there is nothing to stop.
  ['Failed', '0.5.0', 'done', []],
] as const)(
  'a failover from a %s source to a mover of %s is %s before %j',
  async (sourceVerdict, version, kind, steps) => {
    const target = memoryCluster('eu-north', { '': ['ConfigMap'] });
    target.put(moverSettingsOf(version));
    const { plan, ...world } = worldOf(steps.map((one) => pendingStep(one)));
    const point = { ...openPoint(), manifest: { ...manifestOf(), volumes } };
    const context: StepContext = {
      step: pendingStep('Prepare'),
      world: { ...world, plan: { ...plan, sourceVerdict } },
      cache: emptyCache(),
      deps: depsOf({
        ...servicesOf(() => engineOf({ point })),
        clusters: { objective: untouchable, region: () => ({ kind: 'available', cluster: target.cluster }) },
      }),
      age: millis(0),
      record: () => undefined,
      readerFor: (cluster) => createPassReader(cluster, []),
    };
    const { signal } = new AbortController();

    expect(await inRegion(context, signal, (restoring) => prepareMove(restoring, signal))).toMatchObject({
      kind,
    });
  },
);

test('a move whose database can load an older backup records that its loss is unknown', async () => {
  const target = memoryCluster('eu-north', { apps: ['StatefulSet'] });
  const recorded: unknown[] = [];
  const context: StepContext = {
    step: pendingStep('Prepare'),
    world: worldOf([]),
    cache: emptyCache(),
    deps: depsOf({
      ...servicesOf(() => engineOf({ point: pointWith(aReloadingEtcd) })),
      clusters: { objective: untouchable, region: () => ({ kind: 'available', cluster: target.cluster }) },
    }),
    age: millis(0),
    record: (findings) => void recorded.push(findings),
    readerFor: (cluster) => createPassReader(cluster, []),
  };
  const { signal } = new AbortController();

  await inRegion(context, signal, (restoring) => prepareMove(restoring, signal));

  expect(recorded).toContainEqual({ mayLackWrites: true, notes: [expect.stringContaining('shop/etcd')] });
});
