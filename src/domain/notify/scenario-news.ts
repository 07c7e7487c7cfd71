/** What the status of a DRScenario says that people are told of. Pure. */
import { arrayAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { elapsed, fromRfc3339, parseDuration } from '../time.ts';
import { type News, newsOf } from './news.ts';

/** Why no failover of a lost source has begun. */
const HELD: readonly (string | undefined)[] = [
  'ManualMode',
  'FailoverDenied',
] satisfies readonly DRScenarioReason[];
/** Nothing can be captured then, and that is told already, or was asked for. */
const KNOWN: readonly (string | undefined)[] = [
  'SourceFailed',
  'ExecutionRunning',
  'Suspended',
] satisfies readonly DRScenarioReason[];

export function scenarioNews(scenario: KubeObject): readonly News[] {
  return [...waiting(scenario), ...rpoMissed(scenario)];
}

function waiting(scenario: KubeObject): readonly News[] {
  const replicated = conditionOf(scenario, 'Replicated');
  const automatic = conditionOf(scenario, 'AutomaticFailover');
  if (replicated.reason !== 'SourceFailed' || !HELD.includes(automatic.reason)) return [];
  const { name, about } = aboutOf(scenario);
  const { recovery } = regionsOf(scenario);
  return [
    newsOf(scenario, {
      ...about,
      event: 'FailoverWaiting',
      since: replicated.since,
      // After a failover that was of no use it waits anew, though the source is lost since the same moment.
      occasion: textAt(scenario, 'status', 'lastExecution', 'name'),
      summary: `The region of scenario ${name}, ${about.region}, is lost since ${replicated.since}, and its failover waits for a person: ${automatic.message}.`,
      action: `Decide. To bring it up in ${recovery}, create a DRExecution of kind Failover for it.`,
    }),
  ];
}

function rpoMissed(scenario: KubeObject): readonly News[] {
  const held = conditionOf(scenario, 'Protected');
  const replicated = conditionOf(scenario, 'Replicated');
  if (!isMissed(scenario, held) || KNOWN.includes(replicated.reason)) return [];
  const { name, about } = aboutOf(scenario);
  return [
    newsOf(scenario, {
      ...about,
      event: 'RPOMissed',
      since: held.since,
      summary: `Scenario ${name} misses its RPO since ${held.since}: ${held.message}.`,
      action: `Were ${about.region} lost now, more would be lost than was agreed. Why: ${replicated.message}.`,
    }),
  ];
}

/** A new scenario has no point yet, which is no news; one that has none any more is worse than one that is old. */
function isMissed(scenario: KubeObject, { reason, since }: ReturnType<typeof conditionOf>): boolean {
  if (reason !== ('NoRecoveryPoint' satisfies DRScenarioReason))
    return reason === ('RecoveryPointTooOld' satisfies DRScenarioReason);
  const created = fromRfc3339(scenario.metadata.creationTimestamp ?? since);
  const lost = fromRfc3339(since);
  const rpo = parseDuration(textAt(scenario, 'spec', 'objectives', 'rpo') ?? '');
  if (created === undefined || lost === undefined || rpo === undefined) return false;
  return elapsed(created, lost) > rpo;
}

function aboutOf(scenario: KubeObject) {
  const { namespace = '', name } = scenario.metadata;
  const text = `${namespace}/${name}`;
  return { name: text, about: { scenario: text, region: regionsOf(scenario).source } };
}

/** In the direction in which it is copied. */
function regionsOf(scenario: KubeObject) {
  const [source, recovery] = ['source', 'recovery'].map((side) => textAt(scenario, 'spec', side, 'region'));
  const [home, away] = ['home', 'away'].map((side) =>
    textAt(scenario, 'status', 'placement', 'reversed', side),
  );
  return home === source && away === recovery ? { source: away, recovery: home } : { source, recovery };
}

function conditionOf(object: KubeObject, type: string) {
  const found = arrayAt(object, 'status', 'conditions').find((one) => textAt(one, 'type') === type);
  return {
    reason: textAt(found, 'reason'),
    message: textAt(found, 'message') ?? 'not known',
    since: textAt(found, 'lastTransitionTime') ?? '',
  };
}
