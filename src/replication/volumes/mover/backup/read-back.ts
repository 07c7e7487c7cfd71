/** Reads a repository back in the source region, while the data that was just copied into it could still repair it. */

import { explainFailure } from '../../../../domain/data/mover/pod.ts';
import {
  isReadBackDue,
  type NewCopy,
  type SecondCopy,
} from '../../../../domain/data/mover/repository-health.ts';
import { WHOLE } from '../../../../domain/data/mover/rotation.ts';
import type { MoverFailure } from '../../../../domain/data/mover/task.ts';
import { readHealth, snapshotsIn } from '../../../points/repositories.ts';
import type { CopyContext } from '../../methods/method.ts';
import type { MoverAccess } from '../access.ts';
import { moverId, moverMarks, moverSelector, uniqueName } from '../marks.ts';
import { runPod } from '../pods.ts';
import { withCleanup } from '../remove.ts';
import { diagnose, isDamage, updateHealth } from '../repository/health.ts';

interface Copied extends NewCopy {
  readonly repository: string;
  readonly secondCopy: SecondCopy;
  readonly wasRepaired: boolean;
  /** Nothing had changed, so the copy kept the previous snapshot. */
  readonly isReused: boolean;
  readonly bytesPerSecond: number | undefined;
}

/**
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
    await updateHealth(mover, repository, () => ({ readBackFor: volume }), signal);
  return undefined;
}
