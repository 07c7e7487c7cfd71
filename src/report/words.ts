/** A report in plain words, for the page and for the terminal alike. Pure. */
import { FIELD_MANAGER } from '../api/ownership.ts';
import type { ExecutionRecord, ReportObjective } from './report.ts';

const OUTCOMES: Readonly<Record<string, string>> = {
  Succeeded: 'succeeded',
  Failed: 'failed',
  Refused: 'was refused, and nothing was done',
};

/** `Failover of shop succeeded`. */
export function headline({ execution, outcome }: ExecutionRecord): string {
  const ended =
    outcome.wentBack === true
      ? 'was given up: the application stays where it was'
      : (OUTCOMES[outcome.phase] ?? outcome.phase);
  const isServed = outcome.phase === 'Failed' && outcome.serving !== undefined;
  return `${execution.kind} of ${execution.scenario} ${ended}${isServed ? ' in part: users are served' : ''}`;
}

/** Who asked, and how well that is known. */
export function whoAsked({ requestedBy: { automatic, fieldManager, user } }: ExecutionRecord): string {
  if (automatic && fieldManager === FIELD_MANAGER)
    return 'Antipode, by itself, because the source region had failed';
  if (user !== undefined) return user;
  return fieldManager === undefined
    ? 'not recorded'
    : `somebody with the program ${fieldManager}; which person is not recorded here, but in the audit log of the API server, if it has one`;
}

const RESULTS = { Met: 'met', Missed: 'missed', Unknown: 'not known whether it was met' } as const;

/** `objective 5m: met`. */
export function judged({ target, result, why }: ReportObjective): string {
  return `objective ${target}: ${RESULTS[result]}${why === undefined ? '' : `, because ${why}`}`;
}

/** `2026-03-01 12:00:41 UTC` of an RFC 3339 time; any other text as it is. */
export function moment(time: string | undefined): string {
  const [, day, clock] = /^(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.\d+)?Z$/.exec(time ?? '') ?? [];
  return day === undefined ? (time ?? 'not recorded') : `${day} ${clock} UTC`;
}

/**
 * Without characters that do something instead of being seen: they could hide
 * or reorder what stands beside them, or command a terminal.
 */
export const visible = (text: string): string =>
  text.replaceAll(/[\p{Cc}\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/gu, (found) =>
    found === '\n' ? found : '\uFFFD',
  );
