/** Lets Flux, Argo CD and Helm keep applying their own manifest to a Cluster that Antipode has cloned or linked. */
import { arrayAt, at, fieldsAt, pick, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { FIELD_MANAGER } from '../../../api/ownership.ts';
import { bootstrapPatch } from '../../../domain/data/cloudnative-pg/clones.ts';
import { memberName } from '../../../domain/data/cloudnative-pg/manifests.ts';
import { DEPLOYER_MANAGER } from '../../../domain/graph/gitops/deployers.ts';
import { managedFieldsEntries } from '../../objects/managed-fields.ts';
import type { Site } from './site.ts';

const OWN_FIELDS = ['f:replica', 'f:externalClusters', 'f:inheritedMetadata'];

/**
 * Restores a clone's bootstrap method, and gives up the fields that Antipode only copied: a deployer cannot remove a
 * field that another manager owns.
 * @throws KubeError
 */
export async function handOver(clone: KubeObject, site: Site, signal: AbortSignal): Promise<KubeObject> {
  const patch = bootstrapPatch(clone);
  const cluster = patch === undefined ? clone : await site.patch(clone, patch, signal);
  const entries = managedFieldsEntries(cluster);
  const managedFields = entries.map((entry) => {
    const spec = fieldsAt(entry.fieldsV1, 'f:spec') ?? {};
    return entry.manager !== FIELD_MANAGER || Object.keys(spec).every((field) => OWN_FIELDS.includes(field))
      ? entry
      : { ...entry, fieldsV1: { ...entry.fieldsV1, 'f:spec': pick(spec, OWN_FIELDS) } };
  });
  return managedFields.every((entry) => entries.includes(entry))
    ? cluster
    : site.patch(cluster, { metadata: { managedFields } }, signal);
}

/**
 * The list is atomic, and `spec.replica` must name its entries, so linking would make every sync fail. An ignore rule
 * alone does not help, because Flux first applies the unchanged manifest as a dry run.
 * @returns undefined if the Cluster can be linked
 */
export function describeOwnedList(cluster: KubeObject, site: Site, peer: Site): string | undefined {
  const owner = managedFieldsEntries(cluster).find(
    ({ manager, fieldsV1 }) =>
      DEPLOYER_MANAGER.test(manager) && at(fieldsV1, 'f:spec', 'f:externalClusters') !== undefined,
  );
  const listed = arrayAt(cluster, 'spec', 'externalClusters').map((entry) => textAt(entry, 'name'));
  const missing = [site, peer]
    .map(({ region }) => memberName(region))
    .filter((name) => !listed.includes(name));
  if (owner === undefined || missing.length === 0) return undefined;
  const entries = missing
    .map((name) => `{ name: ${name}, connectionParameters: { host: unset } }`)
    .join(' and ');
  return `${site.title} cannot switch over, because ${owner.manager} manages its spec.externalClusters. Add ${entries} to that list in Git. Once they are applied, make the deployer ignore /spec/externalClusters`;
}
