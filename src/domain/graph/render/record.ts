/**
 * The displayable graph of a scenario: the units, order and evidence from a recovery point's manifest, without the
 * fields that only a restore needs. The operator publishes it to the CLI in a ConfigMap, so it can be truncated to
 * fit, evidence first. The record lists what was omitted.
 */
import { z } from 'zod';
import { gunzipBase64 } from '../../base/gunzip.ts';
import { edge, type PointManifest, pointManifest, pointObject } from '../../objects/point-format/point.ts';
import { type Edge, needsOf, stronglyConnectedComponents } from '../ordering/topology.ts';

/** Why one object needs another. */
export type Evidence = z.infer<typeof edge>;

const omission = z.enum(['inclusions', 'further-evidence', 'evidence', 'left-out', 'edges']);
/**
 * A part that was removed to fit the size limit. In order: the inclusion reasons, all but the first reason of each
 * edge, all reasons, the lists of omitted and missing objects, and the edges themselves.
 */
export type Omission = z.infer<typeof omission>;

export const graphRecord = z.object({
  formatVersion: z.literal(1),
  scenario: z.object({ namespace: z.string(), name: z.string() }),
  sourceRegion: z.string(),
  /** The first recovery point with this graph; later points may share it. Empty until a point exists. */
  point: z.string(),
  /** The sequence number of that point. */
  sequence: z.int().optional(),
  /** The capture time of that point, in RFC 3339 format. */
  capturedAt: z.string(),
  objects: z.array(pointObject.pick({ key: true, bytes: true, why: true })),
  ...pointManifest.pick({ units: true, edges: true, longestPath: true, leftOut: true, notChosen: true })
    .shape,
  /** Required references whose targets do not exist in the source. */
  dangling: z.array(edge),
  missingNamespaces: z.array(z.string()),
  volumesWithoutData: z.array(z.string()),
  omitted: z.array(omission),
});
export type GraphRecord = z.infer<typeof graphRecord>;

export type PublishedGraph =
  | { readonly kind: 'graph'; readonly record: GraphRecord }
  /** `message` gives the cause and the fix. */
  | { readonly kind: 'none'; readonly message: string };

/** Returns the complete graph record of a recovery point. */
export function recordOf(manifest: Omit<PointManifest, 'archive'>): GraphRecord {
  const { name, sequence, scenario, sourceRegion, capturedAt } = manifest;
  const { units, edges, longestPath, leftOut } = manifest;
  return {
    formatVersion: 1,
    scenario: { namespace: scenario.namespace, name: scenario.name },
    sourceRegion,
    point: name,
    ...(sequence === undefined ? {} : { sequence }),
    capturedAt,
    objects: manifest.objects.map(({ key, bytes, why }) => ({ key, bytes, ...(why && { why }) })),
    units,
    edges,
    longestPath,
    leftOut,
    ...(manifest.notChosen === undefined ? {} : { notChosen: manifest.notChosen }),
    dangling: manifest.dangling ?? [],
    missingNamespaces: manifest.missingNamespaces ?? [],
    volumesWithoutData: manifest.volumesWithoutData,
    omitted: [],
  };
}

/**
 * Objects omitted for these reasons come and go while an application runs. They do not cause a graph to be
 * republished.
 */
const SHORT_LIVED_REASONS: ReadonlySet<string> = new Set([
  'GeneratedByController',
  'Transient',
  'Completed',
  'BeingDeleted',
  'NotChosen',
]);

/**
 * Returns the text that is hashed to detect a changed graph. It ignores the recovery point, object sizes and
 * short-lived objects such as Pods.
 */
export function graphFingerprint(record: GraphRecord): string {
  const { point: _point, sequence: _sequence, capturedAt: _capturedAt, ...graph } = record;
  const { notChosen: _notChosen, objects, leftOut, ...rest } = graph;
  return JSON.stringify({
    ...rest,
    objects: objects.map(({ bytes: _bytes, ...object }) => object),
    leftOut: leftOut.filter(({ reason }) => !SHORT_LIVED_REASONS.has(reason)),
  });
}

