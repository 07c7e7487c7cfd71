/** Assesses a cluster from its objects alone, with the rules that a scenario would apply. Pure. */

import { arrayAt, at, fieldsAt, isFields, numberAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../base/first-few.ts';
import { parseQuantity } from '../../base/quantity.ts';
import { builtIn, profilesOf } from '../../data/databases/profiles.ts';
import { matchesSpec } from '../../data/databases/recognise.ts';
import { type Platform, platformOf } from '../../data/platform/controllers.ts';
import {
  controllerLinks,
  needsOf,
  type Point,
  registriesOf,
  registryLinks,
  routesByHost,
} from '../../data/platform/needs.ts';
import { regionalAddOns, regionalContentOf, WHY_REGIONAL } from '../../data/platform/regional.ts';
import { describeUncopied } from '../../data/volumes/uncopied-data.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import { missingHosts } from '../../executions/feasibility/missing-dependencies/hosts.ts';
import {
  addressesOf,
  describeAddressUses,
  remainingUses,
} from '../../executions/feasibility/source-region/addresses.ts';
import { referencesOf, withoutReferences } from '../../executions/feasibility/source-region/references.ts';
import { uncopiedDataOf } from '../../executions/protection/inventory.ts';
import { outsideCalls } from '../../graph/infer/service-names.ts';
import { parsePvcName, pvcPrefixes } from '../../graph/infer/storage.ts';
import { readinessSignalsOf } from '../../graph/readiness/signals.ts';
import { omissionChecker } from '../../graph/selection/omitted-objects.ts';
import { hasSelector } from '../../graph/selection/serving-objects.ts';
import { kindOf } from '../../objects/kinds.ts';
import { isSelectedBy, labelsAt } from '../../objects/labels.ts';
import { CHECK_NAMESPACE } from '../../objects/own-names.ts';
import { claimNamesOf, mountsPvcs, podTemplatesOf } from '../../objects/pod-template.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { confirmedCalls } from '../region/calls.ts';
import { applicationOf, whyDataIgnored, whyIgnored } from './generate.ts';

export interface ScannedApplication {
  readonly name: string;
  readonly namespaces: readonly string[];
  readonly workloads: number;
  readonly pvcs: readonly { readonly name: string; readonly bytes: number }[];
  readonly databases: readonly { readonly workload: string; readonly engine: string }[];
  /** The databases whose writes each capture pauses, each with its remedy. */
  readonly pauses: readonly string[];
  readonly calls: NonNullable<DRScenarioStatus['calls']>;
  /** What an administrator must do after each restore. */
  readonly manualSteps: readonly string[];
  readonly regionDependencies: readonly string[];
  /** What would not be protected with the default settings, each with its remedy. */
  readonly gaps: readonly string[];
}

export interface Scan {
  readonly region: string | undefined;
  readonly applications: readonly ScannedApplication[];
  /** Namespaces with only an add-on that each region has to run for itself, and no data. Other add-ons count as applications. */
  readonly addOns: readonly string[];
  /** Why each of those is not to be copied. */
  readonly addOnReasons: Readonly<Record<string, string>>;
  /** Namespaces in which such an add-on, or the cluster itself, has data or other workloads beside it. */
  readonly undecided: readonly string[];
}

interface ClusterFacts {
  readonly platform: Platform;
  readonly routes: ReadonlyMap<string, KubeObject>;
  readonly region: string | undefined;
  readonly exists: (namespace: string) => boolean;
  readonly lacksSnapshots: (pvc: KubeObject) => boolean;
}

export function scanCluster(objects: readonly KubeObject[]): Scan {
  const byNamespace = new Map(Map.groupBy(objects, ({ metadata }) => metadata.namespace));
  const shared = (kind: string): readonly KubeObject[] =>
    (byNamespace.get(undefined) ?? []).filter((object) => object.kind === kind);
  const drivers = new Set(shared('VolumeSnapshotClass').map((one) => textAt(one, 'driver')));
  const withSnapshots = new Set(
    shared('StorageClass')
      .filter((one) => drivers.has(textAt(one, 'provisioner')))
      .map(({ metadata }) => metadata.name),
  );
  const facts: ClusterFacts = {
    platform: platformOf(objects),
    routes: routesByHost(objects),
    region: shared('Node')
      .map(({ metadata }) => metadata.labels?.['topology.kubernetes.io/region'])
      .find(Boolean),
    exists: (name) => byNamespace.has(name),
    lacksSnapshots: (pvc) => !withSnapshots.has(storageClassOf(pvc)?.name ?? ''),
  };
  const addOnIn = regionalAddOns(facts.platform);
  const addOns = new Map<string, string>();
  const undecided = new Map<string, string>();
  const copied = shared('Namespace').flatMap((object) => {
    const { name, labels = {} } = object.metadata;
    const content = byNamespace.get(name) ?? [];
    const regional = regionalContentOf(object, content);
    const namespace = { name, labels, regional };
    if (whyDataIgnored(namespace) !== undefined) return [];
    const own = whyIgnored(namespace);
    const addOn = regional ? { ...regional, why: WHY_REGIONAL[regional.owner] } : addOnIn(name, content);
    const { why, others } = own === undefined ? (addOn ?? {}) : { why: own, others: [] };
    if (why === undefined || others === undefined) return namespace;
    const data = content.filter(
      (one) => one.kind === 'PersistentVolumeClaim' && (name !== CHECK_NAMESPACE || others.length > 0),
    );
    const left = [...data.map(objectKey), ...others];
    if (left.length === 0) {
      if (own === undefined) addOns.set(name, why);
      return [];
    }
    // The cluster's own workloads are not assessed as an application.
    if (own !== undefined) byNamespace.set(name, data);
    undecided.set(
      name,
      `${firstFew(left, 10)}: the policy does not select ${name}, because an installation there is not to be copied (${why}). Write a scenario with a labelSelector, or add ${name} to namespaces.ignore`,
    );
    return namespace;
  });
  const applications = [...Map.groupBy(copied, applicationOf)].flatMap(([name, members]) => {
    const names = members.map((one) => one.name);
    const all = names.flatMap((one) => byNamespace.get(one) ?? []);
    const omissionOf = omissionChecker(new Map(all.map((object) => [objectKey(object), object])));
    const own = all.filter(
      (object) =>
        podTemplatesOf(object).length > 0 ||
        object.kind === 'PersistentVolumeClaim' ||
        omissionOf(object) === undefined,
    );
    if (own.length === 0) return [];
    const application = assess(name, names, own, facts);
    return {
      ...application,
      gaps: [...names.flatMap((one) => undecided.get(one) ?? []), ...application.gaps],
    };
  });
  return {
    region: facts.region,
    applications,
    addOns: [...addOns.keys()],
    addOnReasons: Object.fromEntries(addOns),
    undecided: [...undecided.keys()],
  };
}

function assess(
  name: string,
  namespaces: readonly string[],
  objects: readonly KubeObject[],
  { region, exists, lacksSnapshots, platform, routes }: ClusterFacts,
): ScannedApplication {
  const workloads = objects.filter((object) => podTemplatesOf(object).length > 0);
  const pvcs = objects.filter(({ kind }) => kind === 'PersistentVolumeClaim');
  const services = objects.filter(({ kind }) => kind === 'Service');
  const servers = workloads.flatMap((workload) =>
    enginesOf(workload, services).map((engine) => ({ workload, engine })),
  );
  const isOfDatabase = (pvc: KubeObject): boolean => servers.some(({ workload }) => usesPvc(workload, pvc));
  const regions = { source: region ?? 'this region', recovery: 'the recovery region', provider: region };
  const references = objects.flatMap((object) =>
    referencesOf(object, { source: region, recovery: undefined }).map(
      ({ value, kind }) => [value, `${value}: ${kind.replace('-', ' ')} of ${objectKey(object)}`] as const,
    ),
  );
  const registries = registryLinks(registriesOf(objects), routes);
  const served = [...controllerLinks(needsOf(asPoint(objects, platform)), platform), ...registries].flatMap(
    ({ what, providers }) =>
      providers.flatMap((key) => {
        const { namespace = '', name: service = '' } = parseRefKey(key) ?? {};
        return namespaces.includes(namespace) ? [] : { namespace, service, evidence: what, isCertain: true };
      }),
  );
  const uses = remainingUses(objects, addressesOf(objects), []);
  const hosts = [
    ...missingHosts(objects, regions).filter(
      ({ object }) =>
        !exists(object.split('.').at(-1) ?? '') && !uses.some(({ address }) => address === object),
    ),
    ...describeAddressUses(withoutReferences(uses), regions),
  ];
  return {
    name,
    namespaces,
    workloads: workloads.length,
    pvcs: pvcs.map((pvc) => ({
      name: pvcNameFromKey(objectKey(pvc)),
      bytes: parseQuantity(at(pvc, 'spec', 'resources', 'requests', 'storage')) ?? 0,
    })),
    databases: servers.map(({ workload, engine }) => ({ workload: objectKey(workload), engine })),
    pauses: servers
      .filter(
        ({ workload, engine }) =>
          pausesWrites(engine) && pvcs.some((pvc) => lacksSnapshots(pvc) && usesPvc(workload, pvc)),
      )
      .map(
        ({ workload, engine }) =>
          `${objectKey(workload)}: ${engine} is locked while its files are copied${builtIn(engine)?.backup ? ', unless it can make an online copy' : ''}. A VolumeSnapshotClass avoids or shortens that`,
      ),
    manualSteps: servers.flatMap(({ workload, engine }) => {
      const step = profilesOf(undefined).find((profile) => profile.name === engine)?.manualStep;
      return step === undefined ? [] : `${objectKey(workload)}: ${step}`;
    }),
    calls: confirmedCalls([...served, ...outsideCalls(objects, namespaces)], exists),
    regionDependencies: [
      ...new Map(references).values(),
      ...registries.map(
        ({ host, by }) =>
          `${host}: ${by} pulls from this registry in the same cluster. Add a DNS record to the registry's scenario, or use a mirror`,
      ),
      ...hosts.map(({ object, message }) => `${object}: ${message}`),
    ],
    gaps: [
      ...pvcs.flatMap((pvc) => {
        if (lacksSnapshots(pvc) && pvc.metadata.labels?.['cnpg.io/cluster'] !== undefined)
          return `${objectKey(pvc)} belongs to CloudNativePG and has no VolumeSnapshotClass: add one, or a replicator for its Cluster`;

        return lacksSnapshots(pvc) && !isOfDatabase(pvc)
          ? `${objectKey(pvc)} has no VolumeSnapshotClass: add one, a held hook, or mover.allowLiveCopy. SQLite files, which a scan cannot see, need none of these, but outside WAL mode their lock can make writes fail`
          : [];
      }),
      ...uncopiedDataOf(workloads).flatMap((data) => describeUncopied([data]) ?? []),
    ],
  };
}

const asPoint = (objects: readonly KubeObject[], platform: Platform): Point => ({
  manifest: {
    objects: objects.map((object) => ({ key: objectKey(object), shown: [...readinessSignalsOf(object)] })),
  },
  object: (key) => platform.objects.get(key),
});

/** A container need not declare the ports to which its Services forward. */
function servedPorts(workload: KubeObject, services: readonly KubeObject[]) {
  const labels = fieldsAt(workload, 'spec', 'template', 'metadata', 'labels') ?? workload.metadata.labels;
  return services
    .filter((service) => service.metadata.namespace === workload.metadata.namespace && hasSelector(service))
    .filter((service) => isSelectedBy(service, labelsAt(labels)))
    .flatMap((service) => arrayAt(service, 'spec', 'ports'))
    .map((port) => ({ containerPort: numberAt(port, 'targetPort') ?? numberAt(port, 'port') }));
}

/** The databases that the inventory finds outside PVCs, and those whose profiles would apply to the workload. */
function enginesOf(workload: KubeObject, services: readonly KubeObject[]): readonly string[] {
  // A Job with a database's image is only a client.
  const specs = (kindOf(workload).endsWith('.batch') ? [] : podTemplatesOf(workload))
    .flatMap(({ spec }) => arrayAt(spec, 'containers').filter(isFields))
    .map((spec) => ({ ...spec, ports: [...arrayAt(spec, 'ports'), ...servedPorts(workload, services)] }));
  const profiles = profilesOf(undefined)
    .filter(({ manualStep }) => mountsPvcs(workload) || manualStep !== undefined)
    .filter((profile) => specs.some((spec) => matchesSpec(profile, { spec })));
  const outside = uncopiedDataOf([workload]).flatMap(({ database }) => database ?? []);
  return [...new Set([...profiles.map(({ name }) => name), ...outside])];
}

const usesPvc = (workload: KubeObject, pvc: KubeObject): boolean =>
  pvcPrefixes(workload).includes(parsePvcName(pvc).place) ||
  podTemplatesOf(workload).some(({ spec }) => claimNamesOf(spec).includes(pvc.metadata.name));

function pausesWrites(engine: string): boolean {
  const { hold, holdPausesWrites = true } = builtIn(engine) ?? {};
  return hold !== undefined && holdPausesWrites;
}
