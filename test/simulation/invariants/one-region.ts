/** An application runs in one region, beside its dependencies, and does not return unannounced once it is retired. */
import { textAt } from '../../../src/api/fields.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { DEPENDENCIES } from '../world/applications.ts';
import {
  applicationOf,
  conditionOf,
  type Execution,
  executions,
  movesOf,
  policies,
  type Scenario,
  scenariosOf,
} from '../world/resources.ts';
import type { World } from '../world/world.ts';
import type { Stopwatch } from './stopwatch.ts';

/** A new operator waits for the Lease, and then reads the fences. */
const STATUS_LAG_SECONDS = 40;
/** A policy also waits until its region counts as healthy, and reads it every 20 s. */
const POLICY_LAG_SECONDS = 70;
/** The lag of the status, and a Pod's grace period. */
const FENCE_SECONDS = STATUS_LAG_SECONDS + 30;

/** A Pending Pod starts as soon as there is room. */
const hasPods = ({ api }: ModelCluster, application: Application): boolean =>
  api.all('Pod', application).length > 0;

const runsTwiceBetweenMoves = (world: World, application: Application): boolean =>
  world.regions.every((region) => hasPods(region, application)) && movesOf(world, application).length === 0;

/** Without a working operator and objective cluster, no status changes. */
const FREEZES_STATUS = /stopped|frozen|objective|kills/;
/** A policy must read both regions, whereas a scenario must doubt a fence that it cannot read. */
const HIDES_REGION = /^(outage|partition|flaky|slow) (west|north|issuer)/;

/** A spared controller is no report that the application itself runs twice. */
const reportsApplication = (condition: unknown): boolean =>
  textAt(condition, 'type') === 'Fenced' &&
  textAt(condition, 'status') !== 'True' &&
  textAt(condition, 'reason') !== 'ControllersRunTwice';

/** Two regions may run an application only while status says so. A running move does, unless `Fenced` denies it. */
export function checkSplitBrain(world: World, stopwatch: Stopwatch): void {
  if (world.faults.occurredSince(world.now, FREEZES_STATUS)) return;
  for (const application of world.applications()) {
    const own = scenariosOf(world, application);
    if (own.length === 0 && world.faults.occurredSince(world.now, HIDES_REGION)) continue;
    const isMoving = movesOf(world, application).length > 0;
    const responsible = policies(world).filter(
      ({ metadata, spec }) =>
        metadata.namespace === 'dr' &&
        !(spec.namespaces?.ignore?.includes(application) && wasWarnedOnDeletion(world, application)),
    );
    const isReported =
      own.some(({ status }) => status?.conditions?.some(reportsApplication)) ||
      (isMoving && own.every((scenario) => conditionOf(scenario, 'Fenced') !== 'True')) ||
      (own.length === 0 &&
        responsible.every(({ status }) => JSON.stringify(status?.conditions ?? []).includes(application)));
    const isSplit =
      world.regions.every((region) => !region.isDown && hasPods(region, application)) && !isReported;
    const problem = `${application} has Pods in both regions, and ${own.length === 0 ? 'it has no scenario and no policy names it' : 'no Fenced condition reports that'}`;
    world.judge(
      'split-brain',
      isSplit &&
        stopwatch.secondsOf(problem) >= (own.length === 0 ? POLICY_LAG_SECONDS : STATUS_LAG_SECONDS) &&
        problem,
    );
  }
}

/** This is the only report for an application that a user has also excluded from its policy. */
const wasWarnedOnDeletion = ({ objective }: World, application: Application): boolean =>
  objective.api
    .all('Event')
    .some(
      (event) =>
        textAt(event, 'reason') === 'FencesLeft' &&
        textAt(event, 'type') === 'Warning' &&
        textAt(event, 'involvedObject', 'name') === application,
    );

/** A fence needs only the clusters. */
export function checkFencingWithoutStore(world: World, stopwatch: Stopwatch): void {
  if (!world.bucket.isDown || world.faults.quietSeconds(/store/) === 0) return;
  for (const application of world.applications()) {
    const isDue =
      runsTwiceBetweenMoves(world, application) &&
      scenariosOf(world, application).some(({ status }) => status?.fencingState === 'InProgress');
    const problem = `${application} keeps its Pods in both regions while only the store is down`;
    world.judge('fence-needs-store', isDue && stopwatch.secondsOf(problem) >= FENCE_SECONDS && problem);
  }
}

/** A user who names a scenario asks for its application. */
export function announceReturn({ truth }: World, scenario: Scenario): void {
  const application = applicationOf(scenario);
  const retirement = application && truth.retired.get(application);
  if (retirement !== undefined) retirement.isAnnounced = true;
}

