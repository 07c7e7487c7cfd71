/** Derives all notifications from the current status of one object. Pure. */

import type { KubeObject } from '../../../api/object.ts';
import { type DRScenarioStatus, drScenarioKind } from '../../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../../api/v1alpha1/parse.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import type { RegionHealthStatus } from '../../../api/v1alpha1/region-health.ts';
import { storedRegion, storedScenario, type Unparsed } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';
import { elapsed, fromRfc3339, instant, latestOf, parseDuration } from '../../base/time.ts';
import { gatherScenarioFacts } from '../../records/scenario/facts.ts';
import { observedProblem, SOURCE_LOST } from '../../records/scenario/observed-problems.ts';
import { orientedRegions } from '../../records/scenario/reverse-replication.ts';
import { isMovePhase } from '../../records/scenario/summary-conditions.ts';
import { problemsOf } from '../overview/assess.ts';
import type { Problem } from '../overview/assessment.ts';
import { executionNotifications } from './execution-notifications.ts';
import { type Content, createNotification, type StatusNotification } from './notification.ts';

/** The reasons why no failover has started although the source has failed. */
const WAITING_REASONS: readonly (string | undefined)[] = [
  'ManualMode',
  'FailoverDenied',
  'Withheld',
] satisfies readonly DRScenarioReason[];

export function scenarioNotifications(scenario: KubeObject): readonly StatusNotification[] {
  const parsed = parseResource(scenario, drScenarioKind);
  const { status } = parsed;
  const spec = parsed.kind === 'valid' ? parsed.spec : status.acceptedSpec;
  if (spec === undefined) return [];
  const { namespace = '', name } = scenario.metadata;
  // Only what the operator has published is sent, which depends on neither the time nor other objects.
  const world = { now: instant(0), regions: [], scenarios: [], executions: [] };
  const problems = problemsOf(gatherScenarioFacts({ namespace, name, spec, status }, world), []).filter(
    ({ notifies }) => notifies === true,
  );
  const subject = subjectOf(scenario);
  const contents = [
    waiting(subject, status),
    problems.some(isAboutRpo) ? rpoMissed(subject) : undefined,
    sourceEmptied(subject) ?? actionRequired(subject, problems),
  ];
  const about = { scenario: subject.name, region: subject.from };
  return contents.flatMap((content) =>
    content ? createNotification(scenario, { ...about, ...content }) : [],
  );
}

const isAboutRpo = ({ reason }: Problem): boolean => reason === 'RPOExceeded' || reason === 'NoRecoveryPoint';

/** A region that returns as an empty cluster is healthy, so no failover is due although the application is down. */
function sourceEmptied({ name, target, from, to, stored, condition }: Subject): Content | undefined {
  const { reason, message, since } = condition('Replicated');
  const hasPoint = stored.recoveryPoint !== undefined;
  if (reason !== ('NothingSelected' satisfies DRScenarioReason) || !hasPoint) return undefined;
  // A failover to the primary region is refused unless it names the healthy region that it leaves.
  const away = stored.placement?.reversed?.away;
  const flag = away === undefined ? '' : ` --from ${away}`;
  return {
    event: 'ActionRequired',
    since,
    occasion: reason,
    cause: reason,
    summary: `Scenario ${name} no longer finds its application in ${from}: ${message}.`,
    action: `If the cluster was rebuilt, start the application in ${to} with: kubectl dr failover ${target}${flag}`,
  };
}

/** Reports only the most urgent cause, because one notification of each event is remembered for an object. */
function actionRequired(
  { name, target, stored }: Subject,
  problems: readonly Problem[],
): Content | undefined {
  // What keeps a moved application unprotected says more than that it is.
  const [cause] = problems
    .filter((one) => !isAboutRpo(one))
    .toSorted((a, b) => Number(a.urgency === 'Moved') - Number(b.urgency === 'Moved'))
    .flatMap(({ condition }) => condition ?? []);
  if (cause === undefined || isMovePhase(stored.phase)) return undefined;
  return {
    event: 'ActionRequired',
    since: cause.lastTransitionTime,
    occasion: cause.reason,
    cause: cause.reason,
    summary: `Scenario ${name} needs your attention: ${cause.message}.`,
    action: `See the next step with: kubectl dr status ${target}`,
  };
}

/** An outage has one ID, also if its region is first unreachable and then marked Failed. */
function waiting(
  { name, target, from, to, condition }: Subject,
  status: DRScenarioStatus,
): Content | undefined {
  const replicated = condition('Replicated');
  const automatic = condition('AutomaticFailover');
  const source = observedProblem(status, ...SOURCE_LOST);
  const isFailed = replicated.reason === 'SourceFailed';
  const isWaiting = isFailed
    ? WAITING_REASONS.includes(automatic.reason)
    : source !== undefined && source.reason !== 'SourceFailed' && status.ownership === undefined;
  if (!isWaiting) return undefined;
  const since = source?.since ?? replicated.since;
  return {
    event: 'FailoverWaiting',
    since,
    // After an unsuccessful failover the scenario waits again with the same `since`, which needs a new ID.
    occasion: status.lastExecution?.name,
    cause: isFailed ? (status.failoverDeniedBy ?? automatic.reason) : source?.reason,
    summary: isFailed
      ? `Region ${from}, the source of scenario ${name}, failed at ${since}, and the failover is waiting for your decision: ${automatic.message}.`
      : `Scenario ${name} is waiting for your decision, because no failover starts automatically: ${source?.message}.`,
    action: `Decide whether to fail over. To start the application in ${to}, run: kubectl dr failover ${target}`,
  };
}

