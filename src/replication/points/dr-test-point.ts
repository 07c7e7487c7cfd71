/**
 * A view of a recovery point for a DR test, which runs alongside production. Objects move to test namespaces and are
 * isolated (domain/executions/dr-test/isolate-object.ts), and cluster-scoped objects are omitted. Every omission has a recorded reason.
 */

import { type KubeObject, objectKey, ownerKeys, parseRefKey, withMetadata } from '../../api/object.ts';
import type { DatabasesSpec } from '../../api/v1alpha1/dr-scenario-databases.ts';
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import { profilesOf } from '../../domain/data/databases/profiles.ts';
import { backendKey } from '../../domain/data/readiness-baseline/endpoints.ts';
import { renamedKey } from '../../domain/data/transforms/namespaces.ts';
import { namespacesOf } from '../../domain/data/transforms/test-namespaces.ts';
import { reduceManifest } from '../../domain/data/transforms/transform-manifest.ts';
import { isCopied } from '../../domain/data/volumes/storage.ts';
import { bindingWithOwnRole } from '../../domain/executions/dr-test/api-clients.ts';
import { type Isolated, isolated } from '../../domain/executions/dr-test/isolate-object.ts';
import { canGuard, guarded } from '../../domain/executions/dr-test/isolation-guard.ts';
import { serviceAddressRewriter } from '../../domain/executions/dr-test/rewrite-service-addresses.ts';
import {
  type NamespaceMetadata,
  testNamespaceMetadata,
  untracked,
} from '../../domain/executions/dr-test/test-metadata.ts';
import { type TestNames, testNames } from '../../domain/executions/dr-test/test-names.ts';
import {
  operatorsIn,
  standingFor,
  withOperatorPods,
} from '../../domain/executions/dr-test/without-operators.ts';
import { isSystemPermission, KUBE_SYSTEM } from '../../domain/graph/selection/cluster-supplied.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../domain/objects/pod-template.ts';
import type { PointManifest, PointVolume } from '../../domain/objects/point-format/point.ts';
import { API_SERVICE, type DrTest } from '../../domain/records/scenario/test-namespace.ts';
import { callsOfPoint } from '../../domain/views/region/calls.ts';
import type { OpenPoint, TransformedPoint } from '../engine.ts';
import { compiledTransforms, transformedPoint } from './transformed-point.ts';

export interface DrTestPoint extends TransformedPoint {
  /** The point under its source names, with the objects that the test omits. */
  readonly original: OpenPoint;
  /** Why each omitted object is not part of the DR test, by its key in the source. */
  readonly omitted: ReadonlyMap<string, string>;
  /** The source keys of the omitted custom resources whose Pods run, and the test's keys of those workloads. */
  readonly withoutOperator: Record<'resources' | 'workloads', ReadonlySet<string>> & {
    /** The test's keys of the Services that had endpoints through these resources in the source. */
    readonly services: readonly string[];
  };
  /** The workloads with PVCs that need a data check, by source key, with the fields whose names have changed. */
  readonly changedNames: ReadonlyMap<string, readonly string[]>;
  readonly apiClients: TestNames['apiClients'];
  /** Maps the application's namespaces, under their names in both regions, to those of the test. */
  readonly aliases: ReadonlyMap<string, string>;
  /** By the name of each test namespace. */
  readonly testNamespaces: ReadonlyMap<string, NamespaceMetadata>;
}

export const isDrTestPoint = (point: TransformedPoint): point is DrTestPoint => 'testNamespaces' in point;

export type DrTestPointOptions = Pick<
  DrTest,
  'id' | 'namespaces' | 'customResources' | 'copyFromNamespace' | 'guard' | 'peers' | 'allowEgress'
> &
  Partial<Pick<DrTest, 'withoutIsolation' | 'database'>> & {
    readonly databases?: DatabasesSpec | undefined;
  };

/** Returns the source names of the namespaces that have objects in a point. kube-system may stand for cluster-scoped ones. */
export function namespacesIn({ objects }: Pick<PointManifest, 'objects'>): readonly string[] {
  const names = objects.flatMap(({ key }) => {
    if (key === `Namespace/${KUBE_SYSTEM}`) return KUBE_SYSTEM;
    const ref = parseRefKey(key);
    return ref?.namespace === undefined || isSystemPermission(ref) ? [] : ref.namespace;
  });
  return [...new Set(names)].toSorted();
}

/**
 * @param transforms the user's transforms, which all apply except for namespace mappings
 * @throws InvalidTransformsError
 */
