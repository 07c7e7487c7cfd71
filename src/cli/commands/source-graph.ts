/**
 * Builds the graph for a spec the way a capture does, but without writing
 * anything. It reads the source with the kubeconfig of its RegionHealth, if
 * the user may read that Secret, or with the user's own context if there is no
 * Secret. Otherwise the result is `unknown` with the reason.
 */
import { type KubeObject, refKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Clock } from '../../domain/base/time.ts';
import { knownClusterUid } from '../../domain/executions/health/cluster-identity.ts';
import { type ComparedGraph, EMPTY_GRAPH } from '../../domain/graph/diff/plan-diff.ts';
import { buildGraph } from '../../domain/graph/ordering/order.ts';
import { describeCycle, describeUnknownEdge } from '../../domain/graph/types.ts';
import { InvalidRulesError } from '../../domain/graph/user-rules/compile.ts';
import { orderOf } from '../../replication/capture/build-manifest.ts';
import { type Collection, collect, dependencyDetailsOf } from '../../replication/capture/collect.ts';
import { containedAddresses } from '../../replication/source/addresses.ts';
import type { Connection } from '../../system/kube/client/kubeconfig.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import {
  kubeconfigSecretRef,
  kubeconfigText,
  type RegionConnection,
  regionConnection,
  regionNotFound,
  unavailable,
} from '../../system/kube/regions/region-access.ts';
import { endpointOf } from '../../system/kube/regions/region-endpoint.ts';
import { REGIONS, SECRETS } from '../../system/kube/resource-types.ts';
import { closing } from '../../system/runtime/disposal.ts';
import { chooseRegionConnection, type KubeconfigChoice } from '../connection/objective.ts';
import { readPublishedGraph, type Scenario, type ScenarioKey } from '../connection/read-scenario.ts';
import { explainFailure } from '../output/outcome.ts';
import { restoreNotes, type TransformReport, transformReport } from './plan-transforms.ts';

export interface SourceDeps {
  readonly objective: Cluster;
  /** Where the kubeconfig Secrets are. */
  readonly operatorNamespace: string;
  /** Creates a read-only client for a region. */
  readonly connect: (connection: Connection, name: string) => Cluster;
  readonly clock: Clock;
  /** The user's kubeconfig, for regions without stored credentials. */
  readonly own: KubeconfigChoice;
}

type SourceGraph =
  | {
      readonly kind: 'graph';
      readonly graph: ComparedGraph;
      readonly missingNamespaces: readonly string[];
      /** Warnings about the graph, such as ignored uncertain dependencies. */
      readonly warnings: readonly string[];
      /** Undefined when the spec has no transforms. */
      readonly transforms: TransformReport | undefined;
    }
  /** The spec would not be accepted, or would protect nothing. */
  | { readonly kind: 'impossible'; readonly message: string }
  /** The source cannot be read from this machine. */
  | { readonly kind: 'unknown'; readonly message: string };

async function sourceGraph(
  spec: DRScenarioSpec,
  deps: SourceDeps,
  signal: AbortSignal,
): Promise<SourceGraph> {
  try {
    const connection = await connectionOf(spec.source.region, deps, signal);
    if (connection.kind === 'unavailable') return { kind: 'unknown', message: connection.message };
    await using source = closing(deps.connect(connection.connection, spec.source.region));
    const collection = await collect(spec, source, signal);
    const graph = graphOf(spec, collection);
    if (graph.kind !== 'graph') return graph;
    const problems: string[] = [];
    const onProblem = (problem: string): void => void problems.push(problem);
    const addresses = await containedAddresses({ ...deps, onProblem }, source, spec, collection, signal);
    const objects = [...collection.included.values()].map(({ object }) => object);
    const warnings = [...graph.warnings, ...problems, ...restoreNotes(objects, addresses, spec)];
    return { ...graph, warnings };
  } catch (error) {
    if (error instanceof KubeError) return { kind: 'unknown', message: explainFailure(error) };
    // Only possible for an existing scenario that was never accepted. The planned spec was validated earlier.
    if (error instanceof InvalidRulesError) return { kind: 'impossible', message: error.message };
    throw error;
  }
}

/** @throws KubeError */
export async function connectionOf(
  name: string,
  deps: SourceDeps,
  signal: AbortSignal,
): Promise<RegionConnection> {
  const region = await deps.objective.get(REGIONS, { name }, signal);
  if (region === undefined) return regionNotFound(name);
  const { server } = endpointOf(region) ?? {};
  const found = await (server ? ownConnection(name, server, deps) : storedConnection(region, deps, signal));
  if (found.kind === 'unavailable') return found;
  return { ...found, connection: { ...found.connection, knownUid: () => knownClusterUid(region) } };
}

