/**
 * Removes from a region what tests have left there whose execution has ended, or is gone: the
 * region may not have answered when a test ended, a failover may have ended it, somebody may
 * have deleted its record. Asked of a region whenever a test may have left something.
 */
import type { KubeObject } from '../api/object.ts';
import { DRILL_LABEL } from '../domain/dr-test/policies.ts';
import { seconds } from '../domain/time.ts';
import { drillExecution } from '../dr-test/marks.ts';
import { drillNamespaces, removeDrill } from '../dr-test/remove.ts';
import type { Clusters } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import type { Log } from '../kube/log.ts';
import { after, done, type Reconcile } from '../kube/reconciler.ts';
import { executionNamed } from './executions.ts';

export interface DrillGarbageDeps {
  readonly clusters: Clusters;
  /** Uid of the objective cluster: others may test in the same region. */
  readonly objectiveUid: string | undefined;
  readonly log: Log;
}

/** While something is going. */
const SOON = seconds(5);
/** While the region does not answer. */
const LATER = seconds(30);

/** Keys are names of regions. */
export function drillGarbage({ clusters, objectiveUid, log }: DrillGarbageDeps): Reconcile {
  const isLeft = async (namespace: KubeObject, signal: AbortSignal): Promise<boolean> => {
    const maker = drillExecution(namespace);
    if (maker === undefined || maker.objective !== objectiveUid) return false;
    const execution = await executionNamed(maker, clusters.objective, signal);
    return execution === undefined || execution.uid !== maker.uid || execution.isEnded;
  };
  return async ({ name: region }, signal) => {
    const access = clusters.region(region);
    if (access.kind === 'unavailable') return done;
    const { cluster } = access;
    try {
      const left = new Set<string>();
      for (const namespace of await drillNamespaces(cluster, undefined, signal))
        if (await isLeft(namespace, signal)) left.add(namespace.metadata.labels?.[DRILL_LABEL] ?? '');
      for (const id of left) {
        const going = await removeDrill(cluster, id, signal);
        log.info({ cluster: region, drill: id, going }, 'removing what a test has left');
      }
      return left.size === 0 ? done : after(SOON);
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      // Where nobody may list namespaces, nobody has made a test.
      return error.denial === 'rbac' ? done : after(LATER);
    }
  };
}
