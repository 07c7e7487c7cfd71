/** Creates the replica of a Cluster, and keeps its link, credentials and settings current. */
import { isDeepStrictEqual } from 'node:util';
import { arrayAt, at, fieldsAt, omit, pick, textAt } from '../../../api/fields.ts';
import { annotated, type KubeObject, namespaceObject } from '../../../api/object.ts';
import { FIELD_MANAGER, SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import { type CloudNativePGSpec, REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import type { Instant } from '../../../domain/base/time.ts';
import { asNewReplica, bootstrapPatch, sharedSettings } from '../../../domain/data/cloudnative-pg/clones.ts';
import {
  EPOCH_ANNOTATION,
  majorVersionOf,
  needsSharedCa,
} from '../../../domain/data/cloudnative-pg/cluster.ts';
import {
  clusterReferences,
  isLinkable,
  linkFields,
  linkService,
  memberName,
  OBJECT_STORE,
  objectStoreNames,
  objectStoreSecrets,
} from '../../../domain/data/cloudnative-pg/manifests.ts';
import { DEPLOYER_MANAGER } from '../../../domain/graph/gitops/deployers.ts';
import { grantOf } from '../../../system/kube/confined-cluster.ts';
import { createIfAbsent } from '../../../system/kube/requests.ts';
import { objectDigest } from '../../objects/digest.ts';
import { managedFieldsEntries } from '../../objects/managed-fields.ts';
import { describeFailure, limitedTransforms, transformForRecovery } from '../../points/transformed-point.ts';
import { copyCertificates, copyReferences, type Route } from './credentials.ts';
import { describeLeftover, forgetRetired, retiredCluster } from './rebuild.ts';
import type { Site } from './site.ts';

export interface Pair extends Route {
  readonly settings: CloudNativePGSpec;
}

/** On a replica that Antipode has built: the digest of the primary's settings that it has. */
const SETTINGS_ANNOTATION = 'antipode.dev/settings';

/** @returns what is being done or waited for. @throws KubeError, InvalidTransformsError */
export async function createReplica(
  primary: KubeObject,
  pair: Pair,
  now: Instant,
  signal: AbortSignal,
): Promise<string> {
  const { from, to, subject } = pair;
  if ((await to.api().typeFor(primary, signal)) === undefined)
    return `${to.region} does not serve ${primary.apiVersion}: install CloudNativePG there`;
  const leftover = await describeLeftover(to, signal);
  if (leftover !== undefined) return leftover;
  const retired = await retiredCluster(to, signal);
  if (retired === undefined && !isLinkable(primary))
    return `${from.title} has its own spec.replica, but there is no ${to.title}: create it, or remove spec.replica to let Antipode build it`;
  let replica = retired === undefined ? transformed(primary, pair) : withVersionOf(primary, retired, pair);
  if (typeof replica === 'string') return replica;
  const labels = { [SCENARIO_LABEL]: scenarioLabel(subject.scenario) };
  await createIfAbsent(namespaceObject(to.namespace, labels), to.api(), signal);
  const uncopied = await copyPrerequisites(primary, pair, signal);
  if (uncopied !== undefined) return uncopied;
  if (isLinkable(primary)) {
    const peerAddress = await addressOf('source', pair, signal);
    if (peerAddress === undefined) return describeNoAddress(from);
    if (!(await copyCertificates(primary, pair, signal))) return `${from.title} has no certificates yet`;
    const link = linkFields(replica, followerLink(pair, primary, peerAddress));
    replica = { ...replica, spec: { ...fieldsAt(replica, 'spec'), ...link } };
  }
  await createIfAbsent(newReplica(replica, pair, now), to.api(), signal);
  return `cloning the primary to ${to.region}`;
}

/** @param linked a manifest that names the primary as its source */
export function newReplica(linked: KubeObject, { to, subject }: Pair, now: Instant): KubeObject {
  const archiveName = `${to.name}-${to.region}-${subject.epoch}-${Math.floor(now / 1000)}`;
  return asNewReplica(annotated(linked, { [EPOCH_ANNOTATION]: String(subject.epoch) }), archiveName);
}

/** A clone must have the primary's major version. @returns why a transform failed, if so */
export function withVersionOf(primary: KubeObject, cluster: KubeObject, pair: Pair): KubeObject | string {
  if (majorVersionOf(primary) === majorVersionOf(cluster)) return cluster;
  const upgraded = transformed(primary, pair);
  if (typeof upgraded === 'string') return upgraded;
  const { imageName, imageCatalogRef, postgresql } = fieldsAt(upgraded, 'spec') ?? {};
  return { ...cluster, spec: { ...fieldsAt(cluster, 'spec'), imageName, imageCatalogRef, postgresql } };
}

/** An ObjectStore that exists is left as it is. @returns why one cannot be copied. @throws KubeError */
async function copyPrerequisites(
  primary: KubeObject,
  pair: Pair,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { from, to, subject } = pair;
  await copyReferences(clusterReferences(primary), pair, signal);
  for (const name of objectStoreNames(primary)) {
    const type = await to.api().typeFor(OBJECT_STORE, signal);
    if (type === undefined)
      return `${to.region} does not serve ${OBJECT_STORE.group}: install the Barman Cloud plugin there`;
    const original = await from.api().get(type, { namespace: from.namespace, name }, signal);
    if (original === undefined) continue;
    const store = forRecovery(original, `ObjectStore ${from.namespace}/${name}`, pair);
    if (typeof store === 'string') return store;
    const secrets = objectStoreSecrets(store).map((secret) => ({ kind: 'Secret', name: secret }));
    await copyReferences(secrets, pair, signal);
    const metadata = {
      namespace: to.namespace,
      name,
      labels: { [SCENARIO_LABEL]: scenarioLabel(subject.scenario) },
    };
    const copy = { apiVersion: store.apiVersion, kind: store.kind, metadata, spec: store['spec'] };
    if ((await to.api().get(type, metadata, signal)) === undefined)
      await createIfAbsent(copy, to.api(), signal);
  }
  return undefined;
}

/** @returns why a transform failed, if so */
function forRecovery(object: KubeObject, title: string, { from, to, subject }: Pair): KubeObject | string {
  const compiled = limitedTransforms(subject.spec.replication.transforms, {
    source: grantOf(from.api()),
    target: grantOf(to.api()),
  });
  const [outcome] = transformForRecovery([object], compiled).outcomes.values();
  if (outcome?.kind === 'failed') return describeFailure(title, outcome);
  return outcome?.kind === 'transformed' ? outcome.object : object;
}

/** The primary's settings as the recovery region needs them, or why a transform failed. */
function transformed(primary: KubeObject, pair: Pair): KubeObject | string {
  const { from, to, subject } = pair;
  const changed = forRecovery(primary, from.title, pair);
  if (typeof changed === 'string') return changed;
  const metadata = { namespace: to.namespace, name: to.name, labels: { [REPLICATOR_LABEL]: subject.name } };
  const cluster = {
    apiVersion: primary.apiVersion,
    kind: primary.kind,
    metadata,
    spec: changed['spec'],
  };
  const digest = objectDigest({ ...cluster, spec: sharedSettings(cluster) });
  return { ...cluster, metadata: { ...metadata, annotations: { [SETTINGS_ANNOTATION]: digest } } };
}

/** Creates the side's Service if needed. @returns undefined until it has an address */
async function addressOf(
  side: 'source' | 'recovery',
  { from, to, settings, subject }: Pair,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (settings.addresses !== undefined) return settings.addresses[side];
  const site = side === 'source' ? from : to;
  const wanted = linkService(site, subject.name, settings.serviceAnnotations);
  const service = await site.api().apply(wanted, { fieldManager: FIELD_MANAGER, force: true }, signal);
  const [ingress] = arrayAt(service, 'status', 'loadBalancer', 'ingress');
  return textAt(ingress, 'hostname') ?? textAt(ingress, 'ip');
}

const describeNoAddress = ({ namespace, name, region }: Site): string =>
  `Service ${namespace}/${name}-antipode in ${region} has no load balancer address yet. If none is to come, set cloudNativePG.addresses`;

/**
 * Keeps an existing pair current. A pair that its owner has configured keeps its link and settings.
 * @returns what is still missing. @throws KubeError, InvalidTransformsError
 */
export async function maintainPair(
  clusters: { readonly primary: KubeObject; readonly replica: KubeObject },
  pair: Pair,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { from, to, subject } = pair;
  await forgetRetired(to, signal);
  const primary = await handOver(clusters.primary, from, signal);
  const replica = await handOver(clusters.replica, to, signal);
  if (!isLinkable(primary) || !isLinkable(replica)) return undefined;
  const uncopied = await copyPrerequisites(primary, pair, signal);
  const [source, recovery] = await Promise.all([
    addressOf('source', pair, signal),
    addressOf('recovery', pair, signal),
  ]);
  if (source === undefined || recovery === undefined)
    return describeNoAddress(source === undefined ? from : to);
  const copied = await Promise.all([
    copyCertificates(primary, pair, signal),
    copyCertificates(replica, { from: to, to: from, subject }, signal),
  ]);
  if (copied.includes(false)) return 'CloudNativePG has not issued the certificates yet';
  // The link and the settings would name an ObjectStore that the replica lacks.
  if (uncopied !== undefined) return uncopied;
  const ownedList = describeOwnedList(primary, from, to);
  const link = { self: from.region, peer: to.region, primary: from.region, peerAddress: recovery };
  if (ownedList === undefined) await relink(primary, from, link, signal);
  const linked = await relink(replica, to, followerLink(pair, primary, source), signal);
  const outdated = (await followSettings(primary, linked, pair, signal)) ?? ownedList;
  if (outdated !== undefined || !needsSharedCa(primary)) return outdated;
  return `${to.title} has its own CA, and would refuse the client certificates that pg_hba requires. Set spec.certificates.clientCASecret to a Secret of your own`;
}

const followerLink = ({ from, to }: Pair, follows: KubeObject, peerAddress: string) => ({
  self: to.region,
  peer: from.region,
  primary: from.region,
  peerAddress,
  follows,
});

async function relink(
  cluster: KubeObject,
  site: Site,
  link: Parameters<typeof linkFields>[1],
  signal: AbortSignal,
): Promise<KubeObject> {
  const spec = linkFields(cluster, link);
  const isCurrent =
    isDeepStrictEqual(at(cluster, 'spec', 'externalClusters'), spec.externalClusters) &&
    Object.entries(spec.replica).every(([field, value]) => at(cluster, 'spec', 'replica', field) === value);
  return isCurrent ? cluster : site.patch(cluster, { spec }, signal);
}

/** Only a replica that Antipode has built follows the primary's settings. The original Cluster is its owner's. */
async function followSettings(
  primary: KubeObject,
  replica: KubeObject,
  pair: Pair,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { annotations = {} } = replica.metadata;
  if (annotations[SETTINGS_ANNOTATION] === undefined) return undefined;
  const wanted = transformed(primary, pair);
  if (typeof wanted === 'string') return wanted;
  if (wanted.metadata.annotations?.[SETTINGS_ANNOTATION] === annotations[SETTINGS_ANNOTATION])
    return undefined;
  // CloudNativePG would stop the only replica for an upgrade that a replica cannot run.
  if (majorVersionOf(wanted) !== majorVersionOf(replica))
    return `${pair.to.title} keeps its major version until the upgrade of the primary has succeeded. Antipode then clones the primary again`;
  const metadata = { ...replica.metadata, annotations: { ...annotations, ...wanted.metadata.annotations } };
  const spec = {
    ...omit(fieldsAt(replica, 'spec') ?? {}, Object.keys(sharedSettings(replica))),
    ...sharedSettings(wanted),
  };
  await pair.to.api().replace({ ...replica, metadata, spec }, signal);
  return undefined;
}

// Lets Flux, Argo CD and Helm keep applying their own manifest to a Cluster that Antipode has cloned or linked.

const OWN_FIELDS = ['f:replica', 'f:externalClusters', 'f:inheritedMetadata'];

/**
 * Restores a clone's bootstrap method, and gives up the fields that Antipode only copied: a deployer cannot remove a
 * field that another manager owns.
 * @throws KubeError
 */
async function handOver(clone: KubeObject, site: Site, signal: AbortSignal): Promise<KubeObject> {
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
function describeOwnedList(cluster: KubeObject, site: Site, peer: Site): string | undefined {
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
