/**
 * Renders a graph for a terminal, 100 columns wide. Each unit is printed once, in the earliest wave in which it
 * can start, followed by its objects and its dependencies. A dependency is shown with its name, its wave and the
 * field that causes it.
 */

import { counted } from '../../base/first-few.ts';
import { formatBytes } from '../../base/progress.ts';
import { NAMESPACE_RULE } from '../types.ts';
import { byWave, type Evidence, type GraphRecord, omissionText, wavesOf } from './record.ts';
import { keyShortener, leftOutText, plain, type Style, truncateMiddle } from './text.ts';

/** The line width in columns. Longer names are never broken. */
const WIDTH = 100;
/** The number of reasons shown per dependency. The JSON output has all of them. */
const MAX_LISTED_REASONS = 2;
const MAX_LISTED_DANGLING = 20;
/** A field path shortened to less than this is not informative. */
const MIN_FIELD_WIDTH = 24;

interface Context {
  readonly record: GraphRecord;
  readonly short: (key: string) => string;
  readonly waves: ReadonlyMap<string, number>;
  readonly needs: ReadonlyMap<string, readonly GraphRecord['edges'][number][]>;
  readonly style: Style;
}

/** The result ends with a newline. */
export function renderTree(record: GraphRecord, style: Style = plain): string {
  const context: Context = {
    record,
    short: keyShortener(keysOf(record)),
    waves: wavesOf(record),
    needs: Map.groupBy(record.edges, ({ from }) => from),
    style,
  };
  const waves = byWave(record).flatMap((ids, index) => ['', ...waveLines(ids, index + 1, context)]);
  return `${[...heading(context), ...waves, ...footer(context)].join('\n')}\n`;
}

/** Returns every key that may be printed. */
export function keysOf({ units, edges, leftOut, dangling }: GraphRecord): readonly string[] {
  return [
    ...units.flatMap(({ id, objects }) => [id, ...objects]),
    ...edges.flatMap(({ because }) => because.flatMap(({ from, to }) => [from, to])),
    ...leftOut.map(({ key }) => key),
    ...dangling.flatMap(({ from, to }) => [from, to]),
  ];
}

function heading({ record, waves, style }: Context): readonly string[] {
  const { scenario, units, edges, objects, point, capturedAt, sourceRegion } = record;
  const bytes = objects.reduce((sum, object) => sum + object.bytes, 0);
  const last = [...waves.values()].reduce((most, wave) => Math.max(most, wave), 0);
  return [
    style.bold(
      `${scenario.namespace}/${scenario.name}: ${counted(objects.length, 'object')} (${formatBytes(bytes)}) in ` +
        `${counted(units.length, 'unit')}, ${counted(edges.length, 'dependency')}, ${counted(last, 'wave')}`,
    ),
    `from region ${sourceRegion}, ${point === '' ? 'observed at' : `recovery point ${point}, captured at`} ${capturedAt}`,
    'A unit starts as soon as its dependencies are ready. Its wave is the earliest it can start in.',
  ];
}

function waveLines(ids: readonly string[], wave: number, context: Context): readonly string[] {
  const title = `Wave ${wave}: ${counted(ids.length, 'unit')}`;
  const objects = new Map(context.record.units.map((unit) => [unit.id, unit.objects]));
  return [
    context.style.bold(title),
    ...ids.flatMap((id, index) => {
      const isLast = index === ids.length - 1;
      const lines = unitLines(id, objects.get(id) ?? [], context);
      return lines.map((line, at) => `${prefix(at === 0, isLast)}${line}`);
    }),
  ];
}

function prefix(isFirstLine: boolean, isLastUnit: boolean): string {
  if (isFirstLine) return isLastUnit ? '└─ ' : '├─ ';
  return isLastUnit ? '   ' : '│  ';
}

function unitLines(id: string, objects: readonly string[], context: Context): readonly string[] {
  const { short, style, needs } = context;
  const others = objects.filter((key) => key !== id).map(short);
  return [
    style.bold(short(id)),
    ...(others.length === 0 ? [] : wrapText(`with ${others.join(', ')}`, WIDTH - 3, '     ')),
    ...(needs.get(id) ?? []).flatMap((edge) => needLines(edge, context)),
  ];
}

