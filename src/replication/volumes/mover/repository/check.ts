/** Reads the slices of a scenario's repositories that are due, with Pods in the recovery region. */

import { between, elapsed, minutes } from '../../../../domain/base/time.ts';
import { explainFailure } from '../../../../domain/data/mover/pod.ts';
import {
  afterSlice,
  checkPeriodOf,
  dueAt,
  dueSlice,
  firstRotation,
  type Rotation,
} from '../../../../domain/data/mover/rotation.ts';
import { failure, type Slice } from '../../../../domain/data/mover/task.ts';
import { snapshotTimeoutOf } from '../../../../domain/data/volumes/snapshots.ts';
import type { PointVolume } from '../../../../domain/objects/point-format/point.ts';
import { readHealth } from '../../../points/repositories.ts';
import { selectorOf } from '../../kinds.ts';
import { type MaintainContext, orRefusal } from '../../methods/method.ts';
import type { MoverAccess } from '../access.ts';
import { admitted } from '../admission.ts';
import { moverId, moverMarks, uniqueName } from '../marks.ts';
import { bandwidthShare, runPod } from '../pods.ts';
import { withCleanup } from '../remove.ts';
import { diagnose, updateHealth } from './health.ts';
import { hasPack } from './removed-snapshots.ts';

/** Refreshes wait meanwhile, so no further Pod starts after this. */
const RUN_BUDGET = minutes(1);

/** @returns why some slices were not read. @throws KubeError, StoreError */
export async function checkRepositories(
  volumes: readonly PointVolume[],
  access: MoverAccess,
  context: MaintainContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { mover } = access;
  const [period, now, since] = [
    checkPeriodOf(context.spec.replication.volumes),
    mover.clock.now(),
    mover.clock.tick(),
  ];
  const due: DueCheck[] = [];
  for (const { repository, bytes: fileBytes } of volumes.flatMap(({ restic }) => restic ?? [])) {
    const health = await readHealth(mover.store, repository, signal);
    const { rotation: state = firstRotation(now), bytes = fileBytes } = health;
    // Recorded first, so that checks that never succeed become overdue.
    if (health.rotation === undefined)
      await updateHealth(mover, repository, () => ({ rotation: state }), signal);
    if (health.damage !== undefined) continue;
    if (health.lostPack !== undefined && (await hasPack(mover.store, repository, health.lostPack, signal)))
      await updateHealth(
        mover,
        repository,
        () => ({ damage: 'its index lacks packs that have returned' }),
        signal,
      );
    const slice = dueSlice(state, bytes, period, now);
    if (slice !== undefined) due.push({ repository, slice, bytes, state });
  }
  const problems: string[] = [];
  for (const check of due.toSorted((a, b) => dueAt(a.state, period) - dueAt(b.state, period))) {
    const problem = await admitted(access, { kind: 'Upkeep' }, signal, () =>
      orRefusal(() => checkOne(check, access, context, signal)),
    );
    if (problem !== undefined) problems.push(`repository ${check.repository}: ${problem}`);
    if (between(since, mover.clock.tick()) > RUN_BUDGET) break;
  }
  return problems;
}

interface DueCheck {
  readonly repository: string;
  readonly slice: Slice;
  readonly bytes: number;
  readonly state: Rotation;
}

async function checkOne(
  { repository, slice, bytes, state }: DueCheck,
  access: MoverAccess,
  { creator, manifest, spec }: MaintainContext,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { mover, region } = access;
  const startedAt = mover.clock.now();
  const job = {
    pod: {
      name: uniqueName(mover, moverId(creator, repository)),
      marks: moverMarks(creator, 'read-back', manifest.name, repository),
    },
    repository,
    operation: { kind: 'Check', slice } as const,
    timeout: snapshotTimeoutOf(spec.replication.volumes),
    bytesPerSecond: bandwidthShare(access),
  };
  const result = await withCleanup(access, selectorOf(creator, 'read-back'), signal, () =>
    runPod(access, job, {}, signal),
  );
  if (result.kind === 'Failed')
    return explainFailure(await diagnose(result, { repository, startedAt }, mover, signal), region.name);
  if (result.kind !== 'Checked')
    return explainFailure(failure('InvalidTask', `it answered ${result.kind} to a check`), region.name);
  await updateHealth(
    mover,
    repository,
    ({ rotation = state }) => ({ rotation: afterSlice(rotation, slice, bytes, startedAt) }),
    signal,
  );
  mover.log.info(
    { repository, ...slice, millis: elapsed(startedAt, mover.clock.now()) },
    'checked a slice of a repository',
  );
  return undefined;
}
