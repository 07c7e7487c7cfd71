/** The operator's part of a block copy: whether it can rely on changed block tracking, and what is recorded of it. */

import { z } from 'zod';
import { at } from '../../../../api/fields.ts';
import { fromRfc3339, type Instant, type Millis } from '../../../../domain/base/time.ts';
import {
  fileSystemOf,
  isTrackingDistrusted,
  wasNeverCompared,
} from '../../../../domain/data/mover/block-copy.ts';
import { dueSweep } from '../../../../domain/data/mover/daily-read.ts';
import { snapshotKey } from '../../../../domain/data/mover/repository.ts';
import type { RepositoryHealth } from '../../../../domain/data/mover/repository-health.ts';
import type { BlockBackupOperation, MoverResult } from '../../../../domain/data/mover/task.ts';
import type { BlockCopy } from '../../../../domain/objects/point-format/copy-records.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { getOne, type KindName } from '../../../../system/kube/requests.ts';
import { exists, readHealth } from '../../../points/repositories.ts';
import { orRefusal } from '../../methods/method.ts';
import type { MoverAccess, MoverDeps } from '../access.ts';
import { updateHealth } from '../repository/health.ts';
import type { VolumeInUse } from './placement.ts';

const METADATA_SERVICE: KindName = { group: 'cbt.storage.k8s.io', kind: 'SnapshotMetadataService' };
const metadataService = z.object({ address: z.string(), audience: z.string(), caCert: z.string() });

export interface BlockRequest extends Pick<VolumeInUse, 'volume' | 'users' | 'clone'> {
  readonly repository: string;
  readonly parent: { readonly restic: ResticCopy } | undefined;
  readonly isFullRead: boolean;
}

export interface BlockPlan {
  readonly parent: ResticCopy | undefined;
  readonly fileSystem: BlockBackupOperation['fileSystem'];
  readonly base: BlockCopy['base'];
  /** The service to ask, or why every block is read. */
  readonly service: z.infer<typeof metadataService> | string;
}

/** @throws KubeError, StoreError */
export async function planBlocks(
  request: BlockRequest,
  { mover, region }: MoverAccess,
  signal: AbortSignal,
): Promise<BlockPlan> {
  const { volume, repository, clone } = request;
  const earlier = request.parent?.restic;
  const isStored = earlier && (await exists(mover.store, snapshotKey(repository, earlier.snapshot), signal));
  const parent = isStored ? earlier : undefined;
  const type = fileSystemOf(volume);
  const fileSystem =
    type === undefined
      ? undefined
      : { type, isInUse: request.users.some((pod) => at(pod, 'status', 'phase') === 'Running') };
  const untracked = (why: string): BlockPlan => ({ parent, fileSystem, base: undefined, service: why });
  if (clone === undefined) return untracked('it has no snapshot');
  const found = await orRefusal(() => getOne(region, METADATA_SERVICE, { name: clone.driver }, signal));
  if (typeof found === 'string') return untracked(found);
  const { data: service } = metadataService.safeParse(at(found, 'spec'));
  if (service === undefined) return untracked(`${clone.driver} has no SnapshotMetadataService`);
  const { omissions = [] } = await readHealth(mover.store, repository, signal);
  if (isTrackingDistrusted(omissions, mover.clock.now()))
    return untracked(`${clone.driver} omitted a changed block in the last seven days`);
  const base = { volume: volume.metadata.uid ?? '', handle: clone.taken.handle };
  if (request.isFullRead)
    return { parent, fileSystem, base, service: 'this is the last copy of a planned move' };
  const isComparable = parent?.blocks?.base?.volume === base.volume;
  return isComparable
    ? { parent, fileSystem, base, service }
    : { ...untracked('there is no earlier snapshot of this volume'), base };
}

/** @param snapshot name of the VolumeSnapshot in the mover's namespace */
export function blockOperation(
  { parent, service, fileSystem }: BlockPlan,
  snapshot: string,
  now: Instant,
  period: Millis,
): Pick<BlockBackupOperation, 'kind' | 'parent' | 'tracking' | 'sweep' | 'fileSystem'> {
  const whole = { kind: 'BackupBlocks', parent: parent?.snapshot, fileSystem } as const;
  return typeof service === 'string'
    ? whole
    : {
        ...whole,
        tracking: {
          address: service.address,
          caCertificate: service.caCert,
          snapshot,
          base: parent?.blocks?.base?.handle,
        },
        // Unlike a copy without tracking, a sweep also shows whether the earlier points lack blocks.
        sweep: wasNeverCompared(parent?.blocks)
          ? { after: '' }
          : parent && dueSweep({ ...parent, sweptTo: parent.sweptTo ?? '' }, now, period),
      };
}

interface Finished {
  readonly result: Extract<MoverResult, { kind: 'BackedUp' }>;
  readonly pass: Pick<ResticCopy, 'fullReadAt'>;
  readonly startedAt: Instant;
}

/** An omission is recorded in the store before the copy that corrects it can be published. @throws StoreError */
export async function recordBlocks(
  { parent, base, service }: BlockPlan,
  { result, pass, startedAt }: Finished,
  { volume, repository }: BlockRequest,
  mover: MoverDeps,
  signal: AbortSignal,
): Promise<BlockCopy> {
  const { omittedAt, trackingError, wasFullRead, bytesChanged, bytesUploaded, sectorBytes, isDense } = result;
  const before = parent?.blocks?.verifiedSince ?? 0;
  mover.log.info(
    { repository, bytesChanged, bytesUploaded, wasFullRead, trackingError, omittedAt },
    'copied blocks',
  );
  const withOmission = ({ omissions = [] }: RepositoryHealth) => ({
    omissions: [...omissions, { from: before, until: startedAt }],
  });
  if (omittedAt !== undefined) await updateHealth(mover, repository, withOmission, signal);
  const common = { fileSystem: fileSystemOf(volume), base, sectorBytes, isDense };
  if (!wasFullRead) {
    // A pass that has ended covers what changed before it began.
    const hasPassEnded = parent !== undefined && parent.fullReadAt !== pass.fullReadAt;
    const bySweeps = hasPassEnded ? (fromRfc3339(parent.fullReadAt) ?? before) : before;
    const verifiedSince = wasNeverCompared(parent?.blocks) ? startedAt : bySweeps;
    return { ...common, trackedAt: startedAt, verifiedSince };
  }
  const causes = [
    service,
    trackingError && `tracking failed: ${trackingError}`,
    omittedAt !== undefined && `tracking omitted the changed block at byte ${omittedAt}`,
  ];
  return {
    ...common,
    verifiedSince: startedAt,
    untracked:
      causes.find((cause) => typeof cause === 'string') ?? 'it was resized, or its repository repaired',
  };
}
