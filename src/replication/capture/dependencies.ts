/**
 * Adds the dependencies of the selected objects: everything they reference, transitively, and the objects that serve
 * them. Dependencies that the operator is not permitted to read are reported, and the capture continues without them.
 */

import { definedFields } from '../../api/fields.ts';
import { type KubeObject, refKey, refOf } from '../../api/object.ts';
import type { Denial } from '../../domain/base/denial.ts';
import { isSystemComponent } from '../../domain/graph/selection/cluster-components.ts';
import { KUBE_SYSTEM } from '../../domain/graph/selection/cluster-supplied.ts';
import { omissionChecker } from '../../domain/graph/selection/omitted-objects.ts';
import {
  BACKEND_KINDS,
  CLUSTER_WIDE_SERVING_KINDS,
  findServingObjects,
} from '../../domain/graph/selection/serving-objects.ts';
import {
  namespacesOf,
  nextReferences,
  type SupportOptions,
} from '../../domain/graph/selection/supporting-objects.ts';
import type { LeftOut, Reference } from '../../domain/graph/types.ts';
import { parseKindName } from '../../domain/objects/kinds.ts';
import type { MissingDependency } from '../../domain/records/scenario/feasibility-finding.ts';
import type { ResourceType } from '../../system/kube/cluster.ts';
import type { ReadScope } from '../source/mirror-kind.ts';
import type { SourceReader } from '../source/reader.ts';
import {
  keyOf,
  type Listed,
  listClusterWide,
  listKinds,
  readAll,
  type SourceObject,
} from '../source/source.ts';

/** A referenced object that the operator is not permitted to read, or a kind that it is not permitted to list. */
export interface ForbiddenRead extends ReadScope {
  /** The refKey of the referencing object. */
  readonly by?: string | undefined;
}

/**
 * The maximum reference depth, which guarantees termination. Real chains are far shorter (workload, Service, Ingress,
 * other Services, their workloads, ServiceAccount, binding, role).
 */
const MAX_DEPTH = 64;

export const objectsOf = (found: ReadonlyMap<string, SourceObject>): readonly KubeObject[] =>
  [...found.values()].map(({ object }) => object);

/** Returns why an object that was found may not be copied. */
type Refusal = (object: KubeObject) => Denial | undefined;

interface Selection {
  readonly chosen: ReadonlyMap<string, SourceObject>;
  readonly listed: Listed;
  readonly leftOut: readonly LeftOut[];
}

export interface Dependencies {
  /** The objects to replicate, sorted by refKey: the selected ones and their dependencies. */
  readonly included: ReadonlyMap<string, SourceObject>;
  readonly leftOut: readonly LeftOut[];
  /** Dependencies that Antipode is not permitted to read. */
  readonly forbidden: readonly ForbiddenRead[];
  /** Cluster-scoped dependencies that the access rules deny because they serve other teams. */
  readonly denied: readonly MissingDependency[];
  /** The source's MutatingWebhookConfigurations that are neither replicated nor excluded by the user. */
  readonly injectors: readonly KubeObject[];
}

/** The working state of the dependency search. */
interface SearchState {
  readonly source: SourceReader;
  readonly options: SupportOptions & { readonly refusal: Refusal };
  readonly supported: Map<string, SourceObject>;
  readonly left: LeftOut[];
  readonly forbidden: ForbiddenRead[];
  readonly denied: MissingDependency[];
  /** Every object read so far, included or not. Used to look up owners. */
  readonly seen: Map<string, SourceObject>;
  /** Keys that need not be looked up again. */
  readonly visited: Set<string>;
  /** Objects that might serve an included object. See {@link candidatesOf}. */
  readonly candidates: Map<string, SourceObject>;
  /** The namespaces that have been listed for candidates. */
  readonly listedNamespaces: Set<string>;
}

/** Adds dependencies to the selected objects until no new reference or serving object is found. */
export async function addDependencies(
  { chosen, listed, leftOut }: Selection,
  source: SourceReader,
  options: SearchState['options'],
  signal: AbortSignal,
): Promise<Dependencies> {
  const forbidden: ForbiddenRead[] = [];
  const state: SearchState = {
    source,
    options,
    supported: new Map(chosen),
    left: [...leftOut],
    forbidden,
    denied: [],
    seen: new Map(listed.objects),
    visited: new Set(leftOut.map(({ key }) => key)),
    candidates: options.infer ? await candidatesOf(source, listed, forbidden, signal) : new Map(),
    listedNamespaces: new Set(listed.namespaces),
  };
  const { supported, left, visited, candidates } = state;
  for (let round = 0; round < MAX_DEPTH; round += 1) {
    if (options.infer) await listNewNamespaces(state, signal);
    const known = objectsOf(supported);
    const wanted = nextReferences(known, visited, options);
    const serving = findServingObjects(known, objectsOf(candidates), options.excluded, options.lookup);
    const found = [
      ...(await readWanted(state, wanted, signal)),
      ...serving.flatMap(({ object }) => candidates.get(keyOf({ object })) ?? []),
    ].filter((candidate) => !supported.has(keyOf(candidate)) && !visited.has(keyOf(candidate)));
    if (found.length === 0 && wanted.length === 0) break;
    includeOrExclude(state, found);
    for (const { to } of wanted) visited.add(refKey(to));
  }
  // A dependency's Namespace is read after the dependency, so the search is repeated if that is terminating.
  const doomed = inTerminatingNamespaces(state).filter(({ key }) => !chosen.has(key));
  if (doomed.length > 0)
    return addDependencies({ chosen, listed, leftOut: [...leftOut, ...doomed] }, source, options, signal);
  const unserved = [...candidates].filter(([key]) => !supported.has(key)).map(([, { object }]) => object);
  const injectors = unserved.filter(
    (object) => object.kind === 'MutatingWebhookConfiguration' && !options.excluded(refOf(object)),
  );
  // Sorting makes the result independent of the order in which the lists arrived.
  const included = new Map([...supported].toSorted(([a], [b]) => (a < b ? -1 : 1)));
  return { included, leftOut: left, forbidden, denied: state.denied, injectors };
}

