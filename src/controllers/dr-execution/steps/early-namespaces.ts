/**
 * Restores namespaces and their rules before a planned move stops its source, because only the namespace itself shows
 * what a webhook or policy makes of its name. They stay if the move is refused, and the next one updates them.
 */
import { isPresent, type KubeObject, parseRefKey } from '../../../api/object.ts';
import { isOurs } from '../../../api/ownership.ts';
import { seconds } from '../../../domain/base/time.ts';
import { isStandby } from '../../../domain/data/standby/annotation.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { visitDeployers } from '../../../recovery/gitops/find-deployers.ts';
import { isSuspendedByUser } from '../../../recovery/gitops/suspend.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';
import { NAMESPACES, SERVICE_ACCOUNTS } from '../../../system/kube/resource-types.ts';
import { cannotTakeOver } from '../../preflight/checks/guards.ts';
import { deployerCheckOf } from './deployers.ts';
import type { RestoreContext } from './in-region.ts';
import { awaiting, describeUnapplied, isUnapplied } from './unapplied.ts';

/** What a stand-in gets too, in the order of writing. A quota could reject the others. */
const KINDS = ['Namespace', 'ServiceAccount', 'LimitRange', 'ResourceQuota'];

/**
 * @param mayCreate false if the move is about to be refused, perhaps by outdated rules that an earlier one has left
 * @returns an observation unless the last dry run stands. @throws KubeError
 */
export async function restoreNamespaces(
  context: RestoreContext,
  mayCreate: boolean,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const { engine, point, identity, target, options, cache, world, deps } = context;
  const isSafe = mayCreate && !(await mayHaveDeployer(context, signal));
  const isLeft = (live: KubeObject): boolean =>
    isPresent(live) && isOurs(live, identity) && !isStandby(live) && world.plan.move?.fenced !== true;
  const objects = KINDS.flatMap((kind) =>
    point.manifest.objects.flatMap(({ key }) => (key.startsWith(`${kind}/`) ? key : [])),
  ).filter((key) => !point.object(key)?.metadata.ownerReferences?.length);
  const names: string[] = [];
  for (const { kind, name } of objects.flatMap((key) => parseRefKey(key) ?? [])) {
    if (kind !== NAMESPACES.kind || cache.earlyNamespaces.has(name)) continue;
    const live = await target.get(NAMESPACES, { name }, signal);
    if (live === undefined ? isSafe : isLeft(live)) names.push(name);
  }
  if (names.length === 0) return undefined;
  const keys = objects.filter((key) => names.includes(key.split('/')[1] ?? ''));
  const unapplied = (await engine.restore(point, keys, identity, target, options, signal)).filter(
    isUnapplied,
  );
  const refused = unapplied.filter(({ kind }) => kind === 'refused' || kind === 'foreign');
  if (unapplied.length > 0)
    return cannotTakeOver(target, refused.map(describeUnapplied)) ?? awaiting(unapplied);
  for (const namespace of names) {
    // The cluster creates it a moment later. Until then, no policy would see the dry run of a Pod.
    const metadata = { namespace, name: 'default' };
    if ((await target.get(SERVICE_ACCOUNTS, metadata, signal)) === undefined)
      await createIfAbsent({ apiVersion: 'v1', kind: 'ServiceAccount', metadata }, target, signal);
    cache.earlyNamespaces.add(namespace);
  }
  // Admission reads from caches, which lag behind.
  await deps.clock.sleep(seconds(1), signal);
  return { kind: 'waiting', message: `repeating the dry run in the namespaces in ${target.name}` };
}

/** The target is not fenced yet, so a deployer that waits for a namespace would start the application in it. */
async function mayHaveDeployer(context: RestoreContext, signal: AbortSignal): Promise<boolean> {
  const search = { ...deployerCheckOf(context), time: seconds(5) };
  const found = await visitDeployers(search, signal, async ({ object }) => isSuspendedByUser(object));
  return found.unseen.length > 0 || found.results.includes(false);
}
