/** Renders causes with their consequences below them, in a limited number of lines. Pure. */

import { truncate } from '../../api/truncate.ts';
import { counted, firstFew } from '../../domain/base/first-few.ts';
import { describeLossFully, exceeds, totalOf } from '../../domain/executions/protection/loss.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import { wrapText } from '../../domain/graph/render/tree.ts';
import type { Urgency } from '../../domain/views/overview/assessment.ts';
import type { Advice, Cause, Consequence } from '../../domain/views/overview/causes.ts';
import type { AssessedScenario } from '../../domain/views/overview/overview.ts';
import { span } from './durations.ts';
import { line } from './table.ts';

export const WIDTH = 100;

interface Layout {
  readonly style: Style;
  readonly program: string;
  readonly isNamespaceShown: boolean;
  /** Undefined for no limit. */
  readonly maxLines: number | undefined;
}

/** Lines that are shown together or not at all. Those with the lowest rank are kept. */
interface Block {
  readonly rank: number;
  readonly lines: readonly string[];
}

export function causesText(causes: readonly Cause[], layout: Layout): readonly string[] {
  const blocks = causes.flatMap(({ title, consequences }, index): readonly Block[] => {
    const count = counted(consequences.flatMap(({ scenarios }) => scenarios).length, 'scenario');
    const heading =
      title === undefined
        ? `${index === 0 ? 'States' : 'Other states'} of ${count}`
        : `${title}, which affects ${count}`;
    return [{ rank: 0, lines: ['', heading] }, ...consequences.flatMap((one) => blocksOf(one, layout))];
  });
  const { maxLines = Infinity } = layout;
  const all = blocks.flatMap(({ lines }) => lines);
  if (all.length <= maxLines) return all;
  let left = maxLines - 1;
  const kept = new Set(
    blocks
      .toSorted((a, b) => a.rank - b.rank)
      .filter(({ lines }) => {
        left -= lines.length;
        return left >= 0;
      }),
  );
  return [
    ...blocks.filter((block) => kept.has(block)).flatMap(({ lines }) => lines),
    `Not shown: ${counted(blocks.length - kept.size, 'more explanation')}.`,
  ];
}

/** Every state is named before any is explained, and the urgent ones are explained first. */
function blocksOf({ urgency, state, scenarios, advice }: Consequence, layout: Layout): readonly Block[] {
  const heading = withNames(`  ${state} (${scenarios.length}): `, scenarios, layout);
  const delay = urgency === 'Act' || urgency === 'Broken' ? 0 : 1;
  return [
    { rank: 1, lines: [paint(urgency, layout.style)(heading)] },
    ...advice
      .filter(({ why, next }) => (why ?? next) !== undefined)
      .map((one, index) => ({
        rank: 2 + index + delay * 1.5,
        lines: [
          ...(advice.length > 1 ? [withNames('  - for:   ', one.scenarios, layout)] : []),
          ...adviceLines(
            one.next !== undefined && one.next === advice[index - 1]?.next
              ? { ...one, next: 'as above' }
              : one,
            layout,
          ),
        ],
      })),
  ];
}

const nameOf = ({ line: { namespace, name } }: AssessedScenario, { isNamespaceShown }: Layout): string =>
  isNamespaceShown ? `${namespace}/${name}` : name;

/** Appends as many names as fit on the line. */
function withNames(start: string, scenarios: readonly AssessedScenario[], layout: Layout): string {
  const names = scenarios.map((one) => nameOf(one, layout));
  const listing = (count: number): string => `${start}${firstFew(names, count)}`;
  return (
    [12, 8, 6, 5, 4, 3, 2].map(listing).find(({ length }) => length <= WIDTH) ?? truncate(listing(1), WIDTH)
  );
}

function adviceLines(
  { scenarios, why, next, isExample, command }: Advice,
  layout: Layout,
): readonly string[] {
  const isSummary = layout.maxLines !== undefined;
  const example = isExample ? `(e.g. ${nameOf(scenarios[0], layout)}) ` : '';
  return [
    ...field('why', why && `${example}${truncate(why, isSummary ? 5 * WIDTH : undefined)}`),
    ...(isSummary && scenarios[0].line.remedy === 'Failover' ? field('loss', worstLoss(scenarios)) : []),
    ...field('next', next),
    ...(command === undefined ? [] : [`    run:   ${layout.program} ${command}`]),
  ];
}

function worstLoss(scenarios: readonly AssessedScenario[]): string {
  const total = describeLossFully(totalOf(scenarios.map((one) => one.line.loss)), span);
  const late = scenarios.filter(({ line: { loss, rpoMillis } }) => exceeds(loss, rpoMillis)).length;
  return late === 0 ? total : `${total}; not within the RPO for ${counted(late, 'scenario')}`;
}

const INDENT = 11;

/** A command can be pasted: it starts a line, and is continued with backslashes unless it has quotes. */
const field = (label: string, text = ''): readonly string[] =>
  line(text)
    .split(/(?<=:) (kubectl .*?)(?:[.,;] |$)/)
    .flatMap((part, index) =>
      index % 2 === 0
        ? wrapText(part, WIDTH - INDENT, '')
        : wrapText(part, /['"]/.test(part) ? Infinity : WIDTH - INDENT - 2, '  ')
            .join(' \\\n')
            .split('\n'),
    )
    .map((part, index) => `${(index === 0 ? `    ${label}:` : '').padEnd(INDENT)}${part}`);

/** Only scenarios that need attention are coloured. */
export const paint = (urgency: Urgency, style: Style): ((text: string) => string) => {
  if (urgency === 'Act' || urgency === 'Broken') return style.bad;
  return urgency === 'Look' || urgency === 'Moved' ? style.warning : (text) => text;
};
