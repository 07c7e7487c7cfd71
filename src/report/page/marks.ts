/** A result as a word with a sign and a colour, so that it is understood without colours too. */
import type { ReportObjective } from '../report.ts';
import { html, type Markup } from './markup.ts';

const GOOD = new Set(['Succeeded', 'Passed', 'Met', 'HasData']);
const BAD = new Set(['Failed', 'Missed', 'Empty', 'Wrong']);

const WORDS: Readonly<Record<string, string>> = {
  Unknown: 'not known',
  Skipped: 'not done',
  HasData: 'has its data',
};

export function mark(result: string): Markup {
  const word = WORDS[result] ?? result.toLowerCase();
  if (GOOD.has(result)) return html`<span class="good">✓ ${word}</span>`;
  return BAD.has(result)
    ? html`<span class="bad">✗ ${word}</span>`
    : html`<span class="open">○ ${word}</span>`;
}

/** What came of an objective, beside what it was. */
export const against = ({ target, result, why }: ReportObjective): Markup =>
  html`${mark(result)}: <span class="soft">at most ${target} was the objective${why === undefined ? '' : `; ${why}`}</span>`;
