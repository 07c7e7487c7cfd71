/**
 * An operator undoes the stop of its leftover workloads, so their Pods start as soon as the region is unfenced. Its
 * resources are therefore restored before that. Otherwise the first Pods would have an old template, and the operator
 * would replace them while they elect a primary and accept writes. For the same reason, their clients are held here.
 */
import { fieldsAt } from '../../../api/fields.ts';
import { parseRefKey } from '../../../api/object.ts';
import { between, seconds } from '../../../domain/base/time.ts';
import { workloadsOwnedBy } from '../../../domain/data/operators/operator-managed.ts';
import { historyOf } from '../../../domain/graph/gitops/helm-releases.ts';
import type { Clearing } from '../../../recovery/fencing/divergence/clear-leftovers.ts';
import { liveObjects } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import { holdClients } from '../../../recovery/startup/hold-clients.ts';
import { stepState } from '../cache.ts';
import type { RestoreContext } from './in-region.ts';
import { unitStart } from './startup.ts';
import { describeUnapplied, isUnapplied, joinMessages, type Unapplied } from './unapplied.ts';

/** The time that an operator gets to answer a change. */
const QUIET = seconds(5);
const MAX_WAIT = seconds(30);

/** Idempotent. @returns whether the templates have settled. @throws KubeError */
export async function updateOperated(
  { stopped, paused }: Clearing,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<boolean> {
  const { point, engine, identity, target, options, cache, step, deps } = context;
  const owners = point.manifest.objects
    .map(({ key }) => ({
      key,
      workloads: workloadsOwnedBy(key, point).filter((one) => stopped.includes(one)),
    }))
    .filter(({ key }) => !paused.includes(key));
  const left = await liveObjects(target, [...new Set(owners.flatMap(({ workloads }) => workloads))], signal);
  if (left.length === 0) return true;
  const resources = owners.flatMap(({ key, workloads }) =>
    left.some((one) => workloads.includes(one.key)) ? key : [],
  );
  const state = (stepState(cache, step).operated ??= { since: deps.clock.tick(), templates: new Map() });
  const isOverdue = between(state.since, deps.clock.tick()) >= MAX_WAIT;
  if (state.isRestored !== true) {
    // An operator may read any of these. Helm's records would wake a deployer.
    const namespaces = new Set(left.map(({ object }) => object.metadata.namespace));
    const inputs = point.manifest.objects
      .map(({ key }) => key)
      .filter((key) => /^(ConfigMap|Secret)\//.test(key) && historyOf(key) === undefined)
      .filter((key) => namespaces.has(parseRefKey(key)?.namespace));
    const unapplied: Unapplied[] = [];
    for (const keys of [inputs, resources])
      unapplied.push(
        ...(await engine.restore(point, keys, identity, target, options, signal)).filter(isUnapplied),
      );
    // A write may need a Pod that is still fenced, such as a webhook, so the wait is limited.
    if (!isOverdue && unapplied.some(({ kind }) => kind === 'blocked' || kind === 'awaited')) return false;
    const start = unitStart(context);
    // The step of each unit repeats the write, and fails if it is still refused.
    if (unapplied.length > 0)
      start.warn(
        `Operators in ${target.name} may have started Pods with an old template, and restarted them: ${joinMessages(unapplied.map(describeUnapplied))}`,
      );
    for (const { key } of left) {
      const captured = point.object(key);
      if (captured !== undefined) await holdClients(captured, start, signal);
    }
    state.isRestored = true;
  }
  const now = deps.clock.tick();
  const templates = JSON.stringify(left.map(({ object }) => fieldsAt(object, 'spec', 'template')));
  return isOverdue || between(state.templates.getOrInsert(templates, now), now) >= QUIET;
}
