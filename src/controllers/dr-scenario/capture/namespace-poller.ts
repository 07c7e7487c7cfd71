/**
 * Looks every few seconds for selected namespaces that the source does not have
 * yet, so that what appears is protected at once and not after a backoff of
 * minutes. Asks for these names alone, and for nothing while none is missing.
 */

import { oriented } from '../../../domain/fencing/reverse.ts';
import { afterLook, nothingRemembered, type PastCaptures } from '../../../domain/protection/past-captures.ts';
import { seconds } from '../../../domain/time.ts';
import type { Clusters } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import { after, done, type Key, type Reconcile } from '../../../kube/reconciler.ts';
import { NAMESPACES } from '../../../kube/resource-types.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { ScenarioWorld } from '../world.ts';

export interface Appearances {
  /** What is remembered of the captures of a scenario, with what has changed in the source since. */
  look(key: Key, world: ScenarioWorld, cache: PastCaptures | undefined): PastCaptures;
  cancel(key: Key): void;
  /** For the loop of the queue `appearances`. */
  readonly reconcile: Reconcile;
}

export interface AppearancesDeps extends JobQueues {
  readonly clusters: Pick<Clusters, 'region'>;
}

interface Awaited {
  readonly region: string;
  readonly names: readonly string[];
}

const PAUSE = seconds(3);

export function createAppearances({ queue, callers, clusters }: AppearancesDeps): Appearances {
  const jobs = createBackgroundJobs<Awaited, readonly string[]>({
    queue,
    callers,
    work: async (awaited, before = [], signal) => {
      const present = await presentOf(awaited, clusters, signal);
      return present.join() === before.join() ? before : present;
    },
    next: (present) => (present === undefined ? done : after(PAUSE)),
  });
  return {
    look: (key, world, cache = nothingRemembered) => {
      const region = sourceOf(world);
      const verdict = region === undefined ? undefined : world.regions.get(region)?.verdict;
      const isAway = verdict === 'Unreachable' || verdict === 'Failed';
      const { missing: names = [] } = cache;
      const isAwaited = region !== undefined && names.length > 0 && !isAway;
      const present = jobs.start(key, isAwaited ? { region, names } : undefined) ?? [];
      return afterLook(cache, { isUnreachable: isAway, present });
    },
    cancel: (key) => jobs.cancel(key),
    reconcile: jobs.reconcile,
  };
}

function sourceOf({ parsed }: ScenarioWorld): string | undefined {
  const spec = parsed.kind === 'valid' ? parsed.spec : parsed.status.acceptedSpec;
  return spec && oriented(spec, parsed.status.placement).source.region;
}

/** Those of the names that the source has; none while it cannot be asked. */
async function presentOf(
  { region, names }: Awaited,
  clusters: Pick<Clusters, 'region'>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const access = clusters.region(region);
  if (access.kind === 'unavailable') return [];
  const present: string[] = [];
  for (const name of names) {
    try {
      if ((await access.cluster.get(NAMESPACES, { name }, signal)) !== undefined) present.push(name);
    } catch (error) {
      if (!(error instanceof KubeError) || signal.aborted) throw error;
      return present;
    }
  }
  return present;
}
