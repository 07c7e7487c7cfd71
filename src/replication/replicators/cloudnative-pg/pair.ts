/** Creates the replica of a Cluster, and keeps its link, credentials and settings current. */
import { isDeepStrictEqual } from 'node:util';
import { arrayAt, at, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { FIELD_MANAGER, SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import { type CloudNativePGSpec, REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import type { Instant } from '../../../domain/base/time.ts';
import { asNewReplica, sharedSettings } from '../../../domain/data/cloudnative-pg/clones.ts';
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
  OBJECT_STORE,
  objectStoreNames,
  objectStoreSecrets,
} from '../../../domain/data/cloudnative-pg/manifests.ts';
import { grantOf } from '../../../system/kube/confined-cluster.ts';
import { createIfAbsent } from '../../../system/kube/create-if-absent.ts';
import { objectDigest } from '../../objects/digest.ts';
import { describeFailure, limitedTransforms, transformForRecovery } from '../../points/transformed-point.ts';
import type { Subject } from '../replicator.ts';
import { copyCertificates, copyReferences } from './credentials.ts';
import { describeOwnedList, handOver } from './deployers.ts';
import { describeLeftover, forgetRetired, retiredCluster } from './rebuild.ts';
import type { Site } from './site.ts';

export interface Pair {
  readonly from: Site;
  readonly to: Site;
  readonly settings: CloudNativePGSpec;
  readonly subject: Subject;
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
  await createIfAbsent(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: to.namespace, labels } },
    to.api(),
    signal,
  );
  const uncopied = await copyPrerequisites(primary, pair, signal);
  if (uncopied !== undefined) return uncopied;
  if (isLinkable(primary)) {
    const peerAddress = await addressOf('source', pair, signal);
    if (peerAddress === undefined) return describeNoAddress(from);
    if (!(await copyCertificates(primary, from, to, subject, signal)))
      return `${from.title} has no certificates yet`;
    const link = linkFields(replica, {
      self: to.region,
      peer: from.region,
      primary: from.region,
      peerAddress,
      follows: primary,
    });
    replica = { ...replica, spec: { ...fieldsAt(replica, 'spec'), ...link } };
  }
  await createIfAbsent(newReplica(replica, pair, now), to.api(), signal);
  return `cloning the primary to ${to.region}`;
}

/** @param linked a manifest that names the primary as its source */
export function newReplica(linked: KubeObject, { to, subject }: Pair, now: Instant): KubeObject {
  const annotations = { ...linked.metadata.annotations, [EPOCH_ANNOTATION]: String(subject.epoch) };
  const archiveName = `${to.name}-${to.region}-${subject.epoch}-${Math.floor(now / 1000)}`;
  return asNewReplica({ ...linked, metadata: { ...linked.metadata, annotations } }, archiveName);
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
  await copyReferences(clusterReferences(primary), from, to, subject, signal);
  for (const name of objectStoreNames(primary)) {
    const type = await to.api().typeFor(OBJECT_STORE, signal);
    if (type === undefined)
      return `${to.region} does not serve ${OBJECT_STORE.group}: install the Barman Cloud plugin there`;
    const original = await from.api().get(type, { namespace: from.namespace, name }, signal);
    if (original === undefined) continue;
    const store = forRecovery(original, `ObjectStore ${from.namespace}/${name}`, pair);
    if (typeof store === 'string') return store;
    const secrets = objectStoreSecrets(store).map((secret) => ({ kind: 'Secret', name: secret }));
    await copyReferences(secrets, from, to, subject, signal);
    const metadata = {
      namespace: to.namespace,
      name,
      labels: { [SCENARIO_LABEL]: scenarioLabel(subject.scenario) },
    };
    if ((await to.api().get(type, metadata, signal)) === undefined)
      await createIfAbsent(
        { apiVersion: store.apiVersion, kind: store.kind, metadata, spec: store['spec'] },
        to.api(),
        signal,
      );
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
  const service = await site
    .api()
    .apply(
      linkService(site, subject.name, settings.serviceAnnotations),
      { fieldManager: FIELD_MANAGER, force: true },
      signal,
    );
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
    copyCertificates(primary, from, to, subject, signal),
    copyCertificates(replica, to, from, subject, signal),
  ]);
  if (copied.includes(false)) return 'CloudNativePG has not issued the certificates yet';
  // The link and the settings would name an ObjectStore that the replica lacks.
  if (uncopied !== undefined) return uncopied;
  const ownedList = describeOwnedList(primary, from, to);
  if (ownedList === undefined)
    await relink(
      primary,
      from,
      { self: from.region, peer: to.region, primary: from.region, peerAddress: recovery },
      signal,
    );
  const linked = await relink(
    replica,
    to,
    { self: to.region, peer: from.region, primary: from.region, peerAddress: source, follows: primary },
    signal,
  );
  const outdated = (await followSettings(primary, linked, pair, signal)) ?? ownedList;
  if (outdated !== undefined || !needsSharedCa(primary)) return outdated;
  return `${to.title} has its own CA, and would refuse the client certificates that pg_hba requires. Set spec.certificates.clientCASecret to a Secret of your own`;
}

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
  const shared = sharedSettings(replica);
  const own = Object.entries(fieldsAt(replica, 'spec') ?? {}).filter(([field]) => !(field in shared));
  const metadata = { ...replica.metadata, annotations: { ...annotations, ...wanted.metadata.annotations } };
  await pair.to
    .api()
    .replace(
      { ...replica, metadata, spec: { ...Object.fromEntries(own), ...sharedSettings(wanted) } },
      signal,
    );
  return undefined;
}