/** The manual promises that a deletion is noticed within this time. */
const NOTICE_MILLIS = 60_000;

/** An application that is listed as left out must not start. */
export function readPreview({ truth, operators }: World, preview: string): void {
  const lines = preview.replaceAll(/^Left out.*\n( .*\n)*/gm, '').split('\n');
  // With shards, the last one watches all regions and their scenarios.
  const responsible = operators.at(-1);
  for (const [application, retirement] of truth.retired) {
    // An operator that died before it could notice the deletion cannot name it. The preview must then warn of that.
    const isUnseen =
      preview.startsWith('STALE') &&
      responsible?.isStopped === true &&
      responsible.killedAt < retirement.at + NOTICE_MILLIS;
    retirement.isAnnounced ||= lines.some(
      (line) => line.includes(application) && (isUnseen || /delet|retired/i.test(line)),
    );
  }
}

export function checkRetired(world: World): void {
  if (world.isRecovering) return;
  for (const [application, { at, region, isAnnounced }] of world.truth.retired) {
    const started = world
      .runningIn(application)
      .find(({ api }) => api.get('Namespace', '', application)?.metadata.deletionTimestamp === undefined);
    // A deletion shortly before the region was lost is a change like any other, which may be lost within the RPO.
    const lostAt = region.isDown ? (world.lostAt.get(region) ?? 0) : Infinity;
    // The same holds shortly before a user confirmed the region's failover, however long a fault then delays that.
    const confirmedAt = movesOf(world, application)
      .filter(
        ({ spec }) =>
          spec?.kind === 'Failover' && spec.group?.region === region.name && spec.approval !== 'Required',
      )
      .map(({ metadata }) => Date.parse(metadata.creationTimestamp));
    const end = Math.min(world.now, lostAt, ...confirmedAt);
    // Nothing can notice a deletion while everything is shut down, or while no operator can hold the Lease.
    const partitions = world.faults.periods.filter(({ name }) => name === 'partition objective');
    const knownFor = [...world.shutdowns, ...partitions].reduce(
      (left, { from, until }) => left - Math.max(0, Math.min(until, end) - Math.max(from, at)),
      end - at,
    );
    // Only the status, the store and the region itself know of a deletion.
    const isForgotten = world.etcdRestoredAt > at && region.isDown && world.bucket.isDown;
    const isWrong =
      started !== undefined && !isAnnounced && !isForgotten && knownFor > world.rpoSeconds * 1000;
    world.judge(
      'retired-application-started',
      isWrong &&
        `${application} started in ${started.name}, ${Math.round(knownFor / 1000)} s after its namespace was deleted`,
    );
    if (started !== undefined) world.truth.retired.delete(application);
  }
}

const hasFoundDeletionSince = (world: World, application: Application, since: number): boolean =>
  world.truth.hasDeletions.has(application) &&
  scenariosOf(world, application)
    .flatMap(({ status }) => status?.conditions ?? [])
    .some(
      ({ type, status, lastTransitionTime = '' }) =>
        type === 'SourceIntact' && status === 'False' && Date.parse(lastTransitionTime) > since,
    );

/** A planned move of a region that nothing disturbed does not move a dependency and refuse its dependent. */
export function checkDependencies(world: World, { metadata, spec, status }: Execution): void {
  const createdAt = Date.parse(status?.startedAt ?? '');
  const isUndisturbed =
    world.lastActionStartedAt <= createdAt && world.faults.quietSeconds() * 1000 > world.now - createdAt;
  if ((spec?.kind !== 'Switchover' && spec?.kind !== 'Failback') || !isUndisturbed) return;
  const phaseOf = (name: string): string | undefined =>
    executions(world).find(
      (member) => member.spec?.partOf?.uid === metadata.uid && member.spec.scenario === name,
    )?.status?.phase;
  for (const { dependent, dependency } of DEPENDENCIES) {
    if (!world.setup.applications.includes(dependency) || phaseOf(dependency) !== 'Succeeded') continue;
    // A mass deletion disturbs the move when a capture finds it. The group's result must then name the separation.
    if (hasFoundDeletionSince(world, dependent, createdAt)) continue;
    const home = world.homeOf(dependent);
    const isSeparated =
      phaseOf(dependent) === 'Refused' && home !== undefined && home !== world.homeOf(dependency);
    world.judge(
      'dependency-separated',
      isSeparated &&
        movesOf(world, dependent).length === 0 &&
        `${metadata.name} moved ${dependency}, and refused to move ${dependent}, which needs it`,
    );
  }
}
