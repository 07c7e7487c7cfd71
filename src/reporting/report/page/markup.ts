/** The parts of the report's page: an HTML template tag that escapes every value, the marks and the stylesheet. */

import type { ReportObjective } from '../report.ts';
import { visible } from '../text.ts';

const isMarkup: unique symbol = Symbol('markup');
/** Text that is HTML already. */
export interface Markup {
  readonly [isMarkup]: string;
}

type Value = string | number | Markup | readonly Markup[] | undefined;

/** Tag of a template: its own text is markup, its values are escaped. Attributes must be in double quotes. */
export function html(parts: TemplateStringsArray, ...values: readonly Value[]): Markup {
  const text = parts.map((part, index) => part + textOf(values[index])).join('');
  return { [isMarkup]: text };
}

export const toText = (markup: Markup): string => markup[isMarkup];

/** Marks the program's own text, such as the stylesheet, as safe HTML. */
export const trusted = (text: string): Markup => ({ [isMarkup]: text });

function textOf(value: Value): string {
  if (value === undefined) return '';
  if (typeof value === 'string' || typeof value === 'number') return escaped(String(value));
  return 'length' in value ? value.map(toText).join('') : toText(value);
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

const escaped = (text: string): string =>
  visible(text).replaceAll(/[&<>"']/g, (character) => ENTITIES[character] ?? '');

// Renders a result as a word, a symbol and a colour, so that it does not depend on colour alone.

const GOOD = new Set(['Succeeded', 'Passed', 'Met', 'HasData']);
const BAD = new Set(['Failed', 'Missed', 'Empty', 'Wrong']);

const WORDS: Readonly<Record<string, string>> = {
  Unknown: 'unknown',
  Skipped: 'skipped',
  HasData: 'has its data',
};

export function mark(result: string): Markup {
  const word = WORDS[result] ?? result.toLowerCase();
  if (GOOD.has(result)) return html`<span class="good">✓ ${word}</span>`;
  return BAD.has(result)
    ? html`<span class="bad">✗ ${word}</span>`
    : html`<span class="open">○ ${word}</span>`;
}

/** The result next to its objective. */
export const against = ({ target, result, why }: ReportObjective): Markup =>
  html`${mark(result)}: <span class="soft">the objective was ${target}${why === undefined ? '' : `; ${why}`}</span>`;

/** The report's stylesheet, for light and dark mode, print and small screens. */
export const STYLE = `
:root { color-scheme: light dark; --ink: #1b1f24; --soft: #57606a; --line: #d0d7de; --back: #fff; --box: #f6f8fa;
  --good: #1a7f37; --bad: #b42318; --open: #8a5a00; --bar: #3b6fb6; --wait: #a9c1e2; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6edf3; --soft: #9aa5b1; --line: #3b434c; --back: #0d1117;
  --box: #161b22; --good: #4cc26a; --bad: #ff8a7a; --open: #e0b050; --bar: #79a8e8; --wait: #38557c; } }
* { box-sizing: border-box; }
body { max-width: 64rem; margin: 0 auto; padding: 1.5rem; background: var(--back); color: var(--ink);
  font: 1rem/1.5 system-ui, sans-serif; overflow-wrap: anywhere; }
h1 { font-size: 1.6rem; line-height: 1.25; margin: 0 0 .5rem; }
h2 { font-size: 1.15rem; margin: 2rem 0 .5rem; border-bottom: 1px solid var(--line); }
dl { display: grid; grid-template-columns: minmax(6rem, max-content) 1fr; gap: .25rem 1rem; margin: 1rem 0; }
dt, .soft { color: var(--soft); } dd { margin: 0; white-space: pre-line; }
.cards { display: flex; flex-wrap: wrap; gap: 1rem; padding: 0; list-style: none; }
.cards li { flex: 1 1 14rem; padding: .75rem 1rem; border: 1px solid var(--line); border-radius: .5rem; background: var(--box); }
.cards strong { display: block; font-size: 1.4rem; }
table { width: 100%; border-collapse: collapse; font-size: .9rem; }
th, td { padding: .3rem .5rem .3rem 0; text-align: left; vertical-align: top; border-bottom: 1px solid var(--line); }
td { unicode-bidi: isolate; } th { white-space: nowrap; } a { color: inherit; } .time { white-space: nowrap; font-variant-numeric: tabular-nums; }
.scroll { overflow-x: auto; } .scroll table { min-width: 40rem; }
.good { color: var(--good); } .bad { color: var(--bad); } .open { color: var(--open); }
.line { width: 9rem; } svg { display: block; width: 9rem; height: 1rem; margin-top: .25rem; }
.act { fill: var(--bar); } .wait { fill: var(--wait); }
code { font: .85em ui-monospace, monospace; }
@media print { :root { font-size: 10pt; color-scheme: light; --ink: #000; --soft: #444; --line: #bbb; --back: #fff; --box: #fff;
  --good: #14602a; --bad: #8f1c13; --open: #6b4600; --bar: #3b6fb6; --wait: #a9c1e2; }
  body { max-width: none; padding: 0; } h2 { break-after: avoid; } tr, .cards li { break-inside: avoid; }
  .scroll { overflow: visible; } .scroll table { min-width: 0; } svg { print-color-adjust: exact; } }
`;
