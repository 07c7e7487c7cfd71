/**
 * Derives notifications from the status of a DRExecution. The status records the whole history, so a late reader
 * misses nothing. Pure.
 */

import type { KubeObject } from '../../../api/object.ts';
import type { DRExecutionReason } from '../../../api/v1alpha1/reasons/dr-execution.ts';
import { storedExecution } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';
import { firstFew } from '../../base/first-few.ts';
import { isFailoverBlocked } from '../../executions/admission/admit.ts';
import { executionCause } from '../../records/journal/ended.ts';
import { awaitsCutover, MOVES } from '../../records/journal/plan-kind.ts';
import { createNotification, type StatusNotification } from './notification.ts';

export function executionNotifications(execution: KubeObject): readonly StatusNotification[] {
  const { kind, group } = storedExecution(execution).spec ?? {};
  // Each scenario's own execution notifies its team.
  if (group !== undefined) return [];
  if (!MOVES.some((move) => move === kind)) return kind === 'Test' ? drTestFailed(execution) : [];
  const awaitsDecision = waiting(execution);
  return [
    ...(awaitsDecision.length > 0 ? awaitsDecision : blocked(execution)),
    ...dnsApproval(execution),
    ...started(execution),
    ...dnsSwitched(execution),
    ...ended(execution),
  ];
}

/** Reports an automatic execution that needs approval, or that the hourly limit may delay by up to an hour. */
function waiting(execution: KubeObject): readonly StatusNotification[] {
  const admitted = findCondition(storedExecution(execution).status?.conditions, 'Admitted');
  const reason = admitted?.reason;
  const isLimited = reason === ('FailoversPerHour' satisfies DRExecutionReason);
  if (!isLimited && reason !== ('WaitsForApproval' satisfies DRExecutionReason)) return [];
  const { move, scenario, name, message } = summarize(execution);
  const since = admitted?.lastTransitionTime ?? '';
  return [
    notificationOf(execution, {
      event: 'FailoverWaiting',
      since,
      scenario,
      occasion: isLimited ? reason : undefined,
      summary: isLimited
        ? `The failover of ${scenario} has been waiting since ${since}: the hourly limit of automatic failovers is reached.`
        : `The ${move} of ${scenario} has been ready since ${since} and starts when you approve it.`,
      action: `Decide whether to proceed. DRExecution ${name}: ${message}.`,
    }),
  ];
}

/** Reports a failover that anything else keeps from starting, such as a damaged point or an unreachable store. */
function blocked(execution: KubeObject): readonly StatusNotification[] {
  const { spec, status } = storedExecution(execution);
  const admitted = findCondition(status?.conditions, 'Admitted');
  if (spec?.kind !== 'Failover' || !isFailoverBlocked(admitted)) return [];
  const { scenario, name, message } = summarize(execution);
  const since = admitted?.lastTransitionTime ?? '';
  const target = `${spec.scenario} -n ${execution.metadata.namespace}`;
  return [
    notificationOf(execution, {
      event: 'FailoverWaiting',
      since,
      scenario,
      occasion: admitted?.reason,
      summary: `The failover of ${scenario} (DRExecution ${name}) has been blocked since ${since}: ${message}.`,
      action: `It starts when the cause is fixed. To use another recovery point, list them with: kubectl dr points ${target}. Then run: kubectl dr failover ${target} --point POINT`,
    }),
  ];
}

function dnsApproval(execution: KubeObject): readonly StatusNotification[] {
  const { spec, status = {} } = storedExecution(execution);
  const { phase, startedAt: since = '' } = status;
  if (phase !== 'Running' || !awaitsCutover(status, spec?.control)) return [];
  const { move, scenario, name, recovery } = summarize(execution);
  return [
    notificationOf(execution, {
      event: 'ActionRequired',
      since,
      scenario,
      summary: `The ${move} of ${scenario} has restored the application in ${recovery}, and waits for you to switch DNS.`,
      action: `Check the application, then run: kubectl dr switch-dns ${name} -n ${execution.metadata.namespace}`,
    }),
  ];
}

function started(execution: KubeObject): readonly StatusNotification[] {
  const since = storedExecution(execution).status?.startedAt;
  if (since === undefined) return [];
  const { move, scenario, name, source, recovery, until } = summarize(execution);
  return [
    notificationOf(execution, {
      event: 'FailoverStarted',
      since,
      until,
      scenario,
      region: source,
      summary: `The ${move} of ${scenario} from ${source} to ${recovery} started at ${since}.`,
      action: `${move === 'failover' ? '' : 'The application is down until it completes. '}It continues automatically. DRExecution ${name} shows the progress.`,
    }),
  ];
}

