/** Text shared by the report's HTML page and the CLI. Pure. */

import { FIELD_MANAGER } from '../../api/ownership.ts';
import { opensDatabase } from '../../domain/records/journal/plan-kind.ts';
import type { ExecutionRecord, ReportObjective } from './report.ts';

const OUTCOMES: Readonly<Record<string, string>> = {
  Succeeded: 'succeeded',
  Failed: 'failed',
  Refused: 'was refused; nothing was changed',
};

/** `Failover of shop succeeded`. */
export function headline({ execution, outcome }: ExecutionRecord): string {
  if (outcome.incomplete === true) return `Test of ${execution.region ?? execution.scenario} is incomplete`;
  const ended =
    outcome.wentBack === true
      ? 'was rolled back: the application stays in its original region'
      : (OUTCOMES[outcome.phase] ?? outcome.phase);
  const isPartial = outcome.phase === 'Failed' && outcome.serving !== undefined;
  const what = opensDatabase(execution) ? 'Opening a database' : execution.kind;
  return `${what} of ${execution.region ?? execution.scenario} ${ended}${isPartial ? ' in part: Pods are ready' : ''}`;
}

/** Describes who requested the execution. */
export function describeRequester({
  requestedBy: { automatic, fieldManager, user, partOf },
}: ExecutionRecord): string {
  if (automatic && fieldManager === FIELD_MANAGER)
    return 'Antipode (automatic failover after the source region failed)';
  if (user !== undefined) return user;
  if (partOf !== undefined) return `the requester of DRExecution ${partOf}; see its report`;
  return fieldManager === undefined
    ? 'not recorded'
    : `an unrecorded user of ${fieldManager}; see the API server's audit log`;
}

const RESULTS = { Met: 'met', Missed: 'missed', Unknown: 'unknown' } as const;

/** `objective 5m: met`. */
export function describeObjective({ target, result, why }: ReportObjective): string {
  return `objective ${target}: ${RESULTS[result]}${why === undefined ? '' : `, because ${why}`}`;
}

/** `2026-03-01 12:00:41 UTC` of an RFC 3339 time; any other text as it is. */
export function moment(time: string | undefined): string {
  const [, day, clock] = /^(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.\d+)?Z$/.exec(time ?? '') ?? [];
  return day === undefined ? (time ?? 'not recorded') : `${day} ${clock} UTC`;
}

/**
 * Replaces control and bidirectional characters, which could hide or
 * reorder text or send commands to a terminal.
 */
export const visible = (text: string): string =>
  text.replaceAll(/[\p{Cc}\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/gu, (found) =>
    found === '\n' ? found : '\uFFFD',
  );
