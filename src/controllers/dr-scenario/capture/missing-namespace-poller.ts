/**
 * Polls every few seconds for selected namespaces that do not exist in the source yet, so that a new namespace is
 * protected immediately instead of after minutes of backoff. Queries only the missing names.
 */

import { isPresent } from '../../../api/object.ts';
import { seconds } from '../../../domain/base/time.ts';
import {
  afterSourceCheck,
  NO_PAST_CAPTURES,
  type PastCaptures,
} from '../../../domain/executions/protection/past-captures.ts';
import { oriented } from '../../../domain/records/scenario/reverse-replication.ts';
import type { Principal } from '../../../system/kube/cluster.ts';
import { after, done, type Key } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { NAMESPACES } from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { identityOf, outageOf, type ScenarioInputs } from '../inputs.ts';

interface PollRequest {
  readonly scenario: Principal;
  readonly region: string;
  readonly names: readonly string[];
}

const POLL_INTERVAL = seconds(3);

export function createNamespacePoller(deps: JobQueues & Deps<'clusters'>) {
  const jobs = createBackgroundJobs<PollRequest, readonly string[]>(deps, {
    // Returns the names that exist in the source, and none while it is unavailable.
    work: async ({ scenario, region, names }, before = [], signal) => {
      const access = deps.clusters.region(region, scenario);
      const present: string[] = [];
      if (access.kind === 'available')
        for (const name of names) {
          const namespace = await orError(
            access.cluster.get(NAMESPACES, { name }, signal),
            KubeError,
            signal,
          );
          if (namespace instanceof KubeError) break;
          if (isPresent(namespace)) present.push(name);
        }
      return present.join() === before.join() ? before : present;
    },
    next: (present) => (present === undefined ? done : after(POLL_INTERVAL)),
  });
  return {
    cancel: (key: Key) => jobs.cancel(key),
    reconcile: jobs.reconcile,
    /** Updates the polling request, and returns the capture history with the changes seen in the source. */
    poll: (key: Key, inputs: ScenarioInputs, history: PastCaptures = NO_PAST_CAPTURES): PastCaptures => {
      const region = sourceOf(inputs);
      const isDown = region !== undefined && outageOf(inputs, region) !== undefined;
      const { missing: names = [] } = history;
      const shouldPoll = region !== undefined && names.length > 0 && !isDown;
      const present =
        jobs.start(key, shouldPoll ? { scenario: identityOf(inputs), region, names } : undefined) ?? [];
      return afterSourceCheck(history, { isUnreachable: isDown, present });
    },
  };
}

function sourceOf({ parsed }: ScenarioInputs): string | undefined {
  const spec = parsed.kind === 'valid' ? parsed.spec : parsed.status.acceptedSpec;
  return spec && oriented(spec, parsed.status.placement).source.region;
}
