/**
 * The ConfigMap in which the operator publishes a scenario's dependency graph for the CLI and the console.
 * It is in the scenario's namespace and owned by the scenario.
 */

/** A scenario's name has 52 characters at most, so this is always a valid name. */
export const graphConfigMapName = (scenario: string): string => `antipode-graph-${scenario}`;
/** Data key of the graph: gzipped JSON, base64-encoded. */
export const GRAPH_KEY = 'graph';
/** Digest of the graph, used to detect changes. */
export const GRAPH_DIGEST_ANNOTATION = 'antipode.dev/graph-digest';
