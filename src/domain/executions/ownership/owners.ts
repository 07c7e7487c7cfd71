/**
 * Decides which scenario owns an application that several name. Only a spec in effect counts, and a scenario gives way
 * only to one that has been seen to recover everything that it would. Each scenario records the result in its status
 * and in the store, for readers that cannot see the others. Pure.
 */

import { parseRefKey } from '../../../api/object.ts';
import { indexBy } from '../../base/alike.ts';
import { findCondition } from '../../base/conditions.ts';
import { firstFew } from '../../base/first-few.ts';
import { compareText } from '../../base/sorting.ts';
import { fromRfc3339, instant, rpoOf, toRfc3339 } from '../../base/time.ts';
import { mayGiveWay } from '../../data/points/last-good-data.ts';
import { currentAsOf } from '../../data/points/point-age.ts';
import { inStoreOf, isSameStore } from '../../data/points/point-data.ts';
import { isDataRequested, summarizePvcData } from '../../data/volumes/data-at-risk.ts';
import { hostnamesOf } from '../../graph/dns/desired.ts';
import {
  activeRegionOf,
  isRefused,
  isRejected,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from '../../records/scenario/facts.ts';
import { type NotOwner, OWNERSHIP_STATES } from '../../records/scenario/ownership-states.ts';
import { replicatorsOf } from '../../records/scenario/replicator-subjects.ts';
import {
  contains,
  selectsAll,
  selectsAllOf,
  selectsEveryWorkload,
} from '../../records/scenario/selection.ts';
import { isMovePhase } from '../../records/scenario/summary-conditions.ts';
import { dropsBucket, weakeningOf } from './weakening.ts';

export const POLICY_LABEL = 'antipode.dev/policy';
/** On a generated scenario: why the policy has suspended it. */
export const SUSPENDED_LABEL = 'antipode.dev/suspended-because';

type Scenarios = readonly ScenarioObject[];

export interface Standing extends NotOwner {
  /** The scenario that has the application instead. */
  readonly owner?: ScenarioObject;
}

const isGenerated = ({ labels }: ScenarioObject): boolean => labels?.[POLICY_LABEL] !== undefined;
const isAway = (scenario: ScenarioObject): boolean =>
  activeRegionOf(scenario) !== specOf(scenario).source.region;
const isManual = (scenario: ScenarioObject): boolean => specOf(scenario).failover.mode === 'Manual';
const hasDnsRecords = (scenario: ScenarioObject): boolean => specOf(scenario).dns.records.length > 0;

/** A rejected edit leaves the earlier spec in effect. A suspension for a successor ends when that is gone. */
export function isActive(scenario: ScenarioObject): boolean {
  const { acceptedGeneration, observedGeneration } = scenario.status;
  if (isRejected(scenario) || (isRefused(scenario) && acceptedGeneration === observedGeneration))
    return false;
  return !specOf(scenario).suspend || scenario.labels?.[SUSPENDED_LABEL] === 'handwritten';
}

/** Whether its namespaces count as protected when it is. @param intended exclusions that a policy also has */
export const standsForNamespace = (
  scenario: ScenarioObject,
  intended?: Parameters<typeof selectsEveryWorkload>[1],
): boolean => isGenerated(scenario) || selectsEveryWorkload(specOf(scenario).resources, intended);

function isAtRest(scenario: ScenarioObject): boolean {
  const { phase, placement, attemptedPlacement, ownership } = scenario.status;
  // The phase also shows a move that is about to be refused. One that is admitted clears the ownership state.
  const hasMove = isMovePhase(phase) && ownership?.state !== 'TakenOver';
  const isMoving = hasMove || attemptedPlacement !== undefined || placement?.state === 'Partial';
  return !isAway(scenario) && !isMoving;
}

const asOf = ({ status: { recoveryPoint } }: ScenarioObject): number =>
  (recoveryPoint && currentAsOf(recoveryPoint)) ?? 0;

const copiedPvcs = ({ status: { volumes = [] } }: ScenarioObject): readonly string[] =>
  volumes.filter(({ strategy }) => strategy !== 'Exclude').map(({ claim }) => claim);

/** Whether `next` selects all that `current` does in these namespaces, with its data. */
function covers(next: ScenarioObject, current: ScenarioObject, namespaces: readonly string[]): boolean {
  const { resources, replication } = specOf(next);
  return (
    contains(resources, { ...specOf(current).resources, namespaces: [...namespaces] }) &&
    (replicatorsOf(specOf(current)).length === 0 || replicatorsOf(specOf(next)).length > 0) &&
    copiedPvcs(current)
      .filter((claim) => namespaces.includes(parseRefKey(claim)?.namespace ?? ''))
      .every((claim) => isDataRequested(claim, replication.volumes))
  );
}

const hasUsableCopies = (scenario: ScenarioObject): boolean =>
  scenario.status.recoveryPoint?.damage === undefined &&
  summarizePvcData(scenario.status, specOf(scenario)).unprotected.length === 0;

const isDuplicate = ({ status }: ScenarioObject): boolean => status.ownership?.state === 'Duplicate';

const coversWhole = (next: ScenarioObject, current: ScenarioObject): boolean =>
  covers(next, current, specOf(current).resources.namespaces);

/**
 * How much older the point of `next` may be. The source may be lost without anyone knowing yet, so the scenario whose
 * data loss is being predicted is not replaced by an older point, unless it could not recover all that `next` does.
 */
const allowedLag = (next: ScenarioObject, current: ScenarioObject): number =>
  isActive(current) && !isDuplicate(current) && coversWhole(current, next) ? 0 : rpoOf(specOf(next));

/** A scenario that is taken over refuses moves. Its newer point stays usable until the source was seen to be alive. */
function hasLastPoint(current: ScenarioObject, next: ScenarioObject): boolean {
  const replacedAt = isDuplicate(current) ? Date.parse(current.status.ownership?.since ?? '') : Infinity;
  return coversWhole(next, current) && asOf(next) < Math.min(asOf(current), replacedAt);
}

/** Whether recovering with `next` would lose no PVC's data, and no more time than {@link allowedLag}. */
function hasCaughtUp(next: ScenarioObject, current: ScenarioObject): boolean {
  if (isAway(next)) return true;
  const needed = new Set(copiedPvcs(current));
  return (
    next.status.recoveryPoint !== undefined &&
    // A scenario that began after a mass deletion has only what was left, and would not hold a failover back.
    (current.status.vanished?.point === undefined || next.status.vanished?.point !== undefined) &&
    (hasUsableCopies(next) || current.status.recoveryPoint === undefined || !hasUsableCopies(current)) &&
    asOf(current) - asOf(next) <= allowedLag(next, current) &&
    !(next.status.volumes ?? []).some(({ claim, strategy }) => strategy === 'Exclude' && needed.has(claim))
  );
}

/**
 * How old a point may be that replaces the scenario's own. That can happen after the source is lost, so its data loss
 * counts from then beforehand. No point of a rival is older than its last one, or than its first accepted spec.
 */
function successorAsOf(current: ScenarioObject, rivals: Scenarios): string | undefined {
  if (!isAtRest(current) || isTakenOver(current) || asOf(current) === 0) return undefined;
  const times = rivals
    .filter((next) => isActive(next) && coversWhole(next, current) && allowedLag(next, current) > 0)
    .map((next) => {
      const acceptedAt = fromRfc3339(findCondition(next.status.conditions, 'Accepted')?.lastTransitionTime);
      return Math.max(asOf(next) || (acceptedAt ?? 0), asOf(current) - allowedLag(next, current));
    });
  return times.length === 0 ? undefined : toRfc3339(instant(Math.min(...times)));
}

/** Finds the other scenarios that name one of a scenario's namespaces in its primary region, in the given order. */
function rivalFinder(scenarios: Scenarios): (of: ScenarioObject) => Scenarios {
  const placesOf = (scenario: ScenarioObject): readonly string[] =>
    specOf(scenario).resources.namespaces.map((name) => `${specOf(scenario).source.region}/${name}`);
  const byPlace = indexBy(scenarios, placesOf);
  return (of) => placesOf(of).flatMap((place) => byPlace.get(place)?.filter((one) => one !== of) ?? []);
}

/** A team does not learn the names of another team's scenarios. */
export const nameFor = (
  reader: Pick<ScenarioObject, 'namespace'>,
  { namespace, name }: Pick<ScenarioObject, 'namespace' | 'name'>,
): string => (reader.namespace === namespace ? `the scenario ${name}` : 'a scenario in another namespace');

const isTakenOver = ({ status, labels }: ScenarioObject): boolean =>
  status.ownership?.state === 'TakenOver' || labels?.[SUSPENDED_LABEL] === 'handwritten';

/** A bucket's protection never ends by itself. Nothing would remain to report that a part of a scenario was weakened. */
const isTooWeak = (next: ScenarioObject, current: ScenarioObject): boolean =>
  coversWhole(next, current)
    ? dropsBucket(inStoreOf(specOf(next), next.status.recoveryPoint?.store), specOf(current)) ||
      dropsBucket(specOf(next), specOf(current))
    : weakeningOf(specOf(next), specOf(current)) !== undefined;

/** A generated scenario gives way to a handwritten one, and an inactive one to any. Neither does so during a move. */
function successorOf(
  scenario: ScenarioObject,
  rivals: Scenarios,
  namespaces = specOf(scenario).resources.namespaces,
): ScenarioObject | undefined {
  const { recoveryPoint, placement, fencingState = 'Fenced' } = scenario.status;
  const hasGivenWay = isTakenOver(scenario);
  const isPreview = !isGenerated(scenario) && (recoveryPoint ?? placement) === undefined;
  const isSettled = hasGivenWay || ['Fenced', 'StandbyPending'].includes(fencingState);
  if (isPreview || !isAtRest(scenario) || !isSettled) return undefined;
  return rivals.find(
    (next) =>
      isActive(next) &&
      (!isActive(scenario) || (isGenerated(scenario) && !isGenerated(next))) &&
      covers(next, scenario, namespaces) &&
      (hasGivenWay ||
        !isActive(scenario) ||
        isAway(next) ||
        // Only the scenario that has published a DNS record can switch it.
        (!hasDnsRecords(scenario) &&
          !hasLastPoint(scenario, next) &&
          !isTooWeak(next, scenario) &&
          mayGiveWay(scenario.status, next.status))) &&
      (hasGivenWay
        ? (next.status.recoveryPoint ?? next.status.placement) !== undefined
        : hasCaughtUp(next, scenario)),
  );
}

function unswitchedRecords(scenario: ScenarioObject, owner: ScenarioObject): string {
  const lacking = hostnamesOf(specOf(scenario)).filter((name) => !hostnamesOf(specOf(owner)).includes(name));
  return lacking.length === 0 ? '' : `, but does not switch DNS for ${firstFew(lacking, 2)}`;
}

function takeoverBy(owner: ScenarioObject, scenario: ScenarioObject): Standing {
  const [next, current] = [specOf(owner), specOf(scenario)];
  const weakening = weakeningOf(next, current);
  const store = isSameStore(next.replication.store, current.replication.store) ? '' : ' in another store';
  return {
    state: 'TakenOver',
    message: `${nameFor(scenario, owner)} has taken over its application${store}${weakening === undefined ? '' : ` (with ${weakening})`}${unswitchedRecords(scenario, owner)}`,
    owner,
    ...(dropsBucket(next, current) && !isAway(owner) && { hasOnlyBucket: true }),
  };
}

export type Shortfall = NonNullable<ScenarioObject['status']['weakerThanPolicy']>;

/** A generated scenario stands for what its policy requires, until a user deletes it. */
function shortfallOf(
  scenario: ScenarioObject,
  rivals: Scenarios,
  standings: Owners['standings'],
): Shortfall | undefined {
  if (isGenerated(scenario) || !isActive(scenario)) return undefined;
  const shortfalls = rivals
    .filter((other) => isGenerated(other) && isActive(other))
    .filter((other) => specOf(other).resources.namespaces.some((name) => covers(scenario, other, [name])))
    .flatMap((other) => {
      const weakening = weakeningOf(specOf(scenario), specOf(other));
      if (weakening === undefined) return [];
      const { state, owner } = standings.get(scenarioKeyOf(other)) ?? {};
      const hasTakenOver = state === 'TakenOver' && owner === scenario;
      const command =
        other.namespace === scenario.namespace
          ? `kubectl -n ${other.namespace} delete drscenario ${other.name}`
          : "ask the policy's owner";
      const message = `it ${hasTakenOver ? 'has replaced' : 'has not replaced'} ${nameFor(scenario, other)}, which a DRPolicy generated, and protects less (${weakening}). Match the policy's settings, or accept this by deleting the generated scenario: ${command}`;
      return { message, hasTakenOver };
    });
  return shortfalls.find(({ hasTakenOver }) => hasTakenOver) ?? shortfalls[0];
}

function standingOf(
  scenario: ScenarioObject,
  rivals: Scenarios,
  successor: ScenarioObject | undefined,
): Standing | undefined {
  if (successor !== undefined) return takeoverBy(successor, scenario);
  // Between handwritten scenarios, which may share a namespace on purpose, only a fence shows this.
  const mover = rivals.find(
    (other) =>
      isAway(other) &&
      (isGenerated(other) || isGenerated(scenario)) &&
      (selectsAll(specOf(other).resources) ||
        selectsAllOf(specOf(other).resources, specOf(scenario).resources)),
  );
  if (mover !== undefined && isAtRest(scenario)) {
    const message = `${nameFor(scenario, mover)} has moved its application to ${activeRegionOf(mover)}`;
    return { state: 'RunsElsewhere', message, owner: mover };
  }
  return scenario.labels?.[SUSPENDED_LABEL] === 'deselected' && specOf(scenario).suspend
    ? { state: 'Ignored', message: 'its DRPolicy no longer selects its namespace' }
    : undefined;
}

function duplicateOf(scenario: ScenarioObject, owner: ScenarioObject): Standing {
  const weakening = isGenerated(owner) ? weakeningOf(specOf(scenario), specOf(owner)) : undefined;
  const better = weakening === undefined ? '' : ` and protects them better (this one has ${weakening})`;
  const message = `${nameFor(scenario, owner)} recovers the same objects${better}${unswitchedRecords(scenario, owner)}`;
  return { state: 'Duplicate', message, owner };
}

const mayMove = ({ status: { ownership } }: ScenarioObject): boolean =>
  ownership === undefined || OWNERSHIP_STATES[ownership.state].moves;

/** Among scenarios that could replace each other, the first of these that differs decides. */
const PREFERENCES: readonly ((scenario: ScenarioObject) => boolean)[] = [
  (scenario) => isGenerated(scenario) && hasDnsRecords(scenario),
  (scenario) => !isGenerated(scenario),
  ({ status }) => status.placement !== undefined,
  (scenario) => !isManual(scenario),
  hasDnsRecords,
];

const byPreference = (a: ScenarioObject, b: ScenarioObject): number =>
  PREFERENCES.map((has) => Number(has(b)) - Number(has(a))).find((difference) => difference !== 0) ??
  compareText(scenarioKeyOf(a), scenarioKeyOf(b));

/** The scenarios that would only restore again what another of these restores. One of each application remains. */
export function duplicatesAmong(scenarios: Scenarios): ReadonlyMap<ScenarioObject, Standing> {
  const ranked = scenarios.toSorted(byPreference);
  const rivalsOf = rivalFinder(ranked.filter((one) => isActive(one) && mayMove(one)));
  const duplicates = new Map<ScenarioObject, Standing>();
  for (const scenario of ranked.toReversed().filter(isAtRest)) {
    const owner = rivalsOf(scenario).find(
      (other) =>
        !duplicates.has(other) &&
        (isRejected(scenario) || (coversWhole(other, scenario) && hasCaughtUp(other, scenario))),
    );
    if (owner !== undefined) duplicates.set(scenario, duplicateOf(scenario, owner));
  }
  return duplicates;
}

export interface Captured extends ScenarioObject {
  /** Undefined if it has no point to restore. */
  readonly capturedAt: string | undefined;
}

/**
 * Like {@link duplicatesAmong}, for scenarios that are known only by their newest stored point and their record. A
 * store does not show which of them still exist, so the newest point of each namespace decides.
 */
export function storedDuplicates(scenarios: readonly Captured[]): ReadonlyMap<ScenarioObject, Standing> {
  const rankOf = ({ status: { ownership } }: ScenarioObject): number =>
    Number(ownership?.state === 'Duplicate' || ownership?.state === 'Blocked');
  const ranked = scenarios.toSorted(
    (a, b) => rankOf(a) - rankOf(b) || compareText(b.capturedAt ?? '', a.capturedAt ?? ''),
  );
  const rivalsOf = rivalFinder(ranked);
  const kept = new Set<ScenarioObject>();
  const duplicates = new Map<ScenarioObject, Standing>();
  for (const scenario of ranked) {
    const before = rivalsOf(scenario).filter((other) => kept.has(other));
    const [owner, ...others] = specOf(scenario).resources.namespaces.map((name) =>
      before.find((other) => covers(other, scenario, [name])),
    );
    if (owner === undefined || others.includes(undefined)) kept.add(scenario);
    else duplicates.set(scenario, duplicateOf(scenario, owner));
  }
  return duplicates;
}

export interface Owners {
  /** By `namespace/name`. A scenario that owns its application has no entry. */
  readonly standings: ReadonlyMap<string, Standing>;
  /** By `namespace/name`: how a handwritten scenario falls short of a generated one that it covers. */
  readonly shortfalls: ReadonlyMap<string, Shortfall>;
  /** By `namespace/name`: see {@link successorAsOf}. */
  readonly successorTimes: ReadonlyMap<string, string | undefined>;
  /** Its namespaces, without those that others have taken. A fence cannot be divided, so it keeps them together. */
  readonly namespacesOf: (scenario: ScenarioObject) => readonly string[];
}

/** @param queued the keys of the scenarios that a group has yet to move. It would not move their successors. */
export function decideOwners(scenarios: Scenarios, queued: ReadonlySet<string> = new Set()): Owners {
  const accepted = scenarios.filter((scenario) => !isRejected(scenario));
  const rivalsOf = rivalFinder(accepted);
  const candidatesFor = (scenario: ScenarioObject): Scenarios =>
    queued.has(scenarioKeyOf(scenario)) && !isTakenOver(scenario) ? [] : rivalsOf(scenario);
  const standings = new Map<string, Standing>();
  for (const scenario of accepted) {
    const standing = standingOf(scenario, rivalsOf(scenario), successorOf(scenario, candidatesFor(scenario)));
    if (standing !== undefined) standings.set(scenarioKeyOf(scenario), standing);
  }
  const shortfalls = new Map<string, Shortfall>();
  for (const scenario of accepted) {
    const shortfall = shortfallOf(scenario, rivalsOf(scenario), standings);
    if (shortfall !== undefined) shortfalls.set(scenarioKeyOf(scenario), shortfall);
  }
  const remaining = accepted.filter((one) => isActive(one) && !standings.has(scenarioKeyOf(one)));
  // A duplicate does not fail over automatically, which is safe only if its owner does.
  for (const [scenario, standing] of duplicatesAmong(remaining))
    if (isManual(scenario) || !isManual(standing.owner ?? scenario))
      standings.set(scenarioKeyOf(scenario), standing);
  return {
    standings,
    shortfalls,
    successorTimes: new Map(accepted.map((one) => [scenarioKeyOf(one), successorAsOf(one, rivalsOf(one))])),
    namespacesOf: (scenario) => {
      const { namespaces } = scenario.spec.resources;
      const rivals = candidatesFor(scenario);
      if (scenario.status.placement !== undefined || successorOf(scenario, rivals) !== undefined)
        return namespaces;
      const kept = namespaces.filter((name) => successorOf(scenario, rivals, [name]) === undefined);
      // A scenario needs a namespace. It is then taken over with that one.
      return kept.length === 0 ? namespaces.slice(0, 1) : kept;
    },
  };
}
