/** Keeps earlier states of a database as snapshots of its replica's volume, because a replica repeats every mistake. */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted } from '../../../domain/base/first-few.ts';
import { type Instant, minutes, parseDuration } from '../../../domain/base/time.ts';
import { hasArchive } from '../../../domain/data/cloudnative-pg/manifests.ts';
import { mayDelete } from '../../../domain/executions/deletion/may-delete.ts';
import { conditionOf } from '../../../domain/objects/status.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';
import { listOf, removeOne } from '../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PVCS } from '../../../system/kube/resource-types.ts';
import { snapshotClassFor } from '../../volumes/choose/snapshot-class.ts';
import { SNAPSHOT, SNAPSHOT_API, SNAPSHOT_CLASS, volumeNameOf } from '../../volumes/kinds.ts';
import type { Observed } from '../replicator.ts';
import type { Pair } from './pair.ts';

export type History = Pick<Observed, 'history' | 'warning'>;

const noHistory = (cause: string): History => ({
  warning: {
    reason: 'NoHistory',
    message: `a mistake such as DROP TABLE cannot be undone, because ${cause}. Fix that, configure a WAL archive, or set cloudNativePG.history.keep to 0`,
  },
});

/** @throws KubeError */
export async function keepHistory(
  primary: KubeObject,
  replica: KubeObject,
  { from, to, settings, subject }: Pair,
  now: Instant,
  signal: AbortSignal,
): Promise<History> {
  for (const [cluster, { title }] of [
    [primary, from],
    [replica, to],
  ] as const) {
    const archiving = conditionOf(cluster, 'ContinuousArchiving');
    if (hasArchive(cluster) && archiving?.status === 'False')
      return {
        warning: {
          reason: 'NoHistory',
          message: `${title} cannot archive its WAL, which fills its disk (${archiving.message}). Check its object store`,
        },
      };
  }
  if (hasArchive(primary) || hasArchive(replica)) return { history: 'the WAL archive' };
  const { every = '', keep = 24 } = settings.history ?? {};
  if (keep === 0) return {};
  if (at(replica, 'spec', 'walStorage') !== undefined || arrayAt(replica, 'spec', 'tablespaces').length > 0)
    return noHistory('snapshots of its several volumes would not be consistent');
  const { namespace } = to;
  const pvcName = textAt(replica, 'status', 'currentPrimary') ?? '';
  const volumeName = volumeNameOf(await to.api().get(PVCS, { namespace, name: pvcName }, signal));
  const volume =
    volumeName === undefined
      ? undefined
      : await to.api().get(PERSISTENT_VOLUMES, { name: volumeName }, signal);
  const driver = textAt(volume, 'spec', 'csi', 'driver');
  if (driver === undefined) return noHistory(`its storage in ${to.region} has no CSI snapshots`);
  const { recoverySnapshotClass } = subject.spec.replication.volumes;
  const snapshotClass = snapshotClassFor(
    driver,
    recoverySnapshotClass,
    await listOf(to.api(), SNAPSHOT_CLASS, {}, signal),
    to.region,
  );
  if (snapshotClass.kind === 'missing') return noHistory(snapshotClass.message);
  // One name for each period makes this idempotent.
  const period = parseDuration(every) ?? minutes(60);
  const name = `${to.name}-${new Date(now - (now % period)).toISOString().replaceAll(/\D/g, '').slice(0, 14)}`;
  const labels = { [REPLICATOR_LABEL]: subject.name, 'cnpg.io/pvcRole': 'PG_DATA' };
  const snapshots = await listOf(
    to.api(),
    SNAPSHOT,
    { namespace, labelSelector: `${REPLICATOR_LABEL}=${subject.name}` },
    signal,
  );
  if (!snapshots.some(({ metadata }) => metadata.name === name)) {
    const spec = {
      volumeSnapshotClassName: snapshotClass.name,
      source: { persistentVolumeClaimName: pvcName },
    };
    await createIfAbsent(
      { apiVersion: SNAPSHOT_API, kind: SNAPSHOT.kind, metadata: { namespace, name, labels }, spec },
      to.api(),
      signal,
    );
  }
  const newestFirst = snapshots.toSorted((a, b) => b.metadata.name.localeCompare(a.metadata.name));
  const kept = newestFirst.filter((snapshot) => at(snapshot, 'status', 'readyToUse') === true).slice(0, keep);
  const oldest = kept.length < keep ? '' : (kept.at(-1)?.metadata.name ?? '');
  const expired = snapshots.filter(({ metadata }) => metadata.name < oldest);
  const verdict = mayDelete(expired, { kind: 'Superseded', guard: subject.guard ?? {} });
  for (const snapshot of verdict.isGranted ? verdict.subject : [])
    await removeOne(to.api(), snapshot, signal);
  const error = textAt(newestFirst[0], 'status', 'error', 'message');
  return {
    ...(kept.length > 0 && {
      history: `${counted(kept.length, 'VolumeSnapshot')} in namespace ${namespace} of ${to.region}`,
    }),
    ...(error !== undefined &&
      at(newestFirst[0], 'status', 'readyToUse') !== true &&
      noHistory(`its newest snapshot failed (${error})`)),
  };
}