function dnsSwitched(execution: KubeObject): readonly StatusNotification[] {
  const dnsSteps = (storedExecution(execution).status?.steps ?? []).filter((step) => step.kind === 'DNS');
  if (dnsSteps.length === 0 || dnsSteps.some((step) => step.phase !== 'Succeeded')) return [];
  const since =
    dnsSteps
      .map((step) => step.finishedAt ?? '')
      .toSorted()
      .at(-1) ?? '';
  const { scenario, source, recovery } = summarize(execution);
  const hostnames = dnsSteps.map((step) => (step.id ?? '').replace(/^dns\//, ''));
  return [
    notificationOf(execution, {
      event: 'NamesMoved',
      since,
      until: since,
      scenario,
      region: source,
      summary: `The DNS records of ${scenario} were switched to ${recovery} at ${since}: ${firstFew(hostnames, 5)}.`,
      action: 'Users reach that region as soon as their cached DNS records expire.',
    }),
  ];
}

interface End {
  readonly outcome: StatusNotification['outcome'];
  readonly verb: string;
  readonly action: string;
}

const ENDS: Readonly<Record<string, End>> = {
  Succeeded: {
    outcome: 'Succeeded',
    verb: 'succeeded',
    action:
      'Its report lists any data loss. The Fenced and Protected conditions of the DRScenario show when the old region is fenced and the application is protected again.',
  },
  Failed: {
    outcome: 'Failed',
    verb: 'failed',
    action:
      'Fix the reported problem, then run kubectl dr failover again. Resources that are already ready are kept.',
  },
  Refused: {
    outcome: 'Refused',
    verb: 'was refused',
    action: 'Nothing was changed. Follow the instructions in the message, then create another DRExecution.',
  },
};

/** Describes a failed planned move. Unlike a failover, it cannot be continued by another execution. */
function endOfPlanned(execution: KubeObject): End {
  const reason: DRExecutionReason = 'RolledBack';
  const { conditions = [], steps = [], report } = storedExecution(execution).status ?? {};
  if (!conditions.some((condition) => condition.reason === reason))
    return {
      outcome: 'Failed',
      verb: 'failed',
      action: 'It was not rolled back. Fix the reported problem in the region where the application is now.',
    };
  const reopen = steps.find((step) => step.kind === 'Reopen');
  return reopen === undefined || reopen.phase === 'Succeeded'
    ? {
        outcome: 'RolledBack',
        verb: 'was rolled back',
        action:
          report === undefined
            ? 'The application stays in its original region, and no data was lost.'
            : 'The application stays in its original region. Follow the warnings in the report of the execution.',
      }
    : {
        outcome: 'Failed',
        verb: 'failed',
        action:
          'The application may be down. Follow the instructions in the Fenced condition of the DRScenario.',
      };
}

function ended(execution: KubeObject): readonly StatusNotification[] {
  const { move, scenario, source, recovery, until, phase, message } = summarize(execution);
  const end = phase === 'Failed' && move !== 'failover' ? endOfPlanned(execution) : ENDS[phase];
  if (end === undefined || until === undefined) return [];
  const to = recovery === undefined ? '' : ` to ${recovery}`;
  return [
    notificationOf(execution, {
      event: 'FailoverEnded',
      outcome: end.outcome,
      since: until,
      until,
      scenario,
      region: source,
      summary: `The ${move} of ${scenario}${to} ${end.verb} at ${until}: ${message}.`,
      action: end.action,
    }),
  ];
}

function drTestFailed(execution: KubeObject): readonly StatusNotification[] {
  const { scenario, source, until, phase, message } = summarize(execution);
  if (phase !== 'Failed' || until === undefined) return [];
  return [
    notificationOf(execution, {
      event: 'ProofFailed',
      since: until,
      until,
      scenario,
      region: source,
      summary: `The DR test of ${scenario} failed at ${until}: ${message}.`,
      action: 'A real failover would hit the same problem. Fix it, then run the DR test again.',
    }),
  ];
}

const notificationOf = (
  execution: KubeObject,
  content: Parameters<typeof createNotification>[1],
): StatusNotification => {
  const { spec, status } = storedExecution(execution);
  // These report progress, whatever becomes of the execution.
  const isProgress = content.event === 'FailoverStarted' || content.event === 'NamesMoved';
  return createNotification(execution, {
    ...content,
    cause: `${spec?.kind} ${isProgress ? '' : executionCause(status)}`,
  });
};

function summarize(execution: KubeObject) {
  const { namespace = '', name } = execution.metadata;
  const { spec, status } = storedExecution(execution);
  // The condition has the cause without the rule's name.
  const refusal = status?.phase === 'Refused' ? findCondition(status.conditions, 'Admitted') : undefined;
  return {
    name,
    move: (spec?.kind ?? '').toLowerCase(),
    scenario: `${namespace}/${spec?.scenario ?? ''}`,
    source: status?.plan?.sourceRegion,
    recovery: status?.plan?.recoveryRegion,
    until: status?.finishedAt,
    phase: status?.phase ?? '',
    message: refusal?.message ?? status?.message ?? 'no message',
  };
}
