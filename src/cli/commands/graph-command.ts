/** `antipode graph`: shows the published graph of a scenario. */

import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { counted } from '../../domain/base/first-few.ts';
import { newestFirst } from '../../domain/data/points/point-order.ts';
import { renderDot, renderJson, renderMermaid } from '../../domain/graph/render/diagram.ts';
import { type GraphRecord, omissionText } from '../../domain/graph/render/record.ts';
import { renderTree } from '../../domain/graph/render/tree.ts';
import { describeFinding } from '../../domain/records/scenario/feasibility-finding.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { noScenario } from '../connection/find-namespace.ts';
import {
  directionNotes,
  readPublishedGraph,
  readScenario,
  type ScenarioKey,
} from '../connection/read-scenario.ts';
import {
  type AddCommand,
  type CommonOptions,
  outputOption,
  withCommonOptions,
  withObjective,
} from '../connection/with-objective.ts';
import { type CliContext, styleOf } from '../context.ts';
import { atOption, type PointOptions, resolvePoint } from '../input/point-options.ts';
import { done, type Outcome, type Problem, problem } from '../output/outcome.ts';

const RENDERERS = { tree: renderTree, dot: renderDot, mermaid: renderMermaid, json: renderJson };

/** Mermaid's default of `maxEdges`. */
const MERMAID_EDGES = 500;
const TOO_MANY_EDGES = `Mermaid renders at most ${MERMAID_EDGES} edges unless you raise maxEdges; -o dot has no limit`;

interface GraphOptions extends CommonOptions, PointOptions {
  readonly output: keyof typeof RENDERERS;
}

export const addGraphCommand: AddCommand = (program, cli, ended) => {
  withCommonOptions(program.command('graph').addOption(atOption(cli)))
    .description("Print a scenario's protected objects, their dependencies and the restore order")
    .argument('<scenario>', 'name of the DRScenario')
    .addOption(outputOption(Object.keys(RENDERERS)))
    .option('--point <name>', 'recovery point to show (default: the newest)')
    .action(async (name: string, options: GraphOptions) => {
      const show = (objective: Cluster, namespace: string) =>
        showGraph(objective, { namespace, name }, options, cli);
      ended(await withObjective(options, cli, show));
    });
};

/** @throws KubeError */
async function showGraph(
  objective: Cluster,
  scenario: ScenarioKey,
  options: GraphOptions,
  cli: CliContext,
): Promise<Outcome> {
  const { output: format } = options;
  const point = await resolvePoint(options, scenario, objective, cli);
  if (typeof point === 'object') return point;
  const found = await readScenario(objective, scenario, cli.signal);
  if (found === undefined) return noScenario(scenario);
  const graph = await readPublishedGraph(objective, scenario, found, cli.signal);
  if (graph.kind === 'none') return problem(graph.message);
  const { record } = graph;
  const chosen = point === undefined ? [] : pointNotes(record, point, found.status);
  if ('kind' in chosen) return chosen;
  const omission = omissionText(record);
  const notes = [
    ...chosen,
    ...directionNotes(found.status.acceptedSpec, found.status),
    ...ageNotes(record, found.status),
    ...(found.status.graph?.warnings ?? []),
    ...(found.status.feasibility?.notes ?? []).map(describeFinding),
    ...(format === 'mermaid' && record.edges.length > MERMAID_EDGES ? [TOO_MANY_EDGES] : []),
    // The tree format already includes this note.
    ...(omission === undefined || format === 'tree' ? [] : [omission]),
  ];
  return done(RENDERERS[format](record, styleOf(cli)), notes);
}

/** The published graph applies to the point that it names and to all later points. */
function pointNotes(
  record: GraphRecord,
  name: string,
  status: DRScenarioStatus,
): readonly string[] | Problem {
  if (name === record.point) return [];
  const points = status.recoveryPoints ?? [];
  const found = points.find((point) => point.name === name);
  if (found === undefined) {
    const known = points.map((point) => point.name).join(', ');
    return problem(`there is no recovery point ${name}; there are: ${known === '' ? 'none' : known}`);
  }
  const [newer] = newestFirst([found, { ...record, name: record.point }]);
  if (newer === found) return [`the graph of ${name} is unchanged since ${record.point}`];
  return problem(
    `the graph has changed since recovery point ${name}, and only the newest is published (${record.point}). ` +
      `The operator's store has the older one in antipode/points/${name}.json`,
  );
}

/** The status is written after every capture, so different counts mean that the published graph is stale. */
function ageNotes(record: GraphRecord, { graph }: DRScenarioStatus): readonly string[] {
  if (graph === undefined) return [];
  const isSame =
    graph.objects === record.objects.length &&
    graph.units === record.units.length &&
    (graph.edges === record.edges.length || record.omitted.includes('edges'));
  return isSame
    ? []
    : [
        `the newest recovery point has ${counted(graph.objects, 'object')}, ${counted(graph.units, 'unit')} and ` +
          `${counted(graph.edges, 'dependency')}: the published graph is stale. It is normally updated within seconds; ` +
          "otherwise check the operator's log",
      ];
}
