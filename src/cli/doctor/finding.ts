/** The results of `antipode doctor` checks, and their text. */

import { definedFields } from '../../api/fields.ts';
import { alike } from '../../domain/base/alike.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { line } from '../output/table.ts';

export interface Finding {
  /** `Look` is a warning, `Wrong` an error, and `Unknown` means that the check could not run. */
  readonly state: 'Good' | 'Look' | 'Wrong' | 'Unknown';
  /** The checked component. */
  readonly about: string;
  readonly message: string;
  readonly remedy?: string;
  /** `namespace/name`, if it is about a scenario. */
  readonly scenario?: string;
  /** Of a scenario's problem. Findings that agree in both are shown once. */
  readonly reason?: string;
  readonly cause?: string | undefined;
  /** The failed or unreachable region that explains it. */
  readonly outage?: string | undefined;
}

export const finding = (
  state: Finding['state'],
  about: string,
  message: string,
  remedy?: string,
): Finding => ({ state, about, message, ...definedFields({ remedy }) });

export const good = (about: string, message: string): Finding => finding('Good', about, message);

/** A missing permission is `Unknown`, because teams lack some by design. Any other KubeError fails the check. */
export async function runCheck(
  about: string,
  check: () => Promise<readonly Finding[]>,
): Promise<readonly Finding[]> {
  const findings = await orError(check(), KubeError);
  return findings instanceof KubeError ? [failedCheck(about, findings)] : findings;
}

export const failedCheck = (about: string, { code, message }: KubeError): Finding =>
  code === 'Forbidden'
    ? { state: 'Unknown', about, message, remedy: 'ask a cluster administrator for this RBAC permission' }
    : { state: 'Wrong', about, message: `the check could not run: ${message}`, remedy: 'try again' };

/** Redacts credentials in URLs and JWTs, because findings get pasted into tickets. */
export const withoutCredentials = (text: string): string =>
  text
    .replaceAll(/:\/\/[^\s/@]+@/g, '://')
    .replaceAll(/(:\/\/[^\s?]+)\?\S+/g, '$1?…')
    .replaceAll(/\beyJ[\w-]+\.[\w.-]+/g, '…');

// Renders the findings of `antipode doctor`: each cause once, with its consequences below it.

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
