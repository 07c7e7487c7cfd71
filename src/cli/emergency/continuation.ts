/** Decides whether `antipode recover` continues the recovery in a cluster's journal, or starts again. */

import { firstFew } from '../../domain/base/first-few.ts';
import { subjectOf } from '../../domain/records/journal/step-kinds.ts';
import { liveObjects } from '../../recovery/fencing/divergence/leftover-objects.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { JournalEntry } from './journal.ts';

export interface Continuation {
  /** A new execution takes over if this one has failed. */
  readonly last: JournalEntry | undefined;
  /** The name of the recovery point. Undefined for the newest. */
  readonly wanted: string | undefined;
  /** Whether an earlier recovery is given up. */
  readonly replaces?: true;
  /** For the confirmation. */
  readonly notes: readonly string[];
}

export const RESTART_HINT = 'To restore the application again, overwriting its objects there, pass --restart';

/** @returns why the command must stop, with the way out. @throws KubeError */
export async function continuationOf(
  last: JournalEntry | undefined,
  { point, restart = false }: { readonly point?: string | undefined; readonly restart?: boolean },
  cluster: Cluster,
  signal: AbortSignal,
): Promise<Continuation | string> {
  const { plan, phase, startedAt } = last?.status ?? {};
  if (last === undefined || plan === undefined) return { last, wanted: point, notes: [] };
  const isOtherPoint = point !== undefined && point !== plan.recoveryPoint;
  if (phase === 'Succeeded' && !restart) {
    const done = `the recovery of ${startedAt} restored ${plan.recoveryPoint} in this cluster`;
    const missing = await missingObjects(last, cluster, signal);
    if (missing.length > 0) return `${done}, but it no longer has ${firstFew(missing, 3)}. ${RESTART_HINT}`;
    if (isOtherPoint) return `${done}. ${RESTART_HINT}`;
  }
  if (!restart && !isOtherPoint)
    return {
      last,
      wanted: plan.recoveryPoint,
      notes: [`continues the recovery that started at ${startedAt}`],
    };
  return { last: undefined, wanted: point, replaces: true, notes: [] };
}

/** Other kinds, such as Jobs and Pods, come and go while the application runs. */
const LASTING = /^(Namespace|PersistentVolumeClaim|(Deployment|StatefulSet|DaemonSet)\.apps)\//;

/** Lists the objects that the execution restored and that the cluster no longer has. @throws KubeError */
export async function missingObjects(
  { status: { steps = [] } }: JournalEntry,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const restored = steps
    .filter(({ kind, phase }) => kind === 'Restore' && phase === 'Succeeded')
    .map(subjectOf)
    .filter((key) => LASTING.test(key));
  const live = await liveObjects(cluster, restored, signal);
  const present = new Set(
    live.flatMap(({ key, object }) => (object.metadata.deletionTimestamp === undefined ? [key] : [])),
  );
  return restored.filter((key) => !present.has(key));
}
