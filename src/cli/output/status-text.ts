/** Renders `antipode status` as text: regions, then scenarios, most urgent first. Pure. */
import { truncate } from '../../api/truncate.ts';
import type { ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted, firstLines } from '../../domain/base/first-few.ts';
import { formatBytes } from '../../domain/base/progress.ts';
import { type Instant, millis } from '../../domain/base/time.ts';
import { describeLag } from '../../domain/data/replicators/lag.ts';
import { describeRetained } from '../../domain/executions/deletion/may-delete.ts';
import { describeLoss } from '../../domain/executions/protection/loss.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import { describeReason } from '../../domain/views/overview/assessment.ts';
import { type Cause, commandOf } from '../../domain/views/overview/causes.ts';
import type { Overview, RegionLine, ScenarioLine } from '../../domain/views/overview/overview.ts';
import { moment } from '../../reporting/report/text.ts';
import type { ScenarioDetail } from '../commands/scenario-detail.ts';
import { causesText, paint, WIDTH } from './causes-text.ts';
import { since, span } from './durations.ts';
import { line, paragraphs, table } from './table.ts';
import { volumesText } from './volumes-text.ts';

const TITLES = ['REPLICATOR', 'METHOD', 'PRIMARY', 'STATE', 'LAG', 'HISTORY'];

/**
 * The table of replicators in `antipode status SCENARIO`. The `ReplicatorsReady` condition gives the causes.
 */
function replicatorsText(
  replicators: readonly ReplicatorStatus[],
  { style, now }: { readonly style: Style; readonly now: Instant },
): readonly string[] {
  if (replicators.length === 0) return [];
  const rows = replicators.map((status) => [
    status.name,
    status.method,
    status.primary,
    status.state,
    describeLag(status, now),
    line(status.history ?? '-'),
  ]);
  const [head = '', ...lines] = table([TITLES, ...rows]);
  return [style.dim(head), ...lines];
}

export interface RenderOptions {
  readonly style: Style;
  readonly now: Instant;
  /** The name that the program was called by. */
  readonly program: string;
}

/** A longer table would push the causes off the screen. */
const MAX_ROWS = 12;
/** With a notice that the information is stale, a summary has at most 40 lines. */
const MAX_SUMMARY_LINES = 33;
const MAX_REGION_ROWS = 6;

const hasNamespaces = (scenarios: readonly ScenarioLine[]): boolean =>
  new Set(scenarios.map(({ namespace }) => namespace)).size > 1;

/** Every scenario with its own advice. */
export const listText = ({ regions, scenarios }: Overview, options: RenderOptions): string =>
  paragraphs([regionLines(regions, options), scenarioLines(scenarios, options, advice)]);

/** Gives each cause once. */
export function overviewText(overview: Overview, causes: readonly Cause[], options: RenderOptions): string {
  const consequences = causes.flatMap((cause) => cause.consequences);
  const scenarios = consequences.flatMap((state) => state.scenarios.map((one) => one.line));
  const layout = { ...options, isNamespaceShown: hasNamespaces(scenarios), maxLines: undefined };
  if (scenarios.length > MAX_ROWS) {
    const worstFirst = overview.regions.toSorted((a, b) => healthOf(a) - healthOf(b));
    const regions = firstLines(regionLines(worstFirst, options, WIDTH), MAX_REGION_ROWS + 1);
    return paragraphs([
      regions,
      causesText(causes, { ...layout, maxLines: MAX_SUMMARY_LINES - regions.length - 2 }).slice(1),
      [
        options.style.dim(
          `Add --list for every scenario, or see one with: ${options.program} status SCENARIO`,
        ),
      ],
    ]);
  }
  const isRepetitive = consequences.some(
    (state) => state.scenarios.filter((one) => one.line.why !== undefined).length > 1,
  );
  if (!isRepetitive) return listText({ ...overview, scenarios }, options);
  return paragraphs([
    regionLines(overview.regions, options),
    scenarioLines(scenarios, options, () => []),
    causesText(causes, layout).slice(1),
  ]);
}

const healthOf = ({ verdict }: RegionLine): number =>
  Number(verdict !== 'Failed') + Number(verdict === 'Healthy');

function regionLines(
  regions: readonly RegionLine[],
  { style, now }: RenderOptions,
  width?: number,
): readonly string[] {
  const rows = regions.map(({ name, verdict, since: start, zones, message, notSelfFencing }) => [
    name,
    verdict,
    since(start, now),
    zones ?? '-',
    line((verdict === 'Healthy' ? notSelfFencing : message) ?? ''),
  ]);
  const [head = '', ...lines] = table([['REGION', 'VERDICT', 'SINCE', 'ZONES', ''], ...rows]);
  if (regions.length === 0) return [];
  return [
    style.dim(head),
    ...lines.map((text, index) => paintVerdict(regions[index], style)(truncate(text, width))),
  ];
}

const paintVerdict = (region: RegionLine | undefined, style: Style): ((text: string) => string) => {
  if (region?.verdict === 'Failed') return style.bad;
  return region?.verdict === 'Healthy' ? (text) => text : style.warning;
};

