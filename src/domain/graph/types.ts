/**
 * The types of the dependency graph, and the messages for its errors. Objects refer to other objects. They are grouped
 * into units (a workload and the objects that only it needs), and a restore follows the edges between units.
 */

import type { KubeObject, ObjectRef } from '../../api/object.ts';
import type { CompiledReadiness } from './user-rules/expression.ts';

/**
 * An edge is `certain` if it comes from a field that means exactly that. It is `likely` if it is inferred from a
 * convention, such as a host name in an environment variable. A likely edge is dropped if it conflicts with other
 * edges (see cycles.ts).
 */
export type Certainty = 'certain' | 'likely';

/** `from` depends on `to`, so `to` is applied and ready first. */
export interface ObjectEdge {
  /** The refKey of the dependant. */
  readonly from: string;
  /** The refKey of the dependency. */
  readonly to: string;
  /** The rule that inferred the edge, e.g. `env-from-secret`, or `explicit` for spec.dependencies.edges. */
  readonly rule: string;
  /** The field that causes the edge, e.g. `spec.template.spec.containers[0].envFrom[1]`. */
  readonly field: string;
  readonly certainty: Certainty;
  /**
   * The part of a longer text that names `to`, e.g. `db:5432`. Absent if the field holds only the name. It never
   * contains a password.
   */
  readonly matched?: string;
}

/** A reference to an object that is not yet known. Dependency discovery fetches it if it exists in the source. */
export interface Reference extends Omit<ObjectEdge, 'to'> {
  readonly to: ObjectRef;
  /** Whether the referrer works without the target (e.g. `optional: true`). */
  readonly optional: boolean;
}

export interface Unit {
  /** The refKey of the unit's main object: the workload, or the shared object itself. It is unique. */
  readonly id: string;
  /** The refKeys of the objects, in apply order. */
  readonly objects: readonly string[];
}

export interface UnitEdge {
  /** The ID of the dependent unit. */
  readonly from: string;
  /** The ID of the unit that must be ready first. */
  readonly to: string;
  /** The object edges that cause this edge. */
  readonly because: readonly ObjectEdge[];
}

export interface Graph {
  readonly units: readonly Unit[];
  readonly edges: readonly UnitEdge[];
  /** The unit IDs along the longest dependency chain, from first to last. */
  readonly longestPath: readonly string[];
}

/**
 * A cycle is returned as a result, not thrown. Its path starts and ends with the same ID, each entry depends on
 * the next, and `because[i]` explains the edge from `path[i]`.
 */
export type GraphResult =
  | {
      readonly kind: 'graph';
      readonly graph: Graph;
      /** Reports the edges that were dropped and why, and the user rules that had no effect or an unintended one. */
      readonly warnings: readonly string[];
    }
  | { readonly kind: 'cycle'; readonly path: readonly string[]; readonly because: readonly ObjectEdge[] }
  | {
      readonly kind: 'unknown-edge';
      readonly key: string;
      readonly edge: { readonly before: string; readonly after: string };
      /** The objects that `key` could refer to because it has no group. Absent if it matches none. */
      readonly candidates?: readonly string[];
    }
  /** Some user rules exceed their budget. There is one message for each. */
  | { readonly kind: 'refused-rules'; readonly messages: readonly string[] };

/** Why an object is included in a recovery point. */
export type Inclusion =
  /** The user selected it directly. */
  | { readonly kind: 'selected' }
  /** The included object `by` refers to it or is served by it, through `field`. */
  | ({ readonly kind: 'supports'; readonly by: string } & Pick<ObjectEdge, 'rule' | 'field' | 'certainty'>);

/** A live object in the selection that is omitted from the recovery point, and the reason. */
export interface LeftOut {
  readonly key: string;
  readonly reason: LeftOutReason;
}

export type LeftOutReason =
  | 'GeneratedByController' // recreated by its owner: Pods, ReplicaSets, ControllerRevisions, Jobs of CronJobs
  | 'ClusterOwned' // specific to a cluster: kube-root-ca.crt, generated tokens, Endpoints of Pods, nodes and disks
  | 'Transient' // Events, Leases and other leader election state
  | 'Completed' // a finished Job, PipelineRun or similar: running it again would repeat its effects
  | 'BeingDeleted'
  | 'ExcludedByUser'
  | 'NotChosen' // does not match the selected labels or kinds, and no copied object needs it or is served by it
  | 'NotReadable' // a copied object refers to it, but the operator's ServiceAccount cannot read it in the source
  | 'AccessDenied' // a region's spec.access does not allow the scenario to copy or restore it
  | 'CopiedSeparately' // PersistentVolumes and snapshots: volume data is replicated separately
  | 'Replicated' // a replicator maintains it in both regions
  | 'Bookkeeping'; // Antipode's own objects

export type Readiness =
  | { readonly kind: 'ready' }
  | { readonly kind: 'progressing'; readonly message: string }
  /** Waiting will not help, for example with a failed Job or a lost PVC. */
  | { readonly kind: 'failed'; readonly message: string };

/** The information that a readiness rule needs in addition to the object. */
export interface ReadinessContext {
  /** Returns the volume binding mode of a StorageClass, or undefined if the class is unknown. */
  bindingMode(storageClass: string): 'Immediate' | 'WaitForFirstConsumer' | undefined;
  /** Whether a Service has a ready endpoint. Returns undefined if the Service does not exist. */
  hasReadyEndpoint(namespace: string, service: string): boolean | undefined;
  /** Returns the readiness signals that an object showed in the source. See readiness/signals.ts. */
  shown(key: string): readonly string[];
  /** The user's readiness rules, which take precedence over all others. */
  readonly rules: readonly CompiledReadiness[];
}

/** Decides whether one live object is ready, by kstatus semantics. */
export type ReadinessRule = (object: KubeObject, context: ReadinessContext) => Readiness;

export type Cycle = Extract<GraphResult, { kind: 'cycle' }>;
export type UnknownEdge = Extract<GraphResult, { kind: 'unknown-edge' }>;

/** Describes a cycle and the origin of each edge in it, so that the user can decide which one to remove. */
export function describeCycle({ path, because }: Cycle): string {
  const steps = because.map(describeEdge).join('; ');
  return `dependencies form a cycle: ${path.join(' -> ')}; ${steps}`;
}

/** Describes an explicit edge that does not resolve to exactly one selected object, and lists any candidates. */
export function describeUnknownEdge({ key, edge, candidates = [] }: UnknownEdge): string {
  const problem =
    candidates.length === 0
      ? 'which is not part of the selection'
      : `which is ambiguous: specify ${candidates.join(' or ')}`;
  return `spec.dependencies.edges (${edge.before} before ${edge.after}) names ${key}, ${problem}`;
}

export const describeEdge = ({ from, to, rule, field }: ObjectEdge): string =>
  `${from} needs ${to} (${rule}: ${field})`;

/** The rule that links every object to its Namespace. It is here so that renderers need not import the rules. */
export const NAMESPACE_RULE = 'namespace';
