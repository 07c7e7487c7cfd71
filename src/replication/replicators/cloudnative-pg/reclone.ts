/**
 * Replaces a replica that can no longer follow its primary. A Cluster cannot be renamed, so there are two copies:
 *
 *     primary ──clone──▶ staging Cluster     the old replica can still be promoted
 *     staging ──clone──▶ new replica         within the region, so a failover can finish it
 *
 * The manifest of the new replica is recorded on the staging Cluster before the old replica is retired.
 */
import { at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import {
  clonedFromStaging,
  STAGED_BY_ANNOTATION,
  stagingClone,
} from '../../../domain/data/cloudnative-pg/clones.ts';
import { epochOf, hasInstance, isReplica } from '../../../domain/data/cloudnative-pg/cluster.ts';
import { conditionOf } from '../../../domain/objects/status.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';
import { removeExactly } from '../../../system/kube/requests.ts';
import { JOBS } from '../../../system/kube/resource-types.ts';
import type { ReplicatorDeps, Subject } from '../replicator.ts';
import { measurer } from './measure.ts';
import { newReplica, type Pair, withVersionOf } from './pair.ts';
import { describeLeftover, manifestText, parseManifest, retireCluster } from './rebuild.ts';
import { CNPG_CLUSTERS, type Site } from './site.ts';

const REPLACEMENT_ANNOTATION = 'antipode.dev/replacement';

/** A Cluster of that name that Antipode has not created is ignored. @throws KubeError */
export async function readStaging(
  site: Site,
  { name }: Subject,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const staging = await site.staging().read(signal);
  return staging?.metadata.labels?.[REPLICATOR_LABEL] === name ? staging : undefined;
}

/** Call it only while the site's own Cluster is known to be current. @throws KubeError */
export async function removeStaging(site: Site, subject: Subject, signal: AbortSignal): Promise<void> {
  const staging = await readStaging(site, subject, signal);
  if (staging !== undefined) await removeExactly(site.api(), CNPG_CLUSTERS, staging, signal);
}

/** CloudNativePG does not repeat a clone whose Job has run out of attempts. */
const hasCloneFailed = async (cluster: KubeObject, site: Site, signal: AbortSignal): Promise<boolean> =>
  !hasInstance(cluster) &&
  (await site.list(JOBS, signal)).some((job) => conditionOf(job, 'Failed')?.status === 'True');

interface Clusters {
  readonly primary: KubeObject;
  readonly replica: KubeObject;
  readonly staging: KubeObject | undefined;
}

/** Returns the step that advances the first copy, which resolves to its progress and throws KubeError. */
export function stager(
  pair: Pair,
  deps: ReplicatorDeps,
): (clusters: Clusters, signal: AbortSignal) => Promise<string> {
  const site = pair.to.staging();
  const measure = measurer(pair.from, site, deps.clock);
  const cloning = `Antipode is cloning the primary into ${site.title}, and keeps the old replica until that is current`;
  return async ({ primary, replica, staging }, signal) => {
    const base = withVersionOf(primary, replica, pair);
    if (typeof base === 'string') return base;
    const wanted = newReplica(base, pair, deps.clock.now());
    if (staging === undefined) {
      const leftover = await describeLeftover(site, signal);
      if (leftover !== undefined) return `A new clone is ${leftover}`;
      await createIfAbsent(stagingClone(wanted, site.name, pair.subject.name), site.api(), signal);
      return cloning;
    }
    const { kind, safeAsOf } = await measure(primary, staging, signal);
    const isSpent = replica.metadata.annotations?.[STAGED_BY_ANNOTATION] === staging.metadata.uid;
    const isBroken =
      ['Stuck', 'Diverged', 'Foreign'].includes(kind) || (await hasCloneFailed(staging, site, signal));
    if (isBroken || (isSpent && kind !== 'Unknown'))
      await removeExactly(site.api(), CNPG_CLUSTERS, staging, signal);
    else if (kind === 'Streaming' && safeAsOf !== undefined) {
      const annotations = { [REPLACEMENT_ANNOTATION]: manifestText(clonedFromStaging(wanted, staging)) };
      await site.patch(staging, { metadata: { annotations } }, signal);
    }
    return cloning;
  };
}

/**
 * Advances the second copy, which needs nothing from the primary's region.
 * @returns its progress, or undefined if none is under way
 * @throws KubeError
 */
export async function replaceFromStaging(
  staging: KubeObject | undefined,
  { to, subject }: Pair,
  signal: AbortSignal,
): Promise<string | undefined> {
  const wanted = parseManifest(textAt(staging, 'metadata', 'annotations', REPLACEMENT_ANNOTATION), to);
  if (staging === undefined || wanted === undefined) return undefined;
  const copying = `copying ${to.staging().title} into the new replica`;
  const cluster = await to.read(signal);
  if (cluster === undefined) {
    const leftover = await describeLeftover(to, signal);
    if (leftover === undefined) await createIfAbsent(wanted, to.api(), signal);
    return leftover ?? copying;
  }
  if (cluster.metadata.annotations?.[STAGED_BY_ANNOTATION] === staging.metadata.uid) {
    if (await hasCloneFailed(cluster, to, signal))
      await removeExactly(to.api(), CNPG_CLUSTERS, cluster, signal);
    return hasInstance(cluster) ? undefined : copying;
  }
  // A Cluster without spec.replica is the empty one that a deployer has created in the gap.
  const wasPromoted = at(cluster, 'spec', 'replica') !== undefined && !isReplica(cluster);
  if (wasPromoted || epochOf(cluster) > epochOf(wanted)) return undefined;
  await retireCluster(cluster, to, subject, signal);
  return `replacing ${to.title} with its new clone; its volumes are retained`;
}
