/** Reads the slices of a scenario's repositories, and the new copies, that are due to be checked. */
import { between, elapsed, minutes } from '../../../../domain/base/time.ts';
import { explainFailure } from '../../../../domain/data/mover/pod.ts';
import {
  isReadBackDue,
  type NewCopy,
  type RepositoryHealth,
  type SecondCopy,
} from '../../../../domain/data/mover/repository-health.ts';
import {
  afterSlice,
  checkPeriodOf,
  dueAt,
  dueSlice,
  firstRotation,
  type Rotation,
  WHOLE,
} from '../../../../domain/data/mover/rotation.ts';
import { failure, type MoverFailure, type Slice } from '../../../../domain/data/mover/task.ts';
import type { PointVolume } from '../../../../domain/objects/point-format/point.ts';
import { readHealth, snapshotsIn } from '../../../points/repositories.ts';
import { selectorOf } from '../../kinds.ts';
import { type CopyContext, type MaintainContext, orRefusal } from '../../methods/method.ts';
import type { MoverAccess } from '../access.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from '../marks.ts';
import { admitted, backgroundLimits, runPod } from '../pods.ts';
import { withCleanup } from '../remove.ts';
import { diagnose, isDamage, updateHealth } from './health.ts';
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
  const period = checkPeriodOf(context.spec.replication.volumes);
  const [now, since] = [mover.clock.now(), mover.clock.tick()];
  const due: DueCheck[] = [];
  for (const { repository, bytes: fileBytes } of volumes.flatMap(({ restic }) => restic ?? [])) {
    const health = await readHealth(mover.store, repository, signal, 'followUp');
    const { rotation: state = firstRotation(now), bytes = fileBytes } = health;
    // Recorded first, so that checks that never succeed become overdue.
    if (health.rotation === undefined) await updateHealth(mover, repository, { rotation: state }, signal);
    if (health.damage !== undefined) continue;
    if (health.lostPack !== undefined && (await hasPack(mover.store, repository, health.lostPack, signal)))
      await updateHealth(mover, repository, { damage: 'its index lacks packs that have returned' }, signal);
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
    ...backgroundLimits(access, spec.replication.volumes),
  };
  const result = await withCleanup(access, selectorOf(creator, 'read-back'), signal, () =>
    runPod(access, job, {}, signal),
  );
  if (result.kind === 'Failed')
    return explainFailure(await diagnose(result, { repository, startedAt }, mover, signal), region.name);
  if (result.kind !== 'Checked')
    return explainFailure(failure('InvalidTask', `it answered ${result.kind} to a check`), region.name);
  const advanced = ({ rotation = state }: RepositoryHealth) => ({
    rotation: afterSlice(rotation, slice, bytes, startedAt),
  });
  await updateHealth(mover, repository, advanced, signal);
  mover.log.info(
    { repository, ...slice, millis: elapsed(startedAt, mover.clock.now()) },
    'checked a slice of a repository',
  );
  return undefined;
}

interface Copied extends NewCopy {
  readonly repository: string;
  readonly secondCopy: SecondCopy;
  readonly wasRepaired: boolean;
  /** Nothing had changed, so the copy kept the previous snapshot. */
  readonly isReused: boolean;
  readonly bytesPerSecond: number | undefined;
}

/**
 * Reads a repository back in the source region, while the data that was just copied into it could still repair it.
 * Call it with the repository's lock. A read that fails for another reason does not cost the copy, and is due again
 * with the next one.
 * @returns the damage, which is also recorded in the store. @throws KubeError, StoreError
 */
export async function readBackIfDue(
  copied: Copied,
  access: MoverAccess,
  { creator, point, timeout }: Pick<CopyContext, 'creator' | 'point' | 'timeout'>,
  signal: AbortSignal,
): Promise<MoverFailure | undefined> {
  const { mover, region } = access;
  const { repository, secondCopy, volume, wasRepaired, isReused, bytesPerSecond } = copied;
  if (secondCopy === 'Present') return undefined;
  const health = await readHealth(mover.store, repository, signal);
  if (!isReadBackDue(secondCopy, health, copied)) return undefined;
  // A repair has read everything, and the first copy has reused nothing.
  if (!wasRepaired && (isReused || (await snapshotsIn(mover.store, repository, signal)).length > 1)) {
    const startedAt = mover.clock.now();
    const pod = {
      name: uniqueName(mover, moverId(creator, repository)),
      marks: moverMarks(creator, 'backup', point, repository),
    };
    const operation = { kind: 'Check', slice: WHOLE } as const;
    const result = await withCleanup(access, moverSelector(creator, 'backup', repository), signal, () =>
      runPod(access, { pod, repository, operation, timeout, bytesPerSecond }, {}, signal),
    );
    if (result.kind === 'Failed') {
      const cause = await diagnose(result, { repository, startedAt }, mover, signal);
      if (isDamage(cause)) return cause;
      mover.log.warn({ repository, problem: explainFailure(cause, region.name) }, 'cannot read a copy back');
    }
    if (result.kind !== 'Checked') return undefined;
  }
  if (copied.isFromSnapshot && health.readBackFor !== volume)
    await updateHealth(mover, repository, { readBackFor: volume }, signal);
  return undefined;
}
