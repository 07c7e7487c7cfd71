/**
 * Retires a former primary or a replica that cannot follow the primary's history. Its volumes and
 * Secrets are kept, and its manifest is saved so that it can be created again as a replica.
 */
import { fieldsAt, filterFields, mapFields, parseJson, textAt } from '../../../api/fields.ts';
import { isPresent, type KubeObject } from '../../../api/object.ts';
import { FIELD_MANAGER } from '../../../api/ownership.ts';
import { REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { linkName } from '../../../domain/data/cloudnative-pg/manifests.ts';
import { removeExactly } from '../../../system/kube/requests.ts';
import { CONFIG_MAPS, PVCS, SECRETS } from '../../../system/kube/resource-types.ts';
import { retirePvc } from '../../volumes/kept-volumes.ts';
import type { Subject } from '../replicator.ts';
import { CNPG_CLUSTERS, type Site } from './site.ts';

const MANIFEST_KEY = 'cluster.json';

const savedIn = ({ namespace, name }: Site) => ({ namespace, name: linkName(name) });

/** Idempotent. The Cluster is deleted only once all its volumes are retained. @throws KubeError */
export async function retireCluster(
  cluster: KubeObject,
  site: Site,
  { scenario, name }: Subject,
  signal: AbortSignal,
): Promise<void> {
  const api = site.api();
  const labels = { [REPLICATOR_LABEL]: name };
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { ...savedIn(site), labels },
    data: { [MANIFEST_KEY]: manifestText(cluster) },
  };
  await api.apply(configMap, { fieldManager: FIELD_MANAGER, force: true }, signal);
  const keep = ({ metadata }: KubeObject): boolean =>
    metadata.ownerReferences?.some(({ uid }) => uid === cluster.metadata.uid) === true;
  const { items: secrets } = await api.list(SECRETS, { namespace: site.namespace, keep }, signal);
  for (const { metadata } of secrets)
    await api.mergePatch(SECRETS, metadata, { metadata: { labels, ownerReferences: null } }, signal);

  for (const pvc of await site.list(PVCS, signal)) await retirePvc({ cluster: api, scenario }, pvc, signal);
  if (!(await site.list(PVCS, signal)).some(isPresent))
    await removeExactly(api, CNPG_CLUSTERS, cluster, signal);
}

/** CloudNativePG would adopt such PVCs instead of cloning. @returns undefined if there are none. @throws KubeError */
export async function describeLeftover(site: Site, signal: AbortSignal): Promise<string | undefined> {
  const [pvc] = await site.list(PVCS, signal);
  return (
    pvc &&
    `waiting for PVC ${site.namespace}/${pvc.metadata.name} of an earlier Cluster in ${site.region} to be deleted`
  );
}

/** Returns the saved manifest of a retired Cluster. @throws KubeError */
export const retiredCluster = async (site: Site, signal: AbortSignal): Promise<KubeObject | undefined> =>
  parseManifest(textAt(await site.api().get(CONFIG_MAPS, savedIn(site), signal), 'data', MANIFEST_KEY), site);

export function manifestText({ metadata, spec }: KubeObject): string {
  const annotations = filterFields(metadata.annotations, (key) => !key.startsWith('cnpg.io/fenced'));
  return JSON.stringify({ labels: metadata.labels, annotations, spec });
}

/** @returns undefined if the text is missing or damaged */
export function parseManifest(text: string | undefined, site: Site): KubeObject | undefined {
  const saved = parseJson(text ?? '');
  const spec = fieldsAt(saved, 'spec');
  const metadata = {
    namespace: site.namespace,
    name: site.name,
    labels: mapFields(fieldsAt(saved, 'labels'), String),
    annotations: mapFields(fieldsAt(saved, 'annotations'), String),
  };
  const { group, version, kind } = CNPG_CLUSTERS;
  return spec && { apiVersion: `${group}/${version}`, kind, metadata, spec };
}

/** @throws KubeError */
export async function forgetRetired(site: Site, signal: AbortSignal): Promise<void> {
  await site.api().remove(CONFIG_MAPS, savedIn(site), signal);
}