async function ownConnection(name: string, server: string, { own, clock }: SourceDeps) {
  const chosen = await chooseRegionConnection(own, { name, server }, clock.now());
  if (chosen.kind === 'connection') return chosen;
  const message = `${name} has no stored credentials, so yours are needed: ${chosen.message}`;
  return unavailable('IdentityUnavailable', message);
}

/** The connection in a region's kubeconfig Secret. @throws KubeError */
export async function storedConnection(
  region: KubeObject,
  { objective, operatorNamespace, clock }: Pick<SourceDeps, 'objective' | 'operatorNamespace' | 'clock'>,
  signal: AbortSignal,
): Promise<RegionConnection> {
  const place = kubeconfigSecretRef(region, operatorNamespace);
  if ('kind' in place) return place;
  const key = { namespace: place.namespace, name: place.secretName };
  const text = kubeconfigText(await objective.get(SECRETS, key, signal), place);
  return text.kind === 'unavailable' ? text : regionConnection(text.text, place, clock.now());
}

function graphOf(spec: DRScenarioSpec, collection: Collection): SourceGraph {
  const { included, leftOut, missingNamespaces, support } = collection;
  const { dangling } = dependencyDetailsOf(collection);
  const objects = [...included.values()].map(({ object }) => object);
  if (objects.every(({ kind }) => kind === 'Namespace'))
    return { kind: 'impossible', message: nothing(missingNamespaces) };
  const { infer, edges } = spec.dependencies;
  const result = buildGraph(objects, edges, infer, leftOut, support.rules);
  if (result.kind === 'refused-rules') return { kind: 'impossible', message: result.messages.join('; ') };
  if (result.kind === 'cycle') return { kind: 'impossible', message: describeCycle(result) };
  if (result.kind === 'unknown-edge') return { kind: 'impossible', message: describeUnknownEdge(result) };
  return {
    kind: 'graph',
    missingNamespaces,
    warnings: [...collection.selectionWarnings, ...result.warnings],
    transforms: transformReport(objects, spec),
    graph: {
      objects: [...included].map(([key, { object }]) => ({
        key,
        bytes: Buffer.byteLength(JSON.stringify(object)),
      })),
      ...orderOf(result.graph),
      leftOut: [...leftOut],
      dangling: dangling.map(({ optional: _optional, to, ...evidence }) => ({ ...evidence, to: refKey(to) })),
    },
  };
}

function nothing(missingNamespaces: readonly string[]): string {
  return missingNamespaces.length === 0
    ? 'no object matches spec.resources'
    : `the source has no namespace ${missingNamespaces.join(', ')}: correct spec.resources.namespaces`;
}

type Comparison =
  | {
      readonly kind: 'compared';
      readonly before: ComparedGraph;
      readonly after: ComparedGraph;
      readonly missingNamespaces: readonly string[];
      readonly transforms: TransformReport | undefined;
      readonly notes: readonly string[];
    }
  | { readonly kind: 'unknown'; readonly notes: readonly string[] }
  | { readonly kind: 'impossible'; readonly message: string };

interface Specs {
  readonly present: Scenario | undefined;
  readonly before: DRScenarioSpec | undefined;
  readonly after: DRScenarioSpec;
}

/**
 * Builds the graphs of the accepted spec and of the planned spec from the current
 * source. The accepted graph falls back to the last published one. Without a
 * planned graph, the plan shows only the spec changes.
 * @throws KubeError
 */
export async function compareGraphs(
  key: ScenarioKey,
  { present, before, after }: Specs,
  deps: SourceDeps,
  signal: AbortSignal,
): Promise<Comparison> {
  const next = await sourceGraph(after, deps, signal);
  if (next.kind === 'impossible') return next;
  if (next.kind === 'unknown')
    return {
      kind: 'unknown',
      notes: [
        'the effect on objects, dependencies and order is unknown, because the source cannot be read ' +
          `from here: ${next.message}. Only the spec changes are shown`,
      ],
    };
  const compared = {
    kind: 'compared' as const,
    after: next.graph,
    missingNamespaces: next.missingNamespaces,
    transforms: next.transforms,
    notes: next.warnings,
  };
  if (present === undefined || before === undefined) return { ...compared, before: EMPTY_GRAPH };
  const now = await sourceGraph(before, deps, signal);
  if (now.kind === 'graph') return { ...compared, before: now.graph };
  // The last published graph may differ from the current source.
  const published = await readPublishedGraph(deps.objective, key, present, signal);
  const note =
    published.kind === 'none'
      ? `everything counts as new, because ${published.message}`
      : `compared with recovery point ${published.record.point} instead of the current source (${now.message}): some differences may be changes in the source since then`;
  const earlier = published.kind === 'none' ? EMPTY_GRAPH : published.record;
  return { ...compared, before: earlier, notes: [...next.warnings, note] };
}
