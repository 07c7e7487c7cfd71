/**
 * A copy visits every file three times, however few have changed. For a volume with very many, the mover therefore stores
 * the busy folders as an overlay, and keeps the last snapshot of the others while they are unchanged.
 */
import { REPOSITORIES } from '../../../../domain/data/mover/repository.ts';
import type { BackupOperation } from '../../../../domain/data/mover/task.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import type { MoverDeps } from '../access.ts';
import { retagSnapshot, type Survey } from '../repository/survey.ts';

/** Below this, a whole copy takes about as long as starting restic for an overlay. */
const MIN_FILES = 20_000;
const OVERLAY_SHARE = 1 / 20;
/** The paths of an overlay share the Pod's termination message with the attributes of the top directory. */
const MAX_ROOT_LENGTH = 1500;

export interface BusyPlan extends Pick<BackupOperation, 'busy'>, Pick<Survey, 'isStored'> {
  /** This point's own snapshot of the last one's files. It is to be deleted unless the mover returns it. */
  readonly kept?: string;
}

type Place = Survey & Pick<MoverDeps, 'store'> & { readonly point: string };

/** The beginnings of their IDs. @throws StoreError */
export const indexesIn = async (repository: string, store: Place['store'], signal: AbortSignal) =>
  (await store.list(`${REPOSITORIES}${repository}/index/`, signal)).map((key) => key.slice(-64, -56));

/** Call it with the repository's lock. @param isRecent whether the last snapshot may serve again @throws StoreError */
export async function planBusy(
  last: ResticCopy,
  isRecent: boolean,
  place: Place,
  signal: AbortSignal,
): Promise<BusyPlan> {
  const { repository, overlay, root, sample: { files = 0 } = {} } = last;
  if (files < MIN_FILES || root === undefined || JSON.stringify(root).length > MAX_ROOT_LENGTH) return {};
  const limit = files * OVERLAY_SHARE;
  const kept = overlay && isRecent ? await retagSnapshot(last, place, signal) : undefined;
  if (kept === undefined) return { busy: { paths: [], limit } };
  // Otherwise the mover has to look every file up in the index.
  const indexes = new Set(await indexesIn(repository, place.store, signal));
  const isStored = last.indexes?.every((id) => indexes.has(id)) === true;
  return { busy: { paths: overlay?.paths ?? [], limit }, kept, isStored };
}
