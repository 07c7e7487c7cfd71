/**
 * What the status of a DRExecution says that people are told of. Its journal keeps all that happened, so nothing is
 * missed by whoever looks late. Pure.
 */
import { arrayAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { MOVES } from '../execution/move-kinds.ts';
import { firstFew } from '../first-few.ts';
import { type News, newsOf } from './news.ts';

export function executionNews(execution: KubeObject): readonly News[] {
  const kind = textAt(execution, 'spec', 'kind');
  if (MOVES.some((move) => move === kind))
    return [...waiting(execution), ...started(execution), ...namesMoved(execution), ...ended(execution)];
  return kind === 'Test' ? proofFailed(execution) : [];
}

/** One that began by itself, and that a person has to approve, or that may have to wait for an hour. */
function waiting(execution: KubeObject): readonly News[] {
  const admitted = arrayAt(execution, 'status', 'conditions').find(
    (one) => textAt(one, 'type') === 'Admitted',
  );
  const reason = textAt(admitted, 'reason');
  const isLimited = reason === ('FailoversPerHour' satisfies DRExecutionReason);
  if (!isLimited && reason !== ('WaitsForApproval' satisfies DRExecutionReason)) return [];
  const { move, scenario, name, message } = about(execution);
  const since = textAt(admitted, 'lastTransitionTime') ?? '';
  return [
    newsOf(execution, {
      event: 'FailoverWaiting',
      since,
      scenario,
      occasion: isLimited ? reason : undefined,
      summary: isLimited
        ? `The failover of ${scenario} waits since ${since}: no more may begin by themselves in this hour.`
        : `The ${move} of ${scenario} is ready since ${since}, and begins when a person approves it.`,
      action: `Decide. DRExecution ${name} ${message}.`,
    }),
  ];
}

function started(execution: KubeObject): readonly News[] {
  const since = textAt(execution, 'status', 'startedAt');
  if (since === undefined) return [];
  const { move, scenario, name, source, recovery, until } = about(execution);
  return [
    newsOf(execution, {
      event: 'FailoverStarted',
      since,
      until,
      scenario,
      region: source,
      summary: `The ${move} of ${scenario} from ${source} to ${recovery} has begun at ${since}.`,
      action: `${move === 'failover' ? '' : 'The application is down during the move. '}It goes on by itself. DRExecution ${name} shows how far it is.`,
    }),
  ];
}

function namesMoved(execution: KubeObject): readonly News[] {
  const names = arrayAt(execution, 'status', 'steps').filter((step) => textAt(step, 'kind') === 'DNS');
  if (names.length === 0 || names.some((step) => textAt(step, 'phase') !== 'Succeeded')) return [];
  const since =
    names
      .map((step) => textAt(step, 'finishedAt') ?? '')
      .toSorted()
      .at(-1) ?? '';
  const { scenario, source, recovery } = about(execution);
  const hostnames = names.map((step) => (textAt(step, 'id') ?? '').replace(/^dns\//, ''));
  return [
    newsOf(execution, {
      event: 'NamesMoved',
      since,
      until: since,
      scenario,
      region: source,
      summary: `The names of ${scenario} lead to ${recovery} since ${since}: ${firstFew(hostnames, 5)}.`,
      action: 'Users are served from there as soon as their resolvers forget the old answer.',
    }),
  ];
}

interface End {
  readonly verb: string;
  readonly action: string;
}

const ENDS: Readonly<Record<string, End>> = {
  Succeeded: {
    verb: 'has succeeded',
    action:
      'Its report says what was lost. The conditions Fenced and Protected of the DRScenario say when the old region is closed, and the application protected in the new one.',
  },
  Failed: {
    verb: 'has failed',
    action: 'Mend what the message names, then create another DRExecution; what is ready stays.',
  },
  Refused: {
    verb: 'was refused',
    action: 'Nothing was touched. Do what the message says, then create another DRExecution.',
  },
};

/** Of one that did not succeed: another one would not go on from there, as a failover does. */
function endOfPlanned(execution: KubeObject): End {
  const reason: DRExecutionReason = 'RolledBack';
  if (!arrayAt(execution, 'status', 'conditions').some((one) => textAt(one, 'reason') === reason))
    return {
      verb: 'has failed',
      action: 'It has not gone back. Mend what the message names where the application is now.',
    };
  const reopen = arrayAt(execution, 'status', 'steps').find((step) => textAt(step, 'kind') === 'Reopen');
  return reopen === undefined || textAt(reopen, 'phase') === 'Succeeded'
    ? { verb: 'was given up', action: 'The application stays where it was, and nothing is lost.' }
    : {
        verb: 'has failed',
        action: 'The application may be down. Do what the condition Fenced of the DRScenario says.',
      };
}

function ended(execution: KubeObject): readonly News[] {
  const { move, scenario, source, recovery, until, phase, message } = about(execution);
  const end = phase === 'Failed' && move !== 'failover' ? endOfPlanned(execution) : ENDS[phase];
  if (end === undefined || until === undefined) return [];
  const to = recovery === undefined ? '' : ` to ${recovery}`;
  return [
    newsOf(execution, {
      event: 'FailoverEnded',
      since: until,
      until,
      scenario,
      region: source,
      summary: `The ${move} of ${scenario}${to} ${end.verb} at ${until}: ${message}.`,
      action: end.action,
    }),
  ];
}

function proofFailed(execution: KubeObject): readonly News[] {
  const { scenario, source, until, phase, message } = about(execution);
  if (phase !== 'Failed' || until === undefined) return [];
  return [
    newsOf(execution, {
      event: 'ProofFailed',
      since: until,
      until,
      scenario,
      region: source,
      summary: `The test of recovering ${scenario} failed at ${until}: ${message}.`,
      action: 'A failover would run into the same. Mend it while there is time, and test again.',
    }),
  ];
}

function about(execution: KubeObject) {
  const { namespace = '', name } = execution.metadata;
  return {
    name,
    move: (textAt(execution, 'spec', 'kind') ?? '').toLowerCase(),
    scenario: `${namespace}/${textAt(execution, 'spec', 'scenario') ?? ''}`,
    source: textAt(execution, 'status', 'plan', 'sourceRegion'),
    recovery: textAt(execution, 'status', 'plan', 'recoveryRegion'),
    until: textAt(execution, 'status', 'finishedAt'),
    phase: textAt(execution, 'status', 'phase') ?? '',
    message: (textAt(execution, 'status', 'message') ?? 'no message').replace(/^refused \(\w+\): /, ''),
  };
}
