/** The replicator for a CloudNativePG Cluster. */

import type { KubeObject } from '../../../api/object.ts';
import type { CloudNativePGSpec } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { cloneOpening, testClone } from '../../../domain/data/cloudnative-pg/clones.ts';
import { describePhase, isReplica } from '../../../domain/data/cloudnative-pg/cluster.ts';
import { clusterReferences } from '../../../domain/data/cloudnative-pg/manifests.ts';
import { drTestIdentity, drTestNamespace } from '../../../domain/data/transforms/test-namespaces.ts';
import { namespaceMapper } from '../../../domain/objects/namespace-mapping.ts';
import { conditionOf } from '../../../domain/objects/status.ts';
import { namespacedName } from '../../../domain/records/scenario/replicator-subjects.ts';
import { apiServers } from '../../../system/kube/endpoint-slices.ts';
import { createIfAbsent } from '../../../system/kube/requests.ts';
import {
  failed,
  finished,
  type Progress,
  type Replicator,
  type ReplicatorDeps,
  type Subject,
  waiting,
} from '../replicator.ts';
import { copyCertificates, copyReferences } from './credentials.ts';
import type { Pair } from './pair.ts';
import { readStaging, replaceFromStaging, replication } from './replicate.ts';
import { afterRestart, demote, prepareDemotion, promote, startPromotion } from './roles.ts';
import { type Site, siteIn } from './site.ts';

export function cloudNativePGReplicator(
  settings: CloudNativePGSpec,
  subject: Subject,
  deps: ReplicatorDeps,
): Replicator {
  const { spec } = subject;
  const key = namespacedName(settings.cluster, spec);
  const from = siteIn(spec.source.region, key, subject, deps);
  const namespace = namespaceMapper(spec)(key.namespace);
  const to = siteIn(spec.recovery.region, { ...key, namespace }, subject, deps);
  const pair = { from, to, settings, subject };
  const replacing = async (signal: AbortSignal): Promise<string | undefined> =>
    replaceFromStaging(await readStaging(to, subject, signal), pair, signal);
  return {
    replicate: replication(pair, deps),
    prepareDemotion: (signal) => prepareDemotion(pair, signal),
    demote: ({ isRollback }, signal) => demote(pair, isRollback, signal),
    startPromotion: async (signal) => {
      const progress = await replacing(signal);
      return progress === undefined ? startPromotion(pair, signal) : finished(progress);
    },
    promote: async (promotion, signal) => {
      const progress = await replacing(signal);
      return progress === undefined ? promote(pair, promotion, signal) : waiting(progress);
    },
    test: (drTestId, signal) => cloneForTest(pair, drTestId, deps, signal),
  };
}

/** The clone is removed with the DR test's namespace. @throws KubeError */
async function cloneForTest(
  { from, to, subject }: Pair,
  drTestId: string,
  deps: ReplicatorDeps,
  signal: AbortSignal,
): Promise<Progress> {
  const namespace = drTestNamespace(drTestId, from.namespace);
  const site = siteIn(to.region, { namespace, name: to.name }, subject, deps);
  const clone = await site.read(signal);
  if (clone !== undefined) return promoteClone(clone, site, signal);
  const replica = await to.read(signal);
  if (replica === undefined) return failed(`there is no replica: ${to.title} does not exist`);
  const wanted = testClone(replica, namespace);
  const opening = cloneOpening(replica, namespace, await apiServers(to.api(), signal));
  await createIfAbsent(opening, to.api(), signal);
  const route = { from: to, to: site, subject };
  await copyReferences(clusterReferences(wanted), route, signal, drTestIdentity(drTestId));
  if (!(await copyCertificates(replica, route, signal)))
    return waiting(`${to.title} has no certificates yet`);
  await createIfAbsent(wanted, to.api(), signal);
  return waiting(`cloning ${to.title}`);
}

/** @throws KubeError */
async function promoteClone(clone: KubeObject, site: Site, signal: AbortSignal): Promise<Progress> {
  if (conditionOf(clone, 'Ready')?.status !== 'True')
    return waiting(`${site.title}: ${describePhase(clone)}`);
  if (isReplica(clone)) await site.patch(clone, { spec: { replica: { enabled: false } } }, signal);
  const instance = await site.instance(clone, signal);
  if (typeof instance === 'string' || !instance.isPrimary) return waiting(`promoting ${site.title}`);
  const result = `${site.title} is a writable clone of the replica`;
  return afterRestart(site, clone, instance, result, signal);
}
