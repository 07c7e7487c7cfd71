/** The overview that the CLI and the console share: regions, and scenarios ordered by urgency. Pure. */

import { at, definedFields } from '../../../api/fields.ts';
import type { Transfer, VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import type { Millis } from '../../base/time.ts';
import { type Unprotected, whyUnprotected } from '../../data/volumes/unprotected.ts';
import { provenAtIn } from '../../executions/dr-test/tested-region.ts';
import { millisOf } from '../../executions/protection/loss.ts';
import {
  activeRegionOf,
  directionOf,
  gatherScenarioFacts,
  type OverviewFacts,
  orientedSpecOf,
  type ScenarioFacts,
  type ScenarioObject,
  scenarioKeyOf,
} from '../../records/scenario/facts.ts';
import { assess } from './assess.ts';
import { type Assessment, URGENCIES } from './assessment.ts';
import { type Figures, figuresOf, timeToDecide } from './figures.ts';
import { isRecoveryOut } from './outage.ts';

export interface RegionLine {
  readonly name: string;
  readonly verdict: Verdict;
  readonly since?: string;
  /** Healthy and total zones, such as `2/3`. */
  readonly zones?: string;
  readonly message?: string;
  /** Why it could not fence itself if Antipode were cut off from it. */
  readonly notSelfFencing?: string;
}

export interface ScenarioLine extends Assessment, Figures {
  readonly namespace: string;
  readonly name: string;
  /** The active region. */
  readonly region: string;
  /** The replication target. This is the primary region while replication is reversed. */
  readonly recovery: string;
  /** The time of the last successful DR test, unless it ran in another region than `recovery`. */
  readonly provenAt?: string;
}

export interface Overview {
  readonly regions: readonly RegionLine[];
  readonly scenarios: readonly ScenarioLine[];
}

export const whyNotSelfFencing = ({ conditions }: OverviewFacts['regions'][number]['status']) =>
  conditions?.find(({ type, status }) => type === 'SelfFencing' && status !== 'True')?.message;

export function overviewOf(facts: OverviewFacts): Overview {
  return {
    regions: facts.regions
      .map(({ name, status }) => ({
        name,
        verdict: status.verdict ?? 'Unknown',
        ...definedFields({ since: status.verdictSince, zones: status.zonesHealthy, message: status.message }),
        ...definedFields({ notSelfFencing: whyNotSelfFencing(status) }),
      }))
      .toSorted((a, b) => a.name.localeCompare(b.name)),
    scenarios: assessAll(facts).map(({ line }) => line),
  };
}

export interface AssessedScenario {
  readonly scenario: ScenarioObject;
  readonly line: ScenarioLine;
}

interface Ranked extends AssessedScenario {
  readonly left: Millis;
}

/** Most urgent first. A scenario whose inputs have not changed returns the same object as in the previous call. */
export function assessAll(facts: OverviewFacts): readonly AssessedScenario[] {
  return facts.scenarios
    .map((scenario) => assessCached(gatherScenarioFacts(scenario, facts)))
    .toSorted(
      (a, b) =>
        rank(a.line) - rank(b.line) ||
        // During an outage, the scenario with the least time left to meet its RTO comes first.
        (a.line.urgency === 'Act' ? a.left - b.left : 0) ||
        rpoUsage(b.line) - rpoUsage(a.line) ||
        scenarioKeyOf(a.line).localeCompare(scenarioKeyOf(b.line)),
    );
}

const cache = new WeakMap<ScenarioObject, { readonly by: ScenarioFacts; readonly as: Ranked }>();

/** Cached, because the console assesses all scenarios every second and whenever one of them changes. */
function assessCached(facts: ScenarioFacts): Ranked {
  const { scenario } = facts;
  const before = cache.get(scenario);
  if (before !== undefined && isSame(before.by, facts)) return before.as;
  const as = { scenario, line: lineOf(facts), left: timeToDecide(facts) };
  cache.set(scenario, { by: facts, as });
  return as;
}

const isSame = (a: ScenarioFacts, b: ScenarioFacts): boolean =>
  Object.entries(a).every(([name, value]) => value === at(b, name));

const rank = ({ urgency }: ScenarioLine): number => URGENCIES.indexOf(urgency);

/** The share of the RPO that is used, rounded to tenths so that rows do not keep changing places. */
const rpoUsage = ({ loss, rpoMillis }: ScenarioLine): number =>
  rpoMillis === 0 ? 0 : Math.floor((10 * (millisOf(loss) ?? Number.MAX_SAFE_INTEGER)) / rpoMillis);

export function lineOf(surveyed: ScenarioFacts): ScenarioLine {
  const { scenario } = surveyed;
  const provenAt = provenAtIn(directionOf(scenario).to, scenario.status.proven);
  return {
    namespace: scenario.namespace,
    name: scenario.name,
    region: activeRegionOf(scenario),
    recovery: directionOf(scenario).to,
    ...assess(surveyed),
    ...figuresOf(surveyed),
    ...(provenAt === undefined ? {} : { provenAt }),
  };
}

export interface VolumeLine extends Partial<VolumeStatus> {
  readonly claim: string;
  readonly unprotected?: Pick<Unprotected, 'reason' | 'message'>;
  readonly transfers: readonly Transfer[];
}

/**
 * The PVCs of a scenario as the CLI and the console show them.
 * During its first copy a PVC has a transfer and no status yet.
 */
export function volumeLines(scenario: ScenarioObject, line: ScenarioLine): readonly VolumeLine[] {
  const { volumes = [], transfers = [], noStandby } = scenario.status;
  const byClaim = new Map(volumes.map((volume) => [volume.claim, volume]));
  const claims = new Set([...volumes, ...transfers].map(({ claim }) => claim));
  return [...claims].map((claim) => {
    const volume = byClaim.get(claim);
    const [unprotected] =
      volume === undefined ? [] : whyUnprotected(volume, orientedSpecOf(scenario), noStandby);
    const message =
      unprotected?.reason === 'RestoreNotVerified' && isRecoveryOut(line)
        ? `its copy cannot be restored until ${line.recovery} is back`
        : (unprotected?.message ?? '');
    return {
      ...volume,
      claim,
      ...(unprotected && { unprotected: { reason: unprotected.reason, message } }),
      transfers: transfers.filter((transfer) => transfer.claim === claim),
    };
  });
}
