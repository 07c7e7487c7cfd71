/** Compares what a recovery point needs from the platform, and adds to it, with what both regions run. */

import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, parseRefKey, refKey, refOf } from '../../../api/object.ts';
import type { PlatformStatus } from '../../../api/v1alpha1/dr-scenario-region.ts';
import { OPERATOR_STATUS_TIMEOUT } from '../../../domain/data/operators/operator-managed.ts';
import { mayUseCopiedSecrets } from '../../../domain/data/operators/secret-providers.ts';
import { addOnStatus, ownControllers } from '../../../domain/data/platform/add-ons.ts';
import {
  INGRESS_CLASS,
  mayHaveController,
  type Platform,
  platformOf,
} from '../../../domain/data/platform/controllers.ts';
import { addOnState, leftBehindNotes, type Unserved } from '../../../domain/data/platform/findings.ts';
import {
  hasAddressController,
  hasAssignedAddress,
  isLoadBalancer,
} from '../../../domain/data/platform/load-balancers.ts';
import {
  controllerLink,
  describeNeed,
  describeRegistry,
  isInstalled,
  isServed,
  linkStatus,
  type Need,
  needsOf,
  objectsIn,
  type Point,
  providersOf,
  registriesOf,
  registryLinks,
} from '../../../domain/data/platform/needs.ts';
import { attachesVolumes } from '../../../domain/data/volumes/attachments.ts';
import { storageClassFor } from '../../../domain/data/volumes/provisioning.ts';
import { adoptionPolicyOf } from '../../../domain/graph/gitops/adoption.ts';
import { replicasOf } from '../../../domain/graph/readiness/replicas.ts';
import { isSystemNamespace } from '../../../domain/graph/selection/cluster-supplied.ts';
import { outOfScopeReferences } from '../../../domain/graph/selection/supporting-objects.ts';
import { definedKinds } from '../../../domain/objects/kind-names.ts';
import { isCustom, kindName, kindOf } from '../../../domain/objects/kinds.ts';
import { namespaceMapper } from '../../../domain/objects/namespace-mapping.ts';
import { keepsPodsRunning } from '../../../domain/objects/pod-template.ts';
import { allows, toUse } from '../../../domain/records/access/grant.ts';
import type { MissingDependency } from '../../../domain/records/scenario/feasibility-finding.ts';
import { replicatorsOf } from '../../../domain/records/scenario/replicator-subjects.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { CSI_DRIVER } from '../../../replication/volumes/kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { grantOf } from '../../../system/kube/confined-cluster.ts';
import { listOf, unlessForbidden } from '../../../system/kube/requests.ts';
import { CRDS, STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { readIfAllowed } from '../../optional-read.ts';
import {
  identityOnly,
  listEverywhere,
  type Reading,
  readHasCloud,
  readPlatform,
  readRoutes,
} from './platform-survey.ts';
import type { FeasibilityRequest } from './request.ts';

export interface PlatformResult {
  readonly status: PlatformStatus;
  readonly unserved: readonly Unserved[];
  /** Of an add-on that the recovery region has for itself. */
  readonly leftBehind?: readonly MissingDependency[];
}

interface PlatformCheck extends Reading {
  readonly request: FeasibilityRequest;
  /** The point under its names in the source. */
  readonly stored: Point;
  readonly restored: Point;
  readonly source: Cluster;
  readonly recovery: Cluster;
}

type Missing = readonly Omit<Unserved, 'visible'>[];

/** @throws KubeError */
export async function checkPlatform(check: PlatformCheck): Promise<PlatformResult> {
  const { request, stored, restored, source } = check;
  const own = objectsIn(stored).filter(({ metadata }) =>
    request.spec.resources.namespaces.includes(metadata.namespace ?? ''),
  );
  const needs = needsOf(restored, request.withoutOperator);
  const platform =
    needs.length > 0 || mayHaveController(stored.manifest)
      ? await readPlatform(source, check)
      : platformOf([]);
  const { spec, autoscaling, isReversed } = request;
  const controllers = await missingControllers(needs, platform, {
    ...check,
    originals: new Map(spec.resources.namespaces.map((name) => [namespaceMapper(spec)(name), name])),
    isBrought: (key) => stored.object(key) !== undefined,
    scalesFromZero: autoscaling !== undefined && isReversed !== true,
  });
  const links = [...controllers, ...(await missingRegistries(check)), ...(await missingLoadBalancer(check))];
  const missing = [...links, ...(await missingProvisioners(check)), ...(await missingCredentials(check))];
  const status: PlatformStatus = {
    ...linkStatus(links, own, platform),
    ...(await checkAddOn(own, platform, check)),
  };
  return {
    status,
    ...(status.addOn === 'Provided' && { leftBehind: await leftBehind(check) }),
    unserved: missing.map((one) => ({
      ...one,
      visible: one.providers.filter((key) => isVisible(key, source)),
    })),
  };
}

/** What the recovery region may still lack. */
export type Lacking = readonly Pick<Unserved, 'by' | 'what'>[];

/**
 * Asks only the recovery region, while the source is down. It cannot tell who serves a need in the source, so its result
 * only withdraws earlier findings.
 * @throws KubeError
 */
export async function recheckPlatform(check: PlatformCheck): Promise<Lacking> {
  const { request, restored, recovery, signal } = check;
  const platform = await readPlatform(recovery, check);
  const routes = await readRoutes(recovery, check);
  const controllers = await inParallel(needsOf(restored), 3, async (need) => {
    const crd = await readCrd(need, recovery, signal);
    const isMet =
      isServed(need, [], { platform, isRunning: isAvailable, crd }) &&
      (request.sourceOutage?.needsWorkload === false ||
        providersOf(need, platform).some(({ workload }) => isAvailable(workload)));
    return isMet ? [] : { by: need.by, what: describeNeed(need) };
  });
  return [
    ...controllers.flat(),
    ...[...registriesOf(objectsIn(restored))]
      .filter(([host]) => !isInstalled(routes.get(host)))
      .map(([host, by]) => ({ by, what: describeRegistry(host) })),
    ...(await missingLoadBalancer(check)),
    ...(await missingProvisioners(check)),
    ...(await missingCredentials(check)),
  ];
}

const isAvailable = (workload: KubeObject): boolean => (replicasOf(workload)?.available ?? 0) > 0;

export const isVisible = (key: string, source: Cluster): boolean =>
  allows(grantOf(source), toUse(parseRefKey(key)?.namespace ?? '', 'namespaces'));

interface ControllerCheck extends Reading, Pick<PlatformCheck, 'restored' | 'recovery'> {
  /** The source's name of each namespace. */
  readonly originals: ReadonlyMap<string, string>;
  /** Whether the recovery includes this workload of the source. */
  readonly isBrought: (key: string) => boolean;
  readonly scalesFromZero: boolean;
}

/** @throws KubeError */
export async function missingControllers(
  needs: readonly Need[],
  source: Platform,
  check: ControllerCheck,
): Promise<Missing> {
  if (needs.length === 0) return [];
  const { originals, isBrought, scalesFromZero, restored, recovery, signal } = check;
  const platform = await readPlatform(recovery, check);
  // In a region that scales from zero, the controllers start with its first node.
  const isRunning = (workload: KubeObject): boolean =>
    isAvailable(workload) || (scalesFromZero && isInstalled(workload) && keepsPodsRunning(workload));
  const missing: Missing[number][] = [];
  for (const need of needs) {
    const inSource = { ...need, namespace: originals.get(need.namespace ?? '') ?? need.namespace };
    const providers = providersOf(inSource, source);
    if (providers.some(({ key }) => isBrought(key))) continue;
    // A cloud's class may have no object. If one is required, the dry run reports it.
    const mayBeOfCloud = need.kind === 'ingress' && providers.length === 0;
    if (mayBeOfCloud && !restored.object(`${INGRESS_CLASS}/${need.className}`)) continue;
    const crd = await readCrd(need, recovery, signal);
    if (!isServed(need, providers, { platform, isRunning, crd }))
      missing.push({ ...controllerLink(inSource, providers), by: need.by, impact: need.impact });
  }
  return missing;
}

async function readCrd(need: Need, cluster: Cluster, signal: AbortSignal): Promise<KubeObject | undefined> {
  if (need.kind !== 'resource') return undefined;
  const name = `${need.resource.resource}.${need.resource.group}`;
  return readIfAllowed({ group: CRDS.group, kind: CRDS.kind, name }, cluster, signal);
}

/** Any team can route any host name, so another team's route is no evidence. */
async function missingRegistries(check: PlatformCheck): Promise<Missing> {
  const registries = registriesOf(objectsIn(check.restored));
  if (registries.size === 0) return [];
  const links = registryLinks(registries, await readRoutes(check.source, check)).filter(({ providers }) =>
    providers.every((key) => isVisible(key, check.source)),
  );
  // While replication is reversed, the route there is that of the fenced original.
  const there =
    links.length === 0 || check.request.isReversed ? undefined : await readRoutes(check.recovery, check);
  return links
    .filter(({ host }) => !isInstalled(there?.get(host)))
    .map((link) => ({ ...link, impact: 'timeout' }));
}

/** It affects the prediction only if the source shows the signs that the recovery region lacks. */
async function missingLoadBalancer(check: PlatformCheck): Promise<Missing> {
  const { request, restored, source, recovery } = check;
  const service = restored.manifest.objects.find(
    ({ key, stood }) => stood === undefined && isLoadBalancer(restored.object(key)),
  );
  if (
    service === undefined ||
    hasAssignedAddress(await readPlatform(recovery, check)) ||
    (await showsAddressProvider(recovery, check))
  )
    return [];
  const differs = request.sourceOutage === undefined && (await showsAddressProvider(source, check));
  const what = 'a provider of LoadBalancer addresses';
  return [{ by: service.key, what, impact: 'unknown', providers: differs ? [what] : [] }];
}

async function showsAddressProvider(cluster: Cluster, reading: Reading): Promise<boolean> {
  if (hasAddressController(await readPlatform(cluster, reading))) return true;
  return unlessForbidden(readHasCloud(cluster, reading), false);
}

async function leftBehind({ request, restored, recovery, signal }: PlatformCheck) {
  const notes = await inParallel(addOnState(objectsIn(restored)), 3, async (object) => {
    const there = await readIfAllowed(refOf(object), recovery, signal);
    return leftBehindNotes(object, there, request.spec.recovery.region);
  });
  return notes.flat();
}

/** A restore creates a StorageClass that the region lacks, but never its storage plugin. */
async function missingProvisioners({ restored, recovery, signal }: PlatformCheck): Promise<Missing> {
  const objects = objectsIn(restored);
  // A PersistentVolume in the point is bound without a provisioner.
  const bound = new Set(
    objects.map((one) => one.kind === 'PersistentVolume' && textAt(one, 'spec', 'storageClassName')),
  );
  const classes = objects.filter(
    (one) => kindOf(one) === 'StorageClass.storage.k8s.io' && !bound.has(one.metadata.name),
  );
  if (classes.length === 0) return [];
  const there = await listEverywhere(
    recovery,
    ['StorageClass.storage.k8s.io', 'CSIDriver.storage.k8s.io'],
    signal,
  );
  const known = new Set(
    there.flatMap((one) => [objectKey(one), textAt(one, 'provisioner') ?? one.metadata.name]),
  );
  return classes.flatMap((one) => {
    const provisioner = textAt(one, 'provisioner') ?? '';
    return known.has(objectKey(one)) || known.has(provisioner) || provisioner.startsWith('kubernetes.io/')
      ? []
      : { by: objectKey(one), what: `the provisioner ${provisioner}`, impact: 'timeout', providers: [] };
  });
}

/** An object such as a ClusterIssuer is restored with the application, but its key lies in the add-on's namespace. */
async function missingCredentials({ restored, source, recovery, signal }: PlatformCheck): Promise<Missing> {
  const missing: Missing[number][] = [];
  const options = { infer: true, lookup: definedKinds([]), excluded: () => false };
  for (const { key, shown } of restored.manifest.objects) {
    const object = shown && restored.object(key);
    if (!object || object.metadata.namespace !== undefined || !isCustom(refOf(object).group)) continue;
    const impact = mayUseCopiedSecrets(object, OPERATOR_STATUS_TIMEOUT, restored) ? 'unmanaged' : 'timeout';
    for (const { to, optional } of outOfScopeReferences([object], new Set(), options)) {
      const what = refKey(to);
      if (optional || to.kind !== 'Secret' || restored.object(what) || !isVisible(what, source)) continue;
      const found =
        (await readIfAllowed(refOf(object), recovery, signal)) ?? (await readIfAllowed(to, recovery, signal));
      if (found === undefined) missing.push({ by: key, what, impact, providers: [what] });
    }
  }
  return missing;
}

async function checkAddOn(own: readonly KubeObject[], source: Platform, check: PlatformCheck) {
  const { request, signal } = check;
  const { spec, isReversed, scenario } = request;
  if (!spec.dependencies.infer || source.controllers.length === 0) return {};
  const facts = {
    own,
    source,
    adoptsWorkloads: adoptionPolicyOf(spec) !== 'Identical',
    kinds: await check.source.discover(signal),
  };
  const controllers = ownControllers(facts);
  if (controllers.size === 0) return {};
  const kinds = [...controllers.values()].flat().map(({ group, kind }) => kindName(group, kind));
  const hasToMove =
    isReversed === true ||
    scenario.adoption?.fenced !== undefined ||
    spec.resources.namespaces.some(isSystemNamespace) ||
    spec.dns.records.length > 0 ||
    replicatorsOf(spec).length > 0;
  return addOnStatus(
    facts,
    await listEverywhere(check.source, kinds, signal, identityOnly),
    hasToMove ? undefined : await readPlatform(check.recovery, check),
  );
}

/**
 * Finds the PVCs whose volumes the recovery region attaches to nodes, for the predicted RTO.
 * A volume of the mover is attached for its check, and again for the application unless a mover holds it. @throws KubeError
 */
export async function countAttachments(
  point: OpenPoint,
  region: Cluster,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, number>> {
  const { volumes = [] } = point.manifest;
  if (volumes.length === 0) return new Map();
  const [classes, drivers] = await Promise.all([
    listOf(region, STORAGE_CLASSES, {}, signal),
    listOf(region, CSI_DRIVER, {}, signal),
  ]);
  return new Map(
    volumes.flatMap(({ claim: key, restic }) => {
      const claim = point.object(key);
      const found = claim && storageClassFor(claim, classes, region.name);
      const name = found?.kind === 'class' ? textAt(found.object, 'provisioner') : undefined;
      const driver = drivers.find(({ metadata }) => metadata.name === name);
      const isHeld =
        restic?.blocks === undefined && arrayAt(claim, 'spec', 'accessModes').join() === 'ReadWriteOnce';
      return attachesVolumes(driver) ? [[key, restic === undefined || isHeld ? 1 : 2]] : [];
    }),
  );
}