function needLines({ to, because }: GraphRecord['edges'][number], context: Context): readonly string[] {
  const { short, waves, style } = context;
  const where = style.dim(`(wave ${waves.get(to) ?? '?'})`);
  // Every object depends on its namespace, so that dependency is abbreviated.
  const reasons = because.filter(({ rule }) => rule !== NAMESPACE_RULE);
  if (because.length > 0 && reasons.length === 0) return [`needs ${short(to)} ${where}, its namespace`];
  const rest = reasons.length - MAX_LISTED_REASONS;
  return [
    `needs ${short(to)} ${where}${reasons.length === 0 ? '' : ' because'}`,
    ...reasons
      .slice(0, MAX_LISTED_REASONS)
      .flatMap((reason) => reasonLines(reason, short))
      .map(style.dim),
    ...(rest > 0 ? [style.dim(`    and ${counted(rest, 'more reason')}`)] : []),
  ];
}

/** `(env-from-secret)`, `"db:5432" (host-name, likely)`. */
export function ruleText({ rule, certainty, matched }: Evidence): string {
  const text = certainty === 'certain' ? `(${rule})` : `(${rule}, ${certainty})`;
  return matched === undefined ? text : `"${matched}" ${text}`;
}

/** Prints one line with the field shortened, or two lines if the name leaves no room for the field. */
function reasonLines(evidence: Evidence, short: (key: string) => string): readonly string[] {
  const { from, field } = evidence;
  const name = short(from);
  const why = ruleText(evidence);
  // Subtract 3 for the branch, 4 for the indent and 2 for the spaces between the parts.
  const room = WIDTH - 3 - 4 - 2 - name.length - why.length;
  if (room >= Math.min(field.length, MIN_FIELD_WIDTH))
    return [`    ${name} ${truncateMiddle(field, room)} ${why}`];
  return [`    ${name}`, `      ${truncateMiddle(field, WIDTH - 3 - 6 - 1 - why.length)} ${why}`];
}

function footer({ record, short, style }: Context): readonly string[] {
  const { longestPath, leftOut, dangling, missingNamespaces, volumesWithoutData } = record;
  const path = longestPath.map(short).join(' → ');
  const reasons = [...Map.groupBy(leftOut, ({ reason }) => reason)].map(([reason, { length }]) => ({
    reason,
    // The record may list only some of the unselected objects.
    number: reason === 'NotChosen' ? Math.max(length, record.notChosen ?? 0) : length,
  }));
  const excluded = reasons.reduce((sum, { number }) => sum + number, 0);
  const section = (items: readonly unknown[], ...lines: readonly string[]) =>
    items.length === 0 ? [] : lines;
  const wrapped = (text: string) => wrapText(text, WIDTH, '  ');
  const sections = [
    section(longestPath, ...wrapped(`Longest path (${longestPath.length}): ${path}`)),
    section(
      leftOut,
      `Excluded: ${counted(excluded, 'object')}`,
      ...reasons.map(({ reason, number }) => `  ${number} ${leftOutText(reason)} (${reason})`),
    ),
    section(
      dangling,
      style.warning(`Referenced but missing in the source: ${counted(dangling.length, 'object')}`),
      ...dangling
        .slice(0, MAX_LISTED_DANGLING)
        .flatMap((reference) => [`  ${short(reference.to)} needed by`, ...reasonLines(reference, short)]),
      ...(dangling.length > MAX_LISTED_DANGLING ? ['  and more: see -o json'] : []),
    ),
    section(
      missingNamespaces,
      style.warning(`Selected namespaces missing in the source: ${missingNamespaces.join(', ')}`),
    ),
    wrapped(
      volumesWithoutData.length === 0
        ? ''
        : `PVCs without replicated data: ${volumesWithoutData.map(short).join(', ')}`,
    ),
    wrapped(omissionText(record) ?? ''),
  ];
  return sections.filter((lines) => lines.length > 0).flatMap((lines) => ['', ...lines]);
}

/** Wraps a text at spaces to `width` columns and indents the continuation lines. An empty text yields no lines. */
export function wrapText(text: string, width: number, indent: string): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line === '') line = word;
    else if (line.trimEnd().length + 1 + word.length <= width) line += ` ${word}`;
    else {
      lines.push(line);
      line = indent + word;
    }
  }
  return line === '' ? lines : [...lines, line];
}
