/**
 * Builds the graphs of the accepted spec and of the planned spec from the current
 * source. The accepted graph falls back to the last published one. Without a
 * planned graph, the plan shows only the spec changes.
 */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { type ComparedGraph, EMPTY_GRAPH } from '../../domain/graph/diff/plan-diff.ts';
import { readPublishedGraph, type Scenario, type ScenarioKey } from '../connection/read-scenario.ts';
import type { TransformReport } from './plan-transforms.ts';
import { type SourceDeps, type SourceGraph, sourceGraph } from './source-graph.ts';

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

/** @throws KubeError */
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
  const published = await fromPublished(key, present, now, deps, signal);
  return { ...compared, before: published.before, notes: [...next.warnings, ...published.notes] };
}

/** Falls back to the last published graph, which may differ from the current source. */
async function fromPublished(
  key: ScenarioKey,
  present: Scenario,
  why: Exclude<SourceGraph, { kind: 'graph' }>,
  { objective }: SourceDeps,
  signal: AbortSignal,
): Promise<{ readonly before: ComparedGraph; readonly notes: readonly string[] }> {
  const published = await readPublishedGraph(objective, key, present, signal);
  if (published.kind === 'none')
    return { before: EMPTY_GRAPH, notes: [`everything counts as new, because ${published.message}`] };
  return {
    before: published.record,
    notes: [
      `compared with recovery point ${published.record.point} instead of the current source (${why.message}): ` +
        'some differences may be changes in the source since then',
    ],
  };
}