/** Yields the record and then progressively smaller versions, each listing what it omits. */
export function* shrinkingRecords(whole: GraphRecord): Generator<GraphRecord> {
  yield whole;
  const hadWhy = whole.objects.some(({ why }) => why !== undefined);
  const objects = whole.objects.map(({ key, bytes }) => ({ key, bytes }));
  const without = (parts: Partial<GraphRecord>, ...omitted: Omission[]): GraphRecord => ({
    ...whole,
    objects,
    ...parts,
    omitted: hadWhy ? ['inclusions', ...omitted] : omitted,
  });
  const edgesWith = (reasons: number) =>
    whole.edges.map((one) => ({ ...one, because: one.because.slice(0, reasons) }));
  if (hadWhy) yield without({});
  yield without({ edges: edgesWith(1) }, 'further-evidence');
  yield without({ edges: edgesWith(0) }, 'evidence');
  yield without({ edges: edgesWith(0), leftOut: [], dangling: [] }, 'evidence', 'left-out');
  yield without({ edges: [], leftOut: [], dangling: [] }, 'evidence', 'left-out', 'edges');
}

const OMISSIONS: Readonly<Record<Omission, string>> = {
  inclusions: 'why each object is included',
  'further-evidence': 'all but the first reason of each dependency',
  evidence: 'the reasons of dependencies',
  'left-out': 'the lists of excluded and missing objects',
  edges: 'the dependencies',
};

/** Describes what was omitted from the record, or returns undefined if it is complete. */
export function omissionText({ omitted }: GraphRecord): string | undefined {
  if (omitted.length === 0) return undefined;
  const parts = omitted.map((part) => OMISSIONS[part]).join(', ');
  return `The graph is too large to publish in full: ${parts} cannot be shown. The recovery point contains the full graph.`;
}

/** In bytes. No real graph is this large, so a text that unpacks to more did not come from Antipode. */
const UNPACKED_LIMIT = 256 * 1024 * 1024;

export type Unpacked =
  | { readonly kind: 'record'; readonly record: GraphRecord }
  | { readonly kind: 'unreadable'; readonly message: string };

/** Decodes a packed graph record. It also runs in browsers, so it must not use Node APIs. */
export async function unpack(text: string, limit = UNPACKED_LIMIT): Promise<Unpacked> {
  try {
    const value: unknown = JSON.parse(await gunzipBase64(text, limit));
    const parsed = graphRecord.safeParse(value);
    if (parsed.success) return { kind: 'record', record: parsed.data };
    const [issue] = parsed.error.issues;
    return { kind: 'unreadable', message: `${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'invalid'}` };
  } catch (error) {
    const message = error instanceof Error ? error.message : 'not a packed graph record';
    return { kind: 'unreadable', message };
  }
}

// Groups units into waves for display. The units of a wave depend only on units of earlier waves. A restore does
// not wait for a whole wave: each unit starts as soon as its dependencies are ready, so its wave is the earliest
// in which it can start.

export interface WaveInput {
  readonly units: readonly { readonly id: string }[];
  readonly edges: readonly Edge[];
}

/** Returns the wave of each unit, counted from 1. In the map, every unit comes after its dependencies. */
export function wavesOf({ units, edges }: WaveInput): ReadonlyMap<string, number> {
  const needs = needsOf(edges);
  const ids = units.map(({ id }) => id);
  const waves = new Map<string, number>();
  for (const id of stronglyConnectedComponents(ids, needs).flat()) {
    const before = (needs.get(id) ?? []).map((need) => waves.get(need) ?? 0);
    waves.set(id, 1 + before.reduce((most, wave) => Math.max(most, wave), 0));
  }
  return waves;
}

/** Unit ids by wave, earliest first, each wave in the order of `units`. */
export function byWave(graph: WaveInput): readonly (readonly string[])[] {
  const waves = wavesOf(graph);
  const lists: string[][] = [];
  for (const { id } of graph.units) (lists[(waves.get(id) ?? 1) - 1] ??= []).push(id);
  return lists;
}
