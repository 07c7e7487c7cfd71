/** Renders the findings of `antipode doctor`: each cause once, with its consequences below it. Pure. */
import { alike } from '../../domain/base/alike.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import { line } from '../output/terminal-escape.ts';
import type { Finding } from './finding.ts';

const STATE_LABELS: Readonly<Record<Finding['state'], string>> = {
  Good: 'ok     ',
  Look: 'warn   ',
  Wrong: 'ERROR  ',
  Unknown: '?      ',
};

const likeness = ({ state, about, message, reason, cause }: Finding): readonly unknown[] =>
  reason === undefined ? [state, about, message] : [state, reason, cause];

/** Regions are checked before scenarios, so an outage starts with the finding about its region. */
const byCause = (findings: readonly Finding[]) =>
  alike(findings, (one) => (one.outage === undefined ? likeness(one) : [one.outage]));

const hasError = (findings: readonly Finding[]): boolean => findings.some(({ state }) => state === 'Wrong');

/** Consequences do not count. */
export const countErrors = (findings: readonly Finding[]): number =>
  byCause(findings).filter(hasError).length;

export function findingsText(findings: readonly Finding[], style: Style): string {
  const paint = {
    Good: (text: string) => text,
    Look: style.warning,
    Wrong: style.bad,
    Unknown: style.warning,
  };
  return byCause(findings)
    .flatMap((related) => {
      const state = hasError(related) ? 'Wrong' : related[0].state;
      const { remedy } = related[0];
      const [cause, ...consequences] = alike(related, likeness).map((same) =>
        line(`${firstFew([...new Set(same.map(({ about }) => about))], 1)}: ${same[0].message}`),
      );
      return [
        `${paint[state](STATE_LABELS[state])}${cause}\n`,
        ...consequences.map((text) => `       so:    ${text}\n`),
        ...(remedy === undefined ? [] : [`       fix:   ${line(remedy)}\n`]),
      ];
    })
    .join('');
}
