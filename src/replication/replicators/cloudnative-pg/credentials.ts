/** Copies the Secrets and ConfigMaps that a cloned Cluster needs, and keeps them current. */
import { isDeepStrictEqual } from 'node:util';
import { type Fields, fieldsAt, mapFields, textAt } from '../../../api/fields.ts';
import type { KubeObject, ObjectMeta, ObjectRef } from '../../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import { REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { linkName } from '../../../domain/data/cloudnative-pg/manifests.ts';
import { replicatedMatcher } from '../../../domain/records/scenario/replicator-subjects.ts';
import type { ResourceType } from '../../../system/kube/cluster.ts';
import { createIfAbsent } from '../../../system/kube/requests.ts';
import { CONFIG_MAPS, SECRETS } from '../../../system/kube/resource-types.ts';
import type { Subject } from '../replicator.ts';
import type { Site } from './site.ts';

/** The two Clusters of a copy. */
export interface Route {
  readonly from: Site;
  readonly to: Site;
  readonly subject: Subject;
}

/** An object that was not created by Antipode or the Cluster is left as it is. @throws KubeError */
async function write(
  type: ResourceType,
  { name, labels, ...content }: Fields & Required<Pick<ObjectMeta, 'name' | 'labels'>>,
  { to, subject }: Route,
  signal: AbortSignal,
): Promise<void> {
  const key = { namespace: to.namespace, name };
  const existing = await to.api().get(type, key, signal);
  const wanted = { ...content, apiVersion: 'v1', kind: type.kind, metadata: { ...key, labels } };
  if (existing === undefined) return createIfAbsent(wanted, to.api(), signal);
  const { labels: marks = {}, ownerReferences = [] } = existing.metadata;
  const isOwn =
    marks[REPLICATOR_LABEL] === subject.name ||
    marks[SCENARIO_LABEL] === scenarioLabel(subject.scenario) ||
    ownerReferences.some((owner) => owner.kind === 'Cluster' && owner.name === to.name);
  if (isOwn && !isDeepStrictEqual(existing['data'], content['data']))
    await to.api().mergePatch(type, key, { data: content['data'] }, signal);
}

/** CloudNativePG's generated Secrets contain connection strings with the namespace. */
const readdressed = (data: Fields, from: Site, to: Site): Fields =>
  mapFields(data, (value) =>
    btoa(
      atob(String(value)).replaceAll(`${from.name}-rw.${from.namespace}`, `${to.name}-rw.${to.namespace}`),
    ),
  );

/**
 * A copy of an object that is also in recovery points gets the scenario's label, so that a restore can update it.
 * @param owner whose label that is
 * @throws KubeError
 */
export async function copyReferences(
  references: readonly Pick<ObjectRef, 'kind' | 'name'>[],
  { from, to, subject }: Route,
  signal: AbortSignal,
  owner = subject.scenario,
): Promise<void> {
  const isReplicated = replicatedMatcher(subject.spec);
  for (const { kind, name } of references) {
    const type = kind === 'Secret' ? SECRETS : CONFIG_MAPS;
    const original = await from.api().get(type, { namespace: from.namespace, name }, signal);
    if (original === undefined) continue;
    const data = fieldsAt(original, 'data') ?? {};
    const isGenerated =
      kind === 'Secret' &&
      (isReplicated(original) || original.metadata.labels?.[REPLICATOR_LABEL] !== undefined);
    const content = { type: original['type'], data: isGenerated ? readdressed(data, from, to) : data };
    const labels = isGenerated
      ? { [REPLICATOR_LABEL]: subject.name, 'cnpg.io/reload': '' }
      : { [SCENARIO_LABEL]: scenarioLabel(owner) };
    await write(type, { name, labels, ...content }, { from, to, subject }, signal);
  }
}

/**
 * Gives `to` the client certificate and the CA with which it streams from `from`. The CA's key stays where it is.
 * @returns false if CloudNativePG has not issued them yet
 * @throws KubeError
 */
export async function copyCertificates(
  cluster: KubeObject,
  route: Route,
  signal: AbortSignal,
): Promise<boolean> {
  const { from, to, subject } = route;
  const read = async (field: string): Promise<Fields | undefined> => {
    const name = textAt(cluster, 'status', 'certificates', field);
    return name === undefined
      ? undefined
      : fieldsAt(await from.api().get(SECRETS, { namespace: from.namespace, name }, signal), 'data');
  };
  const [client, authority] = await Promise.all([read('replicationTLSSecret'), read('serverCASecret')]);
  if (client === undefined || authority === undefined) return false;
  const data = { 'tls.crt': client['tls.crt'], 'tls.key': client['tls.key'], 'ca.crt': authority['ca.crt'] };
  const labels = { [REPLICATOR_LABEL]: subject.name, 'cnpg.io/reload': '' };
  await write(SECRETS, { name: linkName(to.name), labels, data }, route, signal);
  return true;
}