export function drTestPoint(
  stored: OpenPoint,
  drTest: DrTestPointOptions,
  transforms: readonly TransformSpec[],
): DrTestPoint {
  const allowed = new Set(drTest.customResources);
  // A transform that matches a resource reaches its Pods only through that resource. The others apply below.
  const matching = drTestTransforms({ ...drTest, namespaces: [] }, transforms).filter(
    ({ match }) => match !== undefined,
  );
  const hasPods = stored.manifest.objects.some(({ pods }) => pods?.some(({ mounts }) => mounts?.[0]?.pod));
  const point = withOperatorPods(
    stored,
    allowed,
    profilesOf(drTest.databases),
    transformedPoint(stored, hasPods ? matching : []).manifest.objects,
  );
  const hasApi =
    drTest.withoutIsolation || drTest.allowEgress?.some(({ service }) => service === API_SERVICE);
  const omitted = new Map(leftOutOf(point, allowed, drTest.withoutIsolation !== true));
  for (const key of hasApi ? [] : operatorsIn(point)) omitted.set(key, 'an operator needs the API server');
  const pairs = standingFor(point, omitted);
  const resources = new Set(pairs.map(({ resource }) => resource));
  const removed = new Set(omitted.keys());
  const reduced: OpenPoint = {
    ...point,
    manifest: withoutShared(reduceManifest(point.manifest, removed, 'NotInDrill')),
    object: (key) => {
      const kept = removed.has(key) ? undefined : point.object(key);
      return kept && withoutOwnersIn(removed, kept);
    },
  };
  const moved = transformedPoint(withOwnRoles(reduced, point), drTestTransforms(drTest, transforms));
  const namesOf = namesIn(transforms);
  const { id, namespaces, peers = [] } = drTest;
  const aliases = addressesIn({ id, namespaces: [...namespaces, ...peers] }, namesOf);
  const called =
    peers.length === 0
      ? []
      : callsOfPoint(point, namespaces).map(({ namespace, service }) => ({ namespace, name: service }));
  const names = testNames({
    objects: moved.manifest.objects.flatMap(({ key }) => moved.object(key) ?? []),
    namespaces: new Map(
      [...namespacesOf(drTest)].map(([source, to]) => [
        to,
        { source, recovery: namesOf(source).at(-1) ?? source },
      ]),
    ),
    rewrite: serviceAddressRewriter([...servicesIn(point, namesOf), ...called], aliases),
    image: drTest.guard?.keepsNames === true ? drTest.guard.image : undefined,
  });
  const objects = new Map<string, KubeObject | undefined>();
  const build = (key: string): KubeObject | undefined => {
    const found = moved.object(key);
    const result = found && isolated(found, allowed);
    const readdressed = result?.kind === 'isolated' ? names.apply(result.object) : undefined;
    const serviceAccount = (name: string) =>
      moved.object(`ServiceAccount/${found?.metadata.namespace}/${name}`);
    return readdressed && drTest.guard
      ? guarded(readdressed, drTest.guard, serviceAccount, drTest.withoutIsolation)
      : readdressed;
  };
  const object = (key: string) => objects.getOrInsertComputed(key, build);
  const testNamespaces = new Map(
    [...namespacesOf(drTest)].map(([from, to]) => [
      to,
      testNamespaceMetadata(point.object(`Namespace/${from}`), drTest.copyFromNamespace),
    ]),
  );
  const manifest = { ...moved.manifest, finishedJobs: moved.manifest.finishedJobs?.map(untracked) };
  return {
    ...moved,
    manifest,
    captured: point.manifest,
    original: point,
    object,
    omitted,
    withoutOperator: {
      resources,
      services: reduced.manifest.objects.flatMap(({ key, backend }) =>
        backend && resources.has(backendKey(key, backend)) ? renamedKey(key, aliases) : [],
      ),
      workloads: new Set(pairs.map(({ workload }) => renamedKey(workload, aliases))),
    },
    changedNames: names.changed,
    apiClients: names.apiClients,
    aliases,
    testNamespaces,
  };
}

const CLUSTER_SCOPED_REASON =
  "it is cluster-scoped: a DR test uses the recovery region's existing object and never creates one";

const UNGUARDED_REASON =
  'its Pods could reach production before they are isolated. To accept that, set spec.verification.withoutIsolation';

