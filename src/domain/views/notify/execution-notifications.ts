/**
 * Derives notifications from the status of a DRExecution. The status records the whole history, so a late reader
 * misses nothing. Pure.
 */

import type { KubeObject } from '../../../api/object.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { storedExecution } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';
import { firstFew } from '../../base/first-few.ts';
import { latestOf } from '../../base/time.ts';
import { isFailoverBlocked } from '../../executions/admission/admit.ts';
import { executionCause, hasFailedSteps } from '../../records/journal/ended.ts';
import { awaitsCutover, isDrTest, MOVES } from '../../records/journal/plan-kind.ts';
import { type Content, createNotification, type StatusNotification } from './notification.ts';

type Facts = ReturnType<typeof summarize>;

export function executionNotifications(execution: KubeObject): readonly StatusNotification[] {
  const facts = summarize(execution);
  const { spec, status, scenario } = facts;
  // Each scenario's own execution notifies its team.
  if (spec.group !== undefined) return [];
  const contents = MOVES.some((move) => move === spec.kind)
    ? [waiting(facts) ?? blocked(facts), dnsApproval(facts), started(facts), dnsSwitched(facts), ended(facts)]
    : [drTestFailed(facts)];
  return contents
    .filter((content) => content !== undefined)
    .map((content) => {
      // These report progress, whatever becomes of the execution.
      const isProgress = content.event === 'FailoverStarted' || content.event === 'NamesMoved';
      const cause = `${spec.kind} ${isProgress ? '' : executionCause(status)}`;
      return createNotification(execution, { ...content, scenario, cause });
    });
}

/** Reports an automatic execution that needs approval, or that the hourly limit may delay by up to an hour. */
function waiting({ admitted, move, scenario, name, message }: Facts): Content | undefined {
  const reason = admitted?.reason;
  const isLimited = reason === ('FailoversPerHour' satisfies DRExecutionReason);
  if (!isLimited && reason !== ('WaitsForApproval' satisfies DRExecutionReason)) return undefined;
  const since = admitted?.lastTransitionTime ?? '';
  return {
    event: 'FailoverWaiting',
    since,
    occasion: isLimited ? reason : undefined,
    summary: isLimited
      ? `The failover of ${scenario} has been waiting since ${since}: the hourly limit of automatic failovers is reached.`
      : `The ${move} of ${scenario} has been ready since ${since} and starts when you approve it.`,
    action: `Decide whether to proceed. DRExecution ${name}: ${message}.`,
  };
}

/** Reports a failover that anything else keeps from starting, such as a damaged point or an unreachable store. */
function blocked({ spec, admitted, scenario, namespace, name, message }: Facts): Content | undefined {
  if (spec.kind !== 'Failover' || !isFailoverBlocked(admitted)) return undefined;
  const since = admitted?.lastTransitionTime ?? '';
  const target = `${spec.scenario} -n ${namespace}`;
  return {
    event: 'FailoverWaiting',
    since,
    occasion: admitted?.reason,
    summary: `The failover of ${scenario} (DRExecution ${name}) has been blocked since ${since}: ${message}.`,
    action: `It starts when the cause is fixed. To use another recovery point, list them with: kubectl dr points ${target}. Then run: kubectl dr failover ${target} --point POINT`,
  };
}

function dnsApproval(facts: Facts): Content | undefined {
  const { spec, status, move, scenario, namespace, name, recovery } = facts;
  const { phase, startedAt: since = '' } = status;
  if (phase !== 'Running' || !awaitsCutover(status, spec.control)) return undefined;
  return {
    event: 'ActionRequired',
    since,
    summary: `The ${move} of ${scenario} has restored the application in ${recovery}, and waits for you to switch DNS.`,
    action: `Check the application, then run: kubectl dr switch-dns ${name} -n ${namespace}`,
  };
}

function started({ status, move, scenario, name, source, recovery, until }: Facts): Content | undefined {
  const since = status.startedAt;
  if (since === undefined) return undefined;
  return {
    event: 'FailoverStarted',
    since,
    until,
    region: source,
    summary: `The ${move} of ${scenario} from ${source} to ${recovery} started at ${since}.`,
    action: `${move === 'failover' ? '' : 'The application is down until it completes. '}It continues automatically. DRExecution ${name} shows the progress.`,
  };
}