function rpoMissed(subject: Subject): Content | undefined {
  const { name, target, from, stored, condition } = subject;
  const protection = condition('Protected');
  const replicated = condition('Replicated');
  if (!isMissed(subject)) return undefined;
  // Reversing replication removes the Replicated condition until the first capture in the new direction has ended.
  if (replicated.reason === undefined && stored.placement !== undefined) return undefined;
  return {
    event: 'RPOMissed',
    since: protection.since,
    cause: `${protection.reason} ${replicated.reason}`,
    summary: `Scenario ${name} has exceeded its RPO since ${protection.since}: ${protection.message}.`,
    action: `If ${from} failed now, data loss would exceed the RPO. Cause: ${(isReplicatorLagging(subject) ? condition('ReplicatorsReady') : replicated).message}. See the next step with: kubectl dr status ${target}`,
  };
}

/** A replicator that has not yet had a replica in this direction is expected to have no lag. */
const isReplicatorLagging = ({ stored, condition }: Subject): boolean =>
  condition('Protected').reason === ('ReplicatorLagging' satisfies DRScenarioReason) &&
  stored.replicators?.every(({ safeAsOf }) => safeAsOf !== undefined) === true;

/** A new scenario that has no recovery point yet does not miss its RPO, but one that has lost all its points does. */
function isMissed(subject: Subject): boolean {
  const { reason, since } = subject.condition('Protected');
  if (reason !== ('NoRecoveryPoint' satisfies DRScenarioReason))
    return reason === ('RecoveryPointTooOld' satisfies DRScenarioReason) || isReplicatorLagging(subject);
  const created = fromRfc3339(subject.creationTimestamp ?? since);
  const lost = fromRfc3339(since);
  const rpo = parseDuration(subject.spec?.objectives?.rpo);
  if (created === undefined || lost === undefined || rpo === undefined) return false;
  return elapsed(created, lost) > rpo;
}

type Subject = ReturnType<typeof subjectOf>;

/** `from` and `to` are the regions in the current direction of replication. */
function subjectOf(scenario: KubeObject) {
  const { namespace = '', name, creationTimestamp } = scenario.metadata;
  const { spec, status: stored = {} } = storedScenario(scenario);
  const condition = (type: string) => {
    const found = findCondition(stored.conditions, type);
    return {
      reason: found?.reason,
      message: found?.message ?? 'unknown',
      since: found?.lastTransitionTime ?? '',
    };
  };
  const names = { name: `${namespace}/${name}`, target: `${name} -n ${namespace}` };
  return { ...names, ...orientedRegions(spec, stored.placement), spec, stored, condition, creationTimestamp };
}

export function notificationsOf(object: KubeObject): readonly StatusNotification[] {
  if (object.kind === 'RegionHealth') return regionNotifications(object);
  if (object.kind === 'DRScenario') return scenarioNotifications(object);
  return object.kind === 'DRExecution' ? executionNotifications(object) : [];
}

export function regionNotifications(region: KubeObject): readonly StatusNotification[] {
  const { name } = region.metadata;
  const { status = {} } = storedRegion(region);
  return [verdictOf(name, status), quorumLost(name, status)].flatMap((content) =>
    content ? createNotification(region, { ...content, region: name }) : [],
  );
}

function quorumLost(name: string, { conditions }: Unparsed<RegionHealthStatus>): Content | undefined {
  const { status, message, lastTransitionTime: since = '' } = findCondition(conditions, 'Quorate') ?? {};
  if (status !== 'False') return undefined;
  return {
    event: 'QuorumLost',
    since,
    summary: `Region ${name} has had no quorum of observers since ${since}: ${message}.`,
    action:
      'No failover starts automatically. Find the observers that cannot vote with: kubectl dr doctor. If the region is down, run: kubectl dr failover SCENARIO -n NAMESPACE',
  };
}

/** Returns nothing while the region's state is unknown: losing visibility is neither a failure nor a recovery. */
function verdictOf(name: string, status: Unparsed<RegionHealthStatus>): Content | undefined {
  const {
    verdict,
    verdictSince: since,
    failingSince = since,
    zones = [],
    zonesFailed = 0,
    message = '',
  } = status;
  if (since === undefined) return undefined;
  if (verdict === 'Failed')
    return {
      event: 'RegionFailed',
      since,
      summary: `Region ${name} has failed. The failure began at ${failingSince}: ${message}.`,
      action:
        'Scenarios in Automatic mode fail over automatically. For each other scenario, create a DRExecution to fail over.',
    };
  if (zonesFailed > 0 && (verdict === 'Degraded' || verdict === 'Unreachable')) {
    // The region may have been Degraded for days before the latest zone failure.
    const lost = zones.filter(({ state }) => state === 'Failed').map((zone) => zone.since);
    const latest = latestOf([since, ...lost]) ?? since;
    return {
      event: 'RegionFailing',
      since: latest,
      summary: `Region ${name} has been failing since ${latest}: ${message}.`,
      action:
        'If this continues, the region may be marked Failed and its scenarios may fail over. Make sure that an administrator is available.',
    };
  }
  if (verdict !== 'Healthy' && verdict !== 'Degraded') return undefined;
  return {
    event: 'RegionRecovered',
    since,
    summary: `Region ${name} recovered at ${since}.`,
    action:
      'Applications that failed over stay in their recovery region. Antipode fences them in this region; keep its traffic blocked until their Fenced condition is True (split-brain risk).',
  };
}