function leftOutOf(
  point: OpenPoint,
  allowed: ReadonlySet<string>,
  mustGuard: boolean,
): ReadonlyMap<string, string> {
  const namespaces = new Set(namespacesIn(point.manifest));
  return new Map(
    point.manifest.objects.flatMap(({ key }) => {
      const object = point.object(key);
      const namespace = parseRefKey(key)?.namespace;
      if (namespace === undefined) return [[key, CLUSTER_SCOPED_REASON] as const];
      if (!namespaces.has(namespace))
        return [[key, `a DR test grants no permissions in ${namespace}`] as const];
      const result: Isolated | undefined = object && isolated(object, allowed);
      if (result?.kind === 'left-out') return [[key, result.reason] as const];
      // Listing a custom resource accepts that its Pods do not wait.
      const isUnguarded = mustGuard && object && WORKLOAD_KINDS.includes(kindOf(object)) && !canGuard(object);
      return isUnguarded ? [[key, UNGUARDED_REASON] as const] : [];
    }),
  );
}

/** Adds the Roles that stand in for ClusterRoles, each to the unit of its binding. */
function withOwnRoles(point: OpenPoint, original: OpenPoint): OpenPoint {
  const { manifest } = point;
  const replacements = new Map(
    manifest.objects.map(({ key }) => {
      const object = key.startsWith('RoleBinding.') ? point.object(key) : undefined;
      return [key, object ? bindingWithOwnRole(object, (role) => original.object(role)) : []];
    }),
  );
  const added = new Map([...replacements.values()].flat().map((object) => [objectKey(object), object]));
  const keysFor = (key: string): readonly string[] => [
    ...new Set([...(replacements.get(key) ?? []).map(objectKey), key]),
  ];
  const objects = manifest.objects.flatMap((entry) => keysFor(entry.key).map((key) => ({ ...entry, key })));
  const units = manifest.units.map((unit) => ({ ...unit, objects: unit.objects.flatMap(keysFor) }));
  return {
    ...point,
    manifest: { ...manifest, objects, units },
    object: (key) => added.get(key) ?? point.object(key),
  };
}

/** Volumes on storage shared by both regions are in production use, so the DR test gets empty volumes instead. */
function withoutShared(manifest: PointManifest): PointManifest {
  const { volumes } = manifest;
  if (volumes === undefined) return manifest;
  const own = ({ volume: _had, ...rest }: PointVolume): PointVolume =>
    isCopied(rest) ? rest : { ...rest, strategy: 'Exclude', onPurpose: true };
  return { ...manifest, volumes: volumes.map(own) };
}

/** Returns the user's transforms with their namespace mappings replaced by those of the DR test. */
export function drTestTransforms(
  drTest: Pick<DrTest, 'id' | 'namespaces'>,
  transforms: readonly TransformSpec[],
): readonly TransformSpec[] {
  const others = transforms.map(({ namespaces: _renamed, ...rest }): TransformSpec => rest);
  const pairs = [...namespacesOf(drTest)].map(([from, to]) => ({ from, to }));
  return pairs.length === 0 ? others : [...others, { name: 'antipode-drill', namespaces: pairs }];
}

type NamesOf = (namespace: string) => readonly string[];

/**
 * Returns a namespace's names in both the source and the recovery region. A patch may have written the latter into a
 * value, and both must be redirected to the test namespace. @throws InvalidTransformsError
 */
function namesIn(transforms: readonly TransformSpec[]): NamesOf {
  const { to } = compiledTransforms(transforms).namespaces;
  return (namespace) => [...new Set([namespace, to.get(namespace) ?? namespace])];
}

const addressesIn = (
  drTest: Pick<DrTest, 'id' | 'namespaces'>,
  namesOf: NamesOf,
): ReadonlyMap<string, string> =>
  new Map(
    // A source name takes precedence over another namespace that has the same name in the recovery region.
    [...namespacesOf(drTest)]
      .flatMap(([name, to]) => namesOf(name).map((alias) => ({ one: alias, name, to })))
      .toSorted((a, b) => Number(a.one === a.name) - Number(b.one === b.name))
      .map(({ one: alias, to }) => [alias, to]),
  );

const servicesIn = ({ manifest }: OpenPoint, namesOf: NamesOf) =>
  [...manifest.objects, ...manifest.leftOut.filter(({ reason }) => reason === 'Replicated')].flatMap(
    ({ key }) => {
      const { group, kind, namespace, name } = parseRefKey(key) ?? {};
      return group === '' && kind === 'Service' && namespace !== undefined && name !== undefined
        ? namesOf(namespace).map((alias) => ({ namespace: alias, name }))
        : [];
    },
  );

/** Drops the references to owners that are left out on purpose, so that a restore does not report them as missing. */
function withoutOwnersIn(keys: ReadonlySet<string>, object: KubeObject): KubeObject {
  const all = object.metadata.ownerReferences ?? [];
  const ownerReferences = all.filter((owner) => !ownerKeys(object, owner).some((key) => keys.has(key)));
  return ownerReferences.length === all.length ? object : withMetadata(object, { ownerReferences });
}
