/** The facts about each application of a region that an auditor asks for. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_BREACHES, type RpoHistory } from '../../../api/v1alpha1/dr-scenario-region.ts';
import { sumOf } from '../../base/quantity.ts';
import {
  type Instant,
  instant,
  laterBy,
  type Millis,
  millis,
  parseDuration,
  toRfc3339,
} from '../../base/time.ts';
import { currentAsOf } from '../../data/points/point-age.ts';
import {
  activeRegionOf,
  gatherScenarioFacts,
  type OverviewFacts,
  type ScenarioFacts,
  scenarioKeyOf,
  specOf,
} from '../../records/scenario/facts.ts';
import { problemsOf } from '../overview/assess.ts';

export type Audit = ReturnType<typeof auditOf>;

export function auditOf(region: string, facts: OverviewFacts, from: Instant) {
  const { scenarios, now } = facts;
  const own = scenarios.filter(
    (scenario) => specOf(scenario).source.region === region || activeRegionOf(scenario) === region,
  );
  const results = own.map((scenario) => audited(gatherScenarioFacts(scenario, facts), from));
  return { region, from: toRfc3339(from), to: toRfc3339(now), scenarios: results };
}

function audited(facts: ScenarioFacts, from: Instant) {
  const { scenario, now } = facts;
  const problems = problemsOf(facts);
  const { phase = 'Pending', rpoHistory, proven } = scenario.status;
  const { objectives, resources } = specOf(scenario);
  // An operator that is down has not recorded the breach that it causes.
  const history =
    rpoHistory && recordRpo(rpoHistory, { expiry: pointExpiry(scenario.status), isMet: true, now });
  const { observed = millis(0), missed = millis(0) } =
    history === undefined ? {} : rpoOver(history, from, now);
  return {
    key: scenarioKeyOf(scenario),
    namespaces: resources.namespaces,
    objectives,
    phase: phase === 'Protected' && problems.some(({ isRisk }) => isRisk) ? 'AtRisk' : phase,
    /** The part of the period that the record covers. */
    observedMillis: observed,
    rpoMissedMillis: missed,
    lastPassedTest: proven,
    findings: problems
      .filter(({ severity, remedy }) => severity !== 'Info' || remedy === 'Test')
      .map(({ reason, why }) => `${reason}: ${why}`),
  };
}

// Records when a scenario missed its RPO. A breach starts when the last published point expired, so the time in which
// the operator was down counts too.

type Breach = RpoHistory['breaches'][number];

interface RpoFacts {
  /** When the point in the previous status exceeds the RPO. */
  readonly expiry: Instant | undefined;
  readonly isMet: boolean;
  readonly now: Instant;
}

/** The record starts when the RPO is first met. */
export function recordRpo(
  history: RpoHistory | undefined,
  { expiry, isMet, now }: RpoFacts,
): RpoHistory | undefined {
  if (history === undefined) return isMet ? { since: toRfc3339(now), breaches: [] } : undefined;
  const closed = history.breaches.filter(({ to }) => to !== undefined);
  // A shorter RPO does not apply to the time before the last entry.
  const from = instant(
    Math.max(Math.min(expiry ?? now, now), Date.parse(closed.at(-1)?.to ?? history.since)),
  );
  const open =
    history.breaches[closed.length] ?? (!isMet || from < now ? { from: toRfc3339(from) } : undefined);
  if (open === undefined) return history;
  return { ...history, breaches: merged([...closed, isMet ? { ...open, to: toRfc3339(now) } : open]) };
}

function merged(breaches: Breach[]): Breach[] {
  if (breaches.length <= MAX_BREACHES) return breaches;
  const spans = breaches
    .slice(1, -1)
    .map(({ to = '' }, index) => Date.parse(to) - Date.parse(breaches[index]?.from ?? ''));
  const index = spans.indexOf(Math.min(...spans));
  const [first, second] = breaches.slice(index);
  if (first === undefined || second === undefined) return breaches;
  const metMillis =
    Date.parse(second.from) - Date.parse(first.to ?? '') + (first.metMillis ?? 0) + (second.metMillis ?? 0);
  return breaches.toSpliced(index, 2, { ...second, from: first.from, metMillis });
}

/** Where merged periods reach outside the interval, it errs towards a longer breach. */
export function rpoOver(
  { since, breaches }: RpoHistory,
  start: Instant,
  end: Instant,
): { readonly observed: Millis; readonly missed: Millis } {
  const missed = sumOf(breaches, ({ from, to, metMillis = 0 }) => {
    const [began, ended] = [Date.parse(from), to === undefined ? end : Date.parse(to)];
    return Math.max(0, Math.min(Math.min(ended, end) - Math.max(began, start), ended - began - metMillis));
  });
  return { observed: millis(Math.max(0, end - Math.max(start, Date.parse(since)))), missed: millis(missed) };
}

export function pointExpiry({ recoveryPoint, acceptedSpec }: DRScenarioStatus): Instant | undefined {
  const asOf = recoveryPoint && currentAsOf(recoveryPoint);
  const rpo = parseDuration(acceptedSpec?.objectives.rpo);
  return asOf === undefined || rpo === undefined ? undefined : laterBy(asOf, rpo);
}