/** These could not be restored, because their Namespace is omitted. */
const inTerminatingNamespaces = ({ supported, seen }: SearchState): readonly LeftOut[] =>
  [...supported].flatMap(([key, { object }]) => {
    const namespace = seen.get(`Namespace/${object.metadata.namespace ?? ''}`)?.object;
    return namespace?.metadata.deletionTimestamp === undefined ? [] : { key, reason: 'BeingDeleted' };
  });

async function readWanted(state: SearchState, wanted: readonly Reference[], signal: AbortSignal) {
  const { source, left, forbidden } = state;
  const refs = wanted.map(({ to }) => to);
  const referring = new Map(wanted.map(({ from, to }) => [refKey(to), from]));
  return readAll(source, refs, signal, (part) => {
    const { type, namespace, name = '' } = part;
    const key = refKey({ group: type.group, kind: type.kind, name, ...definedFields({ namespace }) });
    left.push({ key, reason: 'NotReadable' });
    forbidden.push({ ...part, by: referring.get(key) });
  });
}

/** Lists possible Service backends in unselected namespaces that references have led into. */
async function listNewNamespaces(state: SearchState, signal: AbortSignal): Promise<void> {
  const { source, options, supported, seen, candidates, listedNamespaces, forbidden } = state;
  const namespaces = [...namespacesOf(objectsOf(supported))].flatMap((namespace) => namespace ?? []);
  const newNamespaces = namespaces.filter((namespace) => !listedNamespaces.has(namespace));
  if (newNamespaces.length === 0) return;
  const types = typesOf(source, [...BACKEND_KINDS]);
  const wanted = types.filter(({ group, kind }) => !options.excluded({ group, kind, name: '' }));
  const { objects } = await listKinds(source, wanted, newNamespaces, signal, (part) => forbidden.push(part));
  for (const [key, found] of objects) {
    seen.set(key, found);
    candidates.set(key, found);
  }
  for (const namespace of newNamespaces) listedNamespaces.add(namespace);
}

/** Includes each object, or records why it is excluded. */
function includeOrExclude(state: SearchState, found: readonly SourceObject[]): void {
  const { options, supported, left, seen, visited, denied } = state;
  for (const candidate of found) seen.set(keyOf(candidate), candidate);
  const reasonOf = omissionChecker({ get: (neighbour) => seen.get(neighbour)?.object });
  for (const candidate of found) {
    const key = keyOf(candidate);
    visited.add(key);
    const omission = isSystemComponent(candidate.object) ? 'ClusterOwned' : reasonOf(candidate.object);
    const denial = omission === undefined ? options.refusal(candidate.object) : undefined;
    if (denial !== undefined)
      denied.push({
        object: key,
        message: `it is not replicated, because ${denial.cause}`,
        remedy: denial.remedy,
      });
    const reason = denial === undefined ? omission : 'AccessDenied';
    if (reason === undefined) supported.set(key, candidate);
    else left.push({ key, reason });
  }
}

/**
 * Lists the objects that might serve a selected object without being referenced by it: certain cluster-scoped kinds,
 * the RoleBindings in kube-system, and everything in the selected namespaces.
 */
async function candidatesOf(
  source: SourceReader,
  listed: Listed,
  forbidden: ForbiddenRead[],
  signal: AbortSignal,
): Promise<Map<string, SourceObject>> {
  const types = typesOf(source, CLUSTER_WIDE_SERVING_KINDS);
  const onDenied = (part: ReadScope) => forbidden.push(part);
  const wide = await Promise.all(types.map((type) => listClusterWide(source, type, signal, onDenied)));
  const bindingTypes = typesOf(source, ['RoleBinding.rbac.authorization.k8s.io']);
  const bindings = await listKinds(source, bindingTypes, [KUBE_SYSTEM], signal, onDenied);
  return new Map([
    ...wide.flat().map((one) => [keyOf(one), one] as const),
    ...bindings.objects,
    ...listed.objects,
  ]);
}

/** Resolves kind names, skipping those that the source does not serve. */
function typesOf(source: SourceReader, kinds: readonly string[]): readonly ResourceType[] {
  return kinds.map(parseKindName).flatMap(({ group, kind }) => source.kinds.lookup(group, kind) ?? []);
}
