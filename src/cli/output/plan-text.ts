/** Renders a plan as text or JSON. Pure. */

import { counted } from '../../domain/base/first-few.ts';
import { formatBytes } from '../../domain/base/progress.ts';
import { formatDuration, type Millis, millis, parseDuration } from '../../domain/base/time.ts';
import { rpoFindings } from '../../domain/executions/feasibility/feasibility.ts';
import type { MonthlyCost } from '../../domain/executions/feasibility/monthly-cost.ts';
import { describeVolumeRpo, type VolumeRpo } from '../../domain/executions/feasibility/volume-rpo.ts';
import type { SpecChange } from '../../domain/executions/protection/spec-diff.ts';
import { isEmptyDiff, type PlanDiff, type Prediction } from '../../domain/graph/diff/plan-diff.ts';
import type { Evidence } from '../../domain/graph/render/record.ts';
import { keyShortener, leftOutText, type Style, truncateMiddle } from '../../domain/graph/render/text.ts';
import { ruleText, wrapText } from '../../domain/graph/render/tree.ts';
import { NAMESPACE_RULE } from '../../domain/graph/types.ts';
import type { Finding } from '../../domain/records/scenario/feasibility-finding.ts';
import { MAX_LINES, type TransformReport, transformLines, WIDTH } from '../commands/plan-transforms.ts';
import { costText } from './cost-text.ts';
import { json, paragraphs, table } from './table.ts';

export interface Plan {
  readonly scenario: { readonly namespace: string; readonly name: string };
  readonly isNew: boolean;
  readonly spec: readonly SpecChange[];
  /** Undefined when there are none, or the source could not be read. */
  readonly transforms: TransformReport | undefined;
  /** Undefined when the source could not be read. */
  readonly graph: PlanDiff | undefined;
  /** Why the planned scenario could not be recovered in one execution. */
  readonly findings: readonly Finding[];
  readonly missingNamespaces: readonly string[];
  /** Objectives of the new spec, as written. */
  readonly rpo: string;
  readonly rto: string;
  readonly volumes: readonly VolumeRpo[];
  readonly monthly: MonthlyCost;
  readonly lastCaptureMillis: number | undefined;
  readonly snapshotWaitMillis?: Millis;
}

export function planJson(plan: Plan, notes: readonly string[]): string {
  return json({ ...plan, estimatedCaptureMillis: estimatedCapture(plan), notes });
}

export function planText(plan: Plan, style: Style): string {
  const { namespace, name } = plan.scenario;
  const what = plan.isNew ? 'would be created' : 'exists';
  const sections = [
    [style.bold(`Plan for DRScenario ${namespace}/${name}, which ${what}. Nothing was changed.`)],
    specSection(plan.spec, style),
    ...(plan.graph === undefined ? [] : graphSections(plan.graph, style)),
    plan.transforms === undefined ? [] : transformSection(plan.transforms, style),
    plan.missingNamespaces.length === 0
      ? []
      : [style.warning(`The source has no namespace ${plan.missingNamespaces.join(', ')}.`)],
    plan.findings.map(({ object, message, remedy }) =>
      style.warning(`A failover could not start: ${object}: ${message} (${remedy}).`),
    ),
    objectivesSection(plan, style),
    [costText([plan.monthly]).trim()],
  ];
  return paragraphs(sections);
}

export function specSection(changes: readonly SpecChange[], style: Style): readonly string[] {
  if (changes.length === 0) return ['Spec: no change'];
  const rows = changes.flatMap((change): readonly (readonly string[])[] =>
    change.kind === 'value'
      ? [[change.field, `${change.before ?? '(none)'} -> ${change.after ?? '(none)'}`]]
      : [
          ...change.added.map((value) => [change.field, `+ ${value}`]),
          ...change.removed.map((value) => [change.field, `- ${value}`]),
        ],
  );
  return [style.bold(`Spec: ${counted(rows.length, 'change')}`), ...table(rows, '  ')];
}

function transformSection(report: TransformReport, style: Style): readonly string[] {
  const keys = [
    ...report.transforms.flatMap(({ changes, replaced }) => [...changes, ...replaced]),
    ...report.mentions,
  ];
  return transformLines(report, keyShortener(keys.map(({ object }) => object)), style);
}

