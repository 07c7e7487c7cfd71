/**
 * The interface through which a capture reads the source: served kinds, lists and single objects. It is implemented
 * directly on the API (direct-reader.ts) and on a mirror (mirror-reader.ts).
 */
import type { KubeObject } from '../../api/object.ts';
import { withoutElection } from '../../domain/graph/selection/leader-election.ts';
import { type KindLookup, kindName } from '../../domain/objects/kinds.ts';
import type { Grant } from '../../domain/records/access/grant.ts';
import type { Cluster, FailedApi, ResourceType } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { compactObject, withoutCopiedMarks } from '../objects/managed-fields.ts';
import { checkStarted } from './server-ready.ts';

/** The kinds that a source serves. */
export interface Kinds {
  readonly all: readonly ResourceType[];
  readonly lookup: (group: string, kind: string) => ResourceType | undefined;
  /** The APIs for which discovery failed. */
  readonly failed: readonly FailedApi[];
}

export interface SourceList {
  readonly items: readonly KubeObject[];
  /** Everything up to this version is in `items`. */
  readonly resourceVersion: string;
}

export interface SourceReader {
  readonly kinds: Kinds;
  /** The scenario's access to the source, which limits the references that are followed. Default: no limit. */
  readonly grant?: Grant | undefined;
  /** Lists a kind in one namespace, or cluster-wide if `namespace` is undefined. @throws KubeError */
  list(type: ResourceType, namespace: string | undefined, signal: AbortSignal): Promise<SourceList>;
  /** @returns undefined when there is none. @throws KubeError */
  get(type: ResourceType, key: Key, signal: AbortSignal): Promise<KubeObject | undefined>;
}

export function listOptions(namespace: string | undefined) {
  return namespace === undefined
    ? { transform: compactSourceObject }
    : { namespace, transform: compactObject };
}

/** @throws KubeError */
export async function kindsOf(source: Cluster, signal: AbortSignal): Promise<Kinds> {
  await checkStarted(source, signal);
  return discoverKinds(source, signal);
}

/** Like {@link kindsOf}, for a server that is known to have started. @throws KubeError */
export async function discoverKinds(source: Cluster, signal: AbortSignal): Promise<Kinds> {
  const failed: FailedApi[] = [];
  const all = await source.discover(signal, { refresh: true, onFailed: (api) => failed.push(api) });
  const byName = new Map(all.map((type) => [kindName(type.group, type.kind), type]));
  const lookup = (group: string, kind: string) => byName.get(kindName(group, kind));
  const resourcesOf = (group: string) => all.flatMap((type) => (type.group === group ? type.resource : []));
  return { all, lookup: Object.assign(lookup, { resourcesOf }) satisfies KindLookup, failed };
}

/** Returns the in-memory form of a source object: compacted, and without copied marks and the source's leader election state. */
export const compactSourceObject = (object: KubeObject): KubeObject =>
  withoutElection(compactObject(withoutCopiedMarks(object)));
