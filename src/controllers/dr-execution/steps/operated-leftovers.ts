/**
 * An operator undoes the stop of its leftover workloads, so their Pods start as soon as the region is unfenced. Its
 * resources are therefore restored before that. Otherwise the first Pods would have an old template, and the operator
 * would replace them while they elect a primary and accept writes.
 */
import { fieldsAt } from '../../../api/fields.ts';
import { parseRefKey } from '../../../api/object.ts';
import { between, seconds } from '../../../domain/base/time.ts';
import { workloadsOwnedBy } from '../../../domain/data/operators/operator-managed.ts';
import { historyOf } from '../../../domain/graph/gitops/helm-releases.ts';
import type { Clearing } from '../../../recovery/fencing/divergence/clear-leftovers.ts';
import { liveObjects } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import { stepState } from '../cache.ts';
import type { RestoreContext } from './in-region.ts';

/** The time that an operator gets to answer a change. */
const QUIET = seconds(5);
const MAX_WAIT = seconds(30);

/** Idempotent. @returns whether the templates have settled. @throws KubeError */
export async function updateOperated(
  { stopped, paused }: Clearing,
  { point, engine, identity, target, options, cache, step, deps }: RestoreContext,
  signal: AbortSignal,
): Promise<boolean> {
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
  const seen = (stepState(cache, step).start ??= new Map());
  if (!seen.has('restored')) {
    // An operator may read any of these. Helm's records would wake a deployer.
    const namespaces = new Set(left.map(({ object }) => object.metadata.namespace));
    const inputs = point.manifest.objects
      .map(({ key }) => key)
      .filter((key) => /^(ConfigMap|Secret)\//.test(key) && historyOf(key) === undefined)
      .filter((key) => namespaces.has(parseRefKey(key)?.namespace));
    // The step of each unit repeats this, and reports what cannot be restored.
    for (const keys of [inputs, resources])
      await engine.restore(point, keys, identity, target, options, signal);
  }
  const now = deps.clock.tick();
  const templates = JSON.stringify(left.map(({ object }) => fieldsAt(object, 'spec', 'template')));
  return (
    between(seen.getOrInsert('restored', now), now) >= MAX_WAIT ||
    between(seen.getOrInsert(templates, now), now) >= QUIET
  );
}
