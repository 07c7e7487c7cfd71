/**
 * Argo CD's syncs and their hooks. A sync has no timeout by default, so in a fenced region one that needs a Pod waits
 * until a move opens the region. It then applies the revision that it began with, and prunes all newer objects. Pure.
 */

import { arrayAt, at, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

/** Only the sync that added it removes it. */
export const HOOK_FINALIZER = 'argocd.argoproj.io/hook-finalizer';

export const isHook = ({ metadata: { annotations = {} } }: KubeObject): boolean =>
  'argocd.argoproj.io/hook' in annotations || 'helm.sh/hook' in annotations;

export const hasHadPods = (job: KubeObject): boolean =>
  ['active', 'succeeded', 'failed'].some((count) => (numberAt(job, 'status', count) ?? 0) > 0);

export const isSyncing = (application: KubeObject): boolean => application['operation'] !== undefined;

const revisionsOf = (sync: unknown): string =>
  arrayAt(sync, 'revisions').join() || (textAt(sync, 'revision') ?? '');

/** Returns what the running sync would do after a move, if it does harm. */
export function harmOfRunningSync(application: KubeObject): string | undefined {
  const sync = at(application, 'status', 'operationState', 'syncResult');
  if (!isSyncing(application) || sync === undefined) return undefined;
  if (revisionsOf(sync) !== revisionsOf(at(application, 'status', 'sync')))
    return `revert it and prune newer objects, because a sync of the earlier revision ${revisionsOf(sync)} is still running`;
  const hook = arrayAt(sync, 'resources').find(
    (entry) => textAt(entry, 'hookType') !== undefined && textAt(entry, 'hookPhase') === 'Running',
  );
  return hook === undefined
    ? undefined
    : `not update it while its sync waits for the hook ${textAt(hook, 'name')}, which a move may stop`;
}