function graphSections(diff: PlanDiff, style: Style): readonly (readonly string[])[] {
  const short = keyShortener(keysOf(diff));
  return [
    objectSection(diff, short, style),
    edgeSection(diff, short, style),
    orderSection(diff, short, style),
    pathSection(diff, short, style),
  ];
}

function keysOf(diff: PlanDiff): readonly string[] {
  const edges = [...diff.addedEdges, ...diff.droppedEdges];
  const evidence = [
    ...edges.flatMap(({ because }) => because),
    ...diff.added.flatMap(({ because }) => because),
    ...diff.dropped.flatMap(({ missedBy }) => missedBy),
  ];
  return [
    ...[...diff.added, ...diff.dropped].map(({ key }) => key),
    ...[...edges, ...evidence].flatMap(({ from, to }) => [from, to]),
    ...diff.reordered.map(({ unit }) => unit),
    ...diff.longestPath.before,
    ...diff.longestPath.after,
  ];
}

type Short = (key: string) => string;

function objectSection(diff: PlanDiff, short: Short, style: Style): readonly string[] {
  const { objects, bytes, added, dropped } = diff;
  const title =
    `Objects: ${changed(objects.before, objects.after, String)}` +
    `, ${changed(bytes.before, bytes.after, formatBytes)}`;
  if (isEmptyDiff(diff)) return [style.bold(title), '  the same objects in the same order'];
  const rows = [
    ...added.map((object) => [`+ ${short(object.key)}`, formatBytes(object.bytes), whyAdded(object, short)]),
    ...dropped.map(({ key, bytes: size, leftOut }) => [
      `- ${short(key)}`,
      formatBytes(size),
      leftOut === undefined ? 'no longer selected or needed' : leftOutText(leftOut),
    ]),
  ];
  const missed = dropped.flatMap(({ missedBy }) => missedBy);
  return [
    style.bold(title),
    ...marked(listed(rows), style),
    ...missed
      .slice(0, MAX_LINES)
      .flatMap((one) => [style.warning(`  ! ${short(one.to)} is still needed by`), evidenceLine(one, short)]),
  ];
}

/** A short reason. The dependency section lists the fields. */
function whyAdded({ key, unit, because }: PlanDiff['added'][number], short: Short): string {
  // Every object depends on its namespace, so prefer any other reason.
  const [first] = because.filter(({ rule }) => rule !== NAMESPACE_RULE);
  if (first !== undefined) {
    const others = because.length > 1 ? ` and ${counted(because.length - 1, 'other')}` : '';
    return `needed by ${short(first.from)} (${first.rule})${others}`;
  }
  if (because.length > 0) return `holds ${counted(because.length, 'object')} of the plan`;
  return unit === undefined || unit === key ? 'selected' : `part of ${short(unit)}`;
}

function edgeSection(diff: PlanDiff, short: Short, style: Style): readonly string[] {
  const { addedEdges, droppedEdges } = diff;
  const all = [
    ...addedEdges.map((edge) => ({ sign: '+', paint: style.good, edge })),
    ...droppedEdges.map((edge) => ({ sign: '-', paint: style.bad, edge })),
  ];
  if (all.length === 0) return [];
  const lines = all.slice(0, MAX_LINES).flatMap(({ sign, paint, edge: { from, to, because } }) => {
    const reasons = because.filter(({ rule }) => rule !== NAMESPACE_RULE);
    const isInside = because.length > 0 && reasons.length === 0;
    return [
      paint(`  ${sign} ${short(from)} needs ${short(to)}${isInside ? ' (its namespace)' : ''}`),
      ...reasons.slice(0, 1).map((reason) => style.dim(evidenceLine(reason, short))),
    ];
  });
  return [
    style.bold(`Dependencies: +${addedEdges.length}, -${droppedEdges.length}`),
    ...lines,
    ...(all.length > MAX_LINES ? [`  and ${all.length - MAX_LINES} more: see -o json`] : []),
  ];
}

function evidenceLine(evidence: Evidence, short: Short): string {
  const start = `      ${short(evidence.from)} `;
  const end = ` ${ruleText(evidence)}`;
  return `${start}${truncateMiddle(evidence.field, Math.max(24, WIDTH - start.length - end.length))}${end}`;
}

