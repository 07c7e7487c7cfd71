/** Regions, and scenarios with those that need somebody first: what the command line and the console show alike. Pure. */
import type { Verdict } from '../../api/v1alpha1/region-health.ts';
import type { Millis } from '../time.ts';
import { assess } from './assess.ts';
import { type Assessment, URGENCIES } from './assessment.ts';
import {
  activeRegionOf,
  directionOf,
  type OverviewFacts,
  type ScenarioObject,
  type Surveyed,
  survey,
} from './facts.ts';
import { type Figures, figuresOf, timeToDecide } from './figures.ts';

export interface RegionLine {
  readonly name: string;
  readonly verdict: Verdict;
  readonly since?: string;
  /** Healthy zones of all, `2/3`. */
  readonly zones?: string;
  readonly message?: string;
}

export interface ScenarioLine extends Assessment, Figures {
  readonly namespace: string;
  readonly name: string;
  /** Where it runs. */
  readonly region: string;
  /** Where it is copied to: its home, once copying has turned round. */
  readonly recovery: string;
  /** When a test has last succeeded. */
  readonly provenAt?: string;
}

export interface Overview {
  readonly regions: readonly RegionLine[];
  readonly scenarios: readonly ScenarioLine[];
}

export function overviewOf(facts: OverviewFacts): Overview {
  return {
    regions: facts.regions
      .map(({ name, status }) => ({
        name,
        verdict: status.verdict ?? 'Unknown',
        ...(status.verdictSince === undefined ? {} : { since: status.verdictSince }),
        ...(status.zonesHealthy === undefined ? {} : { zones: status.zonesHealthy }),
        ...(status.message === undefined ? {} : { message: status.message }),
      }))
      .toSorted((a, b) => a.name.localeCompare(b.name)),
    scenarios: judgeAll(facts).map(({ line }) => line),
  };
}

export interface Judged {
  readonly scenario: ScenarioObject;
  readonly line: ScenarioLine;
}

interface Ranked extends Judged {
  readonly left: Millis;
}

/** Those that need somebody first. One of which the same is known as before is the same object as before. */
export function judgeAll(facts: OverviewFacts): readonly Judged[] {
  return facts.scenarios
    .map((scenario) => judge(survey(scenario, facts)))
    .toSorted(
      (a, b) =>
        rank(a.line) - rank(b.line) ||
        // At night the one goes first that has the least time left.
        (a.line.urgency === 'Act' ? a.left - b.left : 0) ||
        spent(b.line) - spent(a.line) ||
        keyOf(a.line).localeCompare(keyOf(b.line)),
    );
}

const judged = new WeakMap<ScenarioObject, { readonly by: Surveyed; readonly as: Ranked }>();

/** The console asks again whenever one of many has changed, and each second. */
function judge(by: Surveyed): Ranked {
  const { scenario } = by;
  const before = judged.get(scenario);
  if (before !== undefined && isSame(before.by, by)) return before.as;
  const as = { scenario, line: lineOf(by), left: timeToDecide(by) };
  judged.set(scenario, { by, as });
  return as;
}

const isSame = (a: Surveyed, b: Surveyed): boolean =>
  a.now === b.now &&
  a.active === b.active &&
  a.recovery === b.recovery &&
  a.running === b.running &&
  a.failed === b.failed;

const rank = ({ urgency }: ScenarioLine): number => URGENCIES.indexOf(urgency);
const keyOf = ({ namespace, name }: ScenarioLine): string => `${namespace}/${name}`;

/** How much of the RPO is used up, in tenths, so that lines do not change places all the time. */
const spent = ({ lossMillis, rpoMillis }: ScenarioLine): number =>
  lossMillis === undefined || rpoMillis === 0 ? 0 : Math.floor((10 * lossMillis) / rpoMillis);

export function lineOf(surveyed: Surveyed): ScenarioLine {
  const { scenario } = surveyed;
  const { proven } = scenario.status;
  return {
    namespace: scenario.namespace,
    name: scenario.name,
    region: activeRegionOf(scenario),
    recovery: directionOf(scenario).to,
    ...assess(surveyed),
    ...figuresOf(surveyed),
    ...(proven === undefined ? {} : { provenAt: proven.at }),
  };
}