function scenarioLines(
  scenarios: readonly ScenarioLine[],
  options: RenderOptions,
  below: typeof advice,
): readonly string[] {
  if (scenarios.length === 0) return ['No scenarios in this namespace. Use -A to list all namespaces.'];
  const isNamespaceShown = hasNamespaces(scenarios);
  const place = (namespace: string) => (isNamespaceShown ? [namespace] : []);
  const rows = scenarios.map((one) => [
    ...place(one.namespace),
    one.name,
    one.region,
    one.state,
    ...figures(one, options),
  ]);
  const titles = ['SCENARIO', 'REGION', 'STATE', 'LOSS / RPO', 'P95 TIME / RTO', 'PROVEN'];
  const [head = '', ...lines] = table([[...place('NAMESPACE'), ...titles], ...rows]);
  const withAdvice = lines.flatMap((text, index) => {
    const one = scenarios[index];
    return one === undefined ? [] : [paint(one.urgency, options.style)(text), ...below(one, options)];
  });
  return [options.style.dim(head), ...withAdvice];
}

const figures = (one: ScenarioLine, { now }: RenderOptions): readonly string[] => [
  `${describeLoss(one.loss, span)} / ${span(one.rpoMillis)}`,
  `${one.recoveryMillis === undefined ? '-' : span(one.recoveryMillis)} / ${span(one.rtoMillis)}`,
  one.provenAt === undefined ? 'never' : since(one.provenAt, now),
];

const nextText = (
  one: Parameters<typeof commandOf>[0] & { readonly next?: string },
  { program }: RenderOptions,
): string => `${line(one.next ?? '')}${one.remedy === undefined ? '' : ` (${program} ${commandOf(one)})`}`;

const advice = (one: ScenarioLine, options: RenderOptions): readonly string[] => [
  ...(one.why === undefined ? [] : [`  why:   ${line(one.why)}`]),
  ...(one.next === undefined ? [] : [`  next:  ${nextText(one, options)}`]),
];

/** One scenario with all its problems. */
export function detailText(detail: ScenarioDetail, options: RenderOptions): string {
  const { scenario, running, lastTest } = detail;
  // The first lines show the problem that gives the scenario its state.
  const shown = detail.problems.find(({ reason }) => reason === scenario.reason);
  const others = detail.problems.filter((problem) => problem !== shown);
  const blocks = [
    scenarioLines([scenario], options, advice),
    fencingLines(detail),
    divergenceLines(detail),
    (detail.retainedVolumes ?? []).map((volume) => line(describeRetained(volume))),
    volumesText(detail.volumes ?? [], options),
    replicatorsText(detail.replicators ?? [], options),
    historyLines(detail, options),
    detail.problems.length === 0 ? ['All conditions are healthy.'] : [],
    others.length === 0
      ? []
      : [
          shown === undefined ? 'Problems' : 'Other problems',
          ...table(
            others.flatMap(({ severity, reason, why = '', next, remedy }) => [
              [severity, reason, line(why)],
              ...(next === undefined
                ? []
                : [['', '', `next: ${nextText({ ...scenario, next, remedy }, options)}`]]),
            ]),
            '  ',
          ),
        ],
    running === undefined
      ? []
      : [
          `Running: ${running.kind} ${running.name}, ${running.progress ?? 'not started'}, ${line(running.message ?? '')}`,
        ],
    lastTest === undefined
      ? []
      : [
          `Last DR test: ${lastTest.name} ${lastTest.phase.toLowerCase()} ${since(lastTest.finishedAt, options.now)} ago: ${line(lastTest.message ?? '')}`,
        ],
  ];
  return paragraphs(blocks);
}

const historyLines = ({ history }: ScenarioDetail, { now }: RenderOptions): readonly string[] =>
  history === undefined
    ? []
    : [
        `History: ${counted(history.points, 'recovery point')} over ${since(history.since, now)}, about ${formatBytes(history.bytes)} in the store when last measured`,
      ];

function fencingLines({
  scenario,
  direction: { from, to, reversed },
  fenced,
}: ScenarioDetail): readonly string[] {
  if (fenced === undefined) return [];
  return [
    ...(scenario.region === from
      ? [`Replication: from ${from} to ${to}${reversed ? ' (reversed)' : ''}`]
      : []),
    // Otherwise one of the problems has the message.
    fenced.status === 'True'
      ? `Fenced: ${line(fenced.message)}`
      : `${fenced.reason === 'ControllersRunTwice' ? 'Partly' : 'Not'} fenced: ${line(describeReason(fenced.reason))}`,
  ];
}

function divergenceLines({ divergence }: ScenarioDetail): readonly string[] {
  if (divergence === undefined) return [];
  const { region, since: start, overlapMillis, objects, changes, claims, file } = divergence;
  const lines = [
    `both regions may have served for at most ${span(millis(overlapMillis))}`,
    ...changes,
    ...claims.map((claim) => `may have newer data: ${claim}`),
    `the full list is in the store until you delete it: ${file}`,
  ];
  return [
    `Unreplicated changes in ${region} since ${moment(start)}: ${counted(objects, 'object')}`,
    ...lines.map((text) => `  ${line(text)}`),
  ];
}
