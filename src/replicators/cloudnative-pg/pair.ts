/** Creates the replica of a Cluster, and keeps its link, credentials and settings current. */
import { isDeepStrictEqual } from 'node:util';
import { arrayAt, at, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { type CloudNativePGSpec, REPLICATOR_LABEL } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { EPOCH_ANNOTATION, majorVersionOf } from '../../domain/cloudnative-pg/cluster.ts';
import {
  asNewReplica,
  isLinkable,
  linkFields,
  linkService,
  sharedSettings,
} from '../../domain/cloudnative-pg/manifests.ts';
import type { Instant } from '../../domain/time.ts';
import { grantOf } from '../../kube/confined-cluster.ts';
import { createIfAbsent } from '../../kube/create-if-absent.ts';
import { PVCS } from '../../kube/resource-types.ts';
import { objectDigest } from '../../replication/objects/digest.ts';
import {
  describeFailure,
  limitedTransforms,
  transformForRecovery,
} from '../../replication/points/transformed-point.ts';
import type { Subject } from '../replicator.ts';
import { copyCertificates, copyReferences } from './credentials.ts';
import { forgetRetired, retiredCluster } from './rebuild.ts';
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
  // CloudNativePG would adopt them instead of cloning the primary.
  const [leftover] = await to.list(PVCS, signal);
  if (leftover !== undefined)
    return `waiting for PVC ${to.namespace}/${leftover.metadata.name} of an earlier Cluster in ${to.region} to be deleted`;
  const retired = await retiredCluster(to, signal);
  if (retired === undefined && !isLinkable(primary))
    return `${from.title} has its own spec.replica, but there is no ${to.title}: create it, or remove spec.replica to let Antipode build it`;
  let replica = retired ?? transformed(primary, pair);
  if (typeof replica === 'string') return replica;
  const labels = { [SCENARIO_LABEL]: scenarioLabel(subject.scenario) };
  await createIfAbsent(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: to.namespace, labels } },
    to.api(),
    signal,
  );
  await copyReferences(primary, from, to, subject, signal);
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
    });
    replica = { ...replica, spec: { ...fieldsAt(replica, 'spec'), ...link } };
  }
  const annotations = { ...replica.metadata.annotations, [EPOCH_ANNOTATION]: String(subject.epoch) };
  const archiveName = `${to.name}-${to.region}-${subject.epoch}-${Math.floor(now / 1000)}`;
  await createIfAbsent(
    asNewReplica({ ...replica, metadata: { ...replica.metadata, annotations } }, archiveName),
    to.api(),
    signal,
  );
  return `cloning the primary to ${to.region}`;
}

/** The primary's settings as the recovery region needs them, or why a transform failed. */
function transformed(primary: KubeObject, { from, to, subject }: Pair): KubeObject | string {
  const compiled = limitedTransforms(subject.spec.replication.transforms, {
    source: grantOf(from.api()),
    target: grantOf(to.api()),
  });
  const [outcome] = transformForRecovery([primary], compiled).outcomes.values();
  if (outcome?.kind === 'failed') return describeFailure(from.title, outcome);
  const metadata = { namespace: to.namespace, name: to.name, labels: { [REPLICATOR_LABEL]: subject.name } };
  const cluster = {
    apiVersion: primary.apiVersion,
    kind: primary.kind,
    metadata,
    spec: (outcome?.kind === 'transformed' ? outcome.object : primary)['spec'],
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
 * Keeps an existing pair current. A pair that its owner has configured is left as it is.
 * @returns what is still missing. @throws KubeError, InvalidTransformsError
 */
export async function maintainPair(
  primary: KubeObject,
  replica: KubeObject,
  pair: Pair,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { from, to, subject } = pair;
  await forgetRetired(to, signal);
  if (!isLinkable(primary) || !isLinkable(replica)) return undefined;
  await copyReferences(primary, from, to, subject, signal);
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
  await relink(
    primary,
    from,
    { self: from.region, peer: to.region, primary: from.region, peerAddress: recovery },
    signal,
  );
  const linked = await relink(
    replica,
    to,
    { self: to.region, peer: from.region, primary: from.region, peerAddress: source },
    signal,
  );
  return followSettings(primary, linked, pair, signal);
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
    return `${pair.to.title} keeps its major version. Once the upgrade of the primary has succeeded, delete that Cluster, and Antipode clones the primary again`;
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