function dnsSwitched({ status, scenario, source, recovery }: Facts): Content | undefined {
  const dnsSteps = (status.steps ?? []).filter((step) => step.kind === 'DNS');
  if (dnsSteps.length === 0 || dnsSteps.some((step) => step.phase !== 'Succeeded')) return undefined;
  const since = latestOf(dnsSteps.map((step) => step.finishedAt)) ?? '';
  const hostnames = dnsSteps.map((step) => (step.id ?? '').replace(/^dns\//, ''));
  return {
    event: 'NamesMoved',
    since,
    until: since,
    region: source,
    summary: `The DNS records of ${scenario} were switched to ${recovery} at ${since}: ${firstFew(hostnames, 5)}.`,
    action: 'Users reach that region as soon as their cached DNS records expire.',
  };
}

interface End {
  readonly outcome: StatusNotification['outcome'];
  readonly verb: string;
  readonly action: string;
}

const failure = (action: string): End => ({ outcome: 'Failed', verb: 'failed', action });

const ENDS: Readonly<Record<string, End>> = {
  Succeeded: {
    outcome: 'Succeeded',
    verb: 'succeeded',
    action:
      'Its report lists any data loss. The Fenced and Protected conditions of the DRScenario show when the old region is fenced and the application is protected again.',
  },
  Failed: failure(
    'Fix the reported problem, then run kubectl dr failover again. Resources that are already ready are kept.',
  ),
  Refused: {
    outcome: 'Refused',
    verb: 'was refused',
    action: 'Nothing was changed. Follow the instructions in the message, then create another DRExecution.',
  },
};

/** Describes a failed planned move. Unlike a failover, it cannot be continued by another execution. */
function endOfPlanned({ conditions = [], steps = [], report }: Facts['status']): End {
  if (!conditions.some(({ reason }) => reason === ('RolledBack' satisfies DRExecutionReason)))
    return failure(
      'It was not rolled back. Fix the reported problem in the region where the application is now.',
    );
  if (steps.some(({ kind, phase }) => kind === 'Reopen' && phase !== 'Succeeded'))
    return failure(
      'The application may be down. Follow the instructions in the Fenced condition of the DRScenario.',
    );
  const action =
    report === undefined
      ? 'The application stays in its original region, and no data was lost.'
      : 'The application stays in its original region. Follow the warnings in the report of the execution.';
  return { outcome: 'RolledBack', verb: 'was rolled back', action };
}

function ended(facts: Facts): Content | undefined {
  const { status, move, scenario, source, recovery, until, phase, message } = facts;
  const end = phase === 'Failed' && move !== 'failover' ? endOfPlanned(status) : ENDS[phase];
  if (end === undefined || until === undefined) return undefined;
  const to = recovery === undefined ? '' : ` to ${recovery}`;
  return {
    event: 'FailoverEnded',
    outcome: end.outcome,
    since: until,
    until,
    region: source,
    summary: `The ${move} of ${scenario}${to} ${end.verb} at ${until}: ${message}.`,
    action: end.action,
  };
}

function drTestFailed({ spec, status, scenario, source, until, message }: Facts): Content | undefined {
  if (!isDrTest(spec) || !hasFailedSteps(status) || until === undefined) return undefined;
  return {
    event: 'ProofFailed',
    since: until,
    until,
    region: source,
    summary: `The DR test of ${scenario} failed at ${until}: ${message}.`,
    action: 'A real failover would hit the same problem. Fix it, then run the DR test again.',
  };
}

function summarize(execution: KubeObject) {
  const { namespace = '', name } = execution.metadata;
  const { spec = {}, status = {} } = storedExecution(execution);
  const admitted = findCondition(status.conditions, 'Admitted');
  return {
    spec,
    status,
    admitted,
    namespace,
    name,
    move: (spec.kind ?? '').toLowerCase(),
    scenario: `${namespace}/${spec.scenario ?? ''}`,
    source: status.plan?.sourceRegion,
    recovery: status.plan?.recoveryRegion,
    until: status.finishedAt,
    phase: status.phase ?? '',
    // The condition has the cause without the rule's name.
    message: (status.phase === 'Refused' ? admitted?.message : undefined) ?? status.message ?? 'no message',
  };
}