function orderSection({ reordered }: PlanDiff, short: Short, style: Style): readonly string[] {
  if (reordered.length === 0) return [];
  const rows = reordered.map(({ unit, before, after }) => [
    short(unit),
    `wave ${before} -> ${after}`,
    after > before ? 'starts later' : 'starts earlier',
  ]);
  return [style.bold(`Order: ${counted(rows.length, 'unit')} would move`), ...listed(rows)];
}

function pathSection({ longestPath: { before, after } }: PlanDiff, short: Short, style: Style) {
  const isEqual = before.length === after.length && before.every((unit, index) => unit === after[index]);
  if (isEqual) return [];
  const path = (units: readonly string[]) => units.map(short).join(' → ');
  return [
    style.bold(`Longest path: ${changed(before.length, after.length, (length) => counted(length, 'unit'))}`),
    ...(before.length === 0 ? [] : indented(`before: ${path(before)}`)),
    ...(after.length === 0 ? [] : indented(`after: ${path(after)}`)),
  ];
}

function objectivesSection(plan: Plan, style: Style): readonly string[] {
  return [
    style.bold('Objectives'),
    ...indented(rpoText(plan)),
    ...plan.volumes.map(describeVolumeRpo).flatMap(indented),
    ...indented(rtoText(plan)),
  ];
}

const indented = (text: string): readonly string[] =>
  wrapText(text, WIDTH - 2, '  ').map((line) => `  ${line}`);

function rpoText(plan: Plan): string {
  const estimate = estimatedCapture(plan);
  if (estimate === undefined)
    return `RPO ${plan.rpo}: the capture duration is unknown, because nothing has been captured yet`;
  const rpo = parseDuration(plan.rpo) ?? millis(0);
  const verdict =
    rpoFindings(rpo, [millis(estimate)], plan.snapshotWaitMillis).length > 0 ? 'too long' : 'short enough';
  return `RPO ${plan.rpo}: a capture would take about ${formatDuration(millis(estimate))}, based on the last one: ${verdict}`;
}

/** The last capture's time, in proportion to the objects; undefined when there was none or the objects are not known. */
function estimatedCapture({ lastCaptureMillis, graph }: Plan): number | undefined {
  if (lastCaptureMillis === undefined || graph === undefined || graph.objects.before === 0)
    return lastCaptureMillis;
  return Math.round((lastCaptureMillis * graph.objects.after) / graph.objects.before);
}

function rtoText({ rto, graph }: Plan): string {
  const after = graph?.forecast.after;
  if (graph === undefined || after === undefined) return `RTO ${rto}: the recovery time is unknown`;
  const text = ({ p50, p95 }: Prediction) => `${formatDuration(p50)} (p50), ${formatDuration(p95)} (p95)`;
  const before = graph.objects.before === 0 ? undefined : graph.forecast.before;
  const now = before === undefined ? '' : `currently ${text(before)}; after this change `;
  const verdict = after.p95 > (parseDuration(rto) ?? 0) ? ', which is too long' : '';
  return `RTO ${rto}: predicted ${now}${text(after)}${verdict}; based on ${BASES[after.basis]}`;
}

const BASES: Readonly<Record<Prediction['basis'], string>> = {
  prior: 'built-in estimates: nothing was measured yet',
  mixed: 'a few measurements and built-in estimates',
  measured: 'measured executions',
};

/** `5 -> 7`, or `5` when it stays. */
function changed(before: number, after: number, text: (value: number) => string): string {
  return before === after ? text(after) : `${text(before)} -> ${text(after)}`;
}

function listed(rows: readonly (readonly string[])[]): readonly string[] {
  const lines = table(rows.slice(0, MAX_LINES), '  ');
  const rest = rows.length - MAX_LINES;
  return rest > 0 ? [...lines, `  and ${rest} more: see -o json`] : lines;
}

/** Lines that add in one colour, lines that drop in another. */
const marked = (lines: readonly string[], style: Style): readonly string[] =>
  lines.map((line) => {
    if (line.startsWith('  + ')) return style.good(line);
    return line.startsWith('  - ') ? style.bad(line) : line;
  });
