/** A region's agent stops an application that has moved away, in time, and never any other. */
import { parseJson, textAt } from '../../../src/api/fields.ts';
import { FENCE_LABEL } from '../../../src/api/ownership.ts';
import { START } from '../kernel/scheduler.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed, CACHE, runningWorkloads } from '../world/applications.ts';
import { AGENT_SECRET, MOVER_NAMESPACE } from '../world/installation.ts';
import {
  applicationOf,
  conditionOf,
  type Execution,
  hasEnded,
  keyOf,
  movesOf,
  type Scenario,
} from '../world/resources.ts';
import { uidOf } from '../world/strangers.ts';
import type { World } from '../world/world.ts';
import { fenceOf } from './fences.ts';
import type { Stopwatch } from './stopwatch.ts';

/** The operator withdraws an order, and the agent may just have read it. */
const WITHDRAWAL_MILLIS = 15_000;
/** An order that cannot be withdrawn holds until the agent has not read its orders for 30 seconds. A round follows. */
const CHALLENGE_MILLIS = 32_000;
/** The operator connects a new agent, and the region's status shows its first answer. */
const SETUP_MILLIS = 15_000;
/** A ping, its answer and the status show that an agent works again. */
const RECOVERY_MILLIS = 60_000;
/** The agent starts and answers, the operator signs the order, the agent reads it, and the Pods terminate. */
const STOP_SECONDS = 70;
/** A poll, the time for its answer, and a pass. */
const SILENCE_MILLIS = 11_000;
/** A list of the orders, a ping and the two reads of its own cluster, every five seconds. A new ping adds a round and two writes. */
const IDLE_REQUESTS = 56;
/** A renewal between a round's reads of the Secret and of the ping changes the term twice: one more round and write. */
const PER_RENEWAL = 5;
/** A planted file may be replaced by a valid order at any time, so each poll reads it. */
const PER_PLANTED_ORDER = 13;

/** A Pod with the only copy of its data is isolated instead of stopped. */
const serves = (region: ModelCluster, application: Application): boolean =>
  runningWorkloads(region, application).some((name) => name !== CACHE && name !== '');

/** Matches the faults that must not keep a region's agent from its work. */
const harmlessTo = ({ name }: ModelCluster): RegExp =>
  new RegExp(`^partition (of all routes to )?${name}$|^wrong clock|^meddled`);

const configOf = ({ api }: ModelCluster): string | undefined =>
  textAt(api.get('Secret', MOVER_NAMESPACE, AGENT_SECRET), 'data', 'config');

/** The installation is seconds old, and the operator has not yet told the region's agent of the bucket. */
export const awaitsSetup = (world: World, region: ModelCluster): boolean =>
  world.now <= START + SETUP_MILLIS && configOf(region) === undefined;

/** Nothing but `tolerated` and a partition has disturbed the agent since shortly before that time. */
const hasWorkedSince = (world: World, region: ModelCluster, time: number, tolerated?: RegExp): boolean =>
  world.agents.length > 0 &&
  time > START + SETUP_MILLIS &&
  world.faults.periods.every(
    ({ name, until }) =>
      until < time - RECOVERY_MILLIS || harmlessTo(region).test(name) || tolerated?.test(name) === true,
  );

const moveIn = (policy: unknown): string => {
  const placement = parseJson(textAt(policy, 'metadata', 'annotations', 'antipode.dev/placement') ?? '');
  return `${textAt(placement, 'execution')} at ${textAt(placement, 'startedAt')}`;
};

/** Call it before an administrator removes a fence. An agent that has not yet recorded its fence writes it again. */
export function noteRemoval(world: World, region: ModelCluster, application: Application): void {
  const departure = world.departures.of(region, application);
  const policy = fenceOf(region, application);
  const isRecorded =
    departure.fencedAt < world.now - 10_000 &&
    departure.fencedAt > 0 &&
    !world.faults.occurredSince(departure.fencedAt, /agent|flaky|slow|^outage (west|north)/);
  departure.isComplete = false;
  departure.removed = policy !== undefined && isRecorded ? moveIn(policy) : undefined;
}

const isFailingOver = (world: World, region: ModelCluster, application: Application): boolean =>
  world.isRecovering ||
  movesOf(world, application).some(
    ({ spec, status }) => spec?.kind === 'Failover' && status?.plan?.sourceRegion === region.name,
  );

/** A region that is down keeps the Pods that it had. */
const runsAway = (world: World, region: ModelCluster, application: Application): boolean =>
  world
    .otherRegion(region)
    .api.all('Pod', application)
    .some((pod) => textAt(pod, 'status', 'phase') === 'Running');

function checkFenceWrite(world: World, region: ModelCluster, method: string, policy: unknown): void {
  const application = applicationNamed(textAt(policy, 'metadata', 'labels', FENCE_LABEL)?.split('.').at(-1));
  if (application === undefined) return;
  const departure = world.departures.of(region, application);
  // The API server rejects the update of a fence that was removed since the agent read it.
  if (method === 'PUT' && fenceOf(region, application) === undefined) return;
  // It only repairs a fence that exists, which stops nothing new.
  if (moveIn(fenceOf(region, application)) === moveIn(policy)) return;
  departure.fencedAt = world.now;
  const isOrderStuck =
    departure.orderedAt > world.now - CHALLENGE_MILLIS &&
    world.faults.occurredSince(departure.orderedAt, /^no bucket outside the regions$/);
  const isMovedAway =
    isOrderStuck ||
    isFailingOver(world, region, application) ||
    runsAway(world, region, application) ||
    Math.max(departure.orderedAt, departure.ranAwayAt) > world.now - WITHDRAWAL_MILLIS;
  const problem =
    (departure.removed === moveIn(policy) && 'an administrator has removed this fence') ||
    (!isMovedAway && serves(region, application) && 'it has not been moved away');
  world.judge(
    'stopped-by-mistake',
    problem && `the agent fences ${application} in ${region.name} for ${moveIn(policy)}, but ${problem}`,
  );
}

function checkAgentWrite(
  world: World,
  region: ModelCluster,
  method: string,
  path: string,
  body: unknown,
): void {
  if (path.includes('/validatingadmissionpolic') && method === 'DELETE')
    world.violate('split-brain', `the agent in ${region.name} lifts a fence: ${path}`);
  if (path.includes('/validatingadmissionpolicies'))
    checkFenceWrite(world, region, method, parseJson(String(body)));
  const application = applicationNamed(/\/namespaces\/([^/]+)\/pods\//.exec(path)?.[1]);
  if (application === undefined || method !== 'DELETE') return;
  const { orderedAt, ranAwayAt, fencedAt } = world.departures.of(region, application);
  const isMovedAway =
    fenceOf(region, application) !== undefined ||
    Math.max(orderedAt, ranAwayAt, fencedAt) > world.now - WITHDRAWAL_MILLIS;
  world.judge(
    'stopped-by-mistake',
    !isMovedAway && `the agent in ${region.name} sends DELETE ${path} without a fence`,
  );
}

/** Until the returned function is called, the application must not start beside a source whose agent works. */
export function watchOverlap(
  world: World,
  application: Application,
  source: ModelCluster,
  tolerated?: RegExp,
): () => void {
  const startedAt = world.now;
  let isWatching = world.homeOf(application) === source && world.faults.has(`partition ${source.name}`);
  const isCutAtSetup = world.faults.periods.some(
    ({ name, from }) => name === `partition ${source.name}` && from <= START + SETUP_MILLIS,
  );
  // The operator could never tell its agent where the bucket is.
  if (isCutAtSetup && configOf(source) === undefined) isWatching = false;
  const target = world.otherRegion(source);
  target.api.onChange(({ object }) => {
    if (!isWatching || object.kind !== 'Pod' || !serves(target, application)) return;
    isWatching = false;
    if (!hasWorkedSince(world, source, startedAt, tolerated) || world.meddledAt > startedAt - RECOVERY_MILLIS)
      return;
    world.judge(
      'overlap',
      serves(source, application) &&
        `${application} starts in ${target.name} while it runs in ${source.name}, whose agent works`,
    );
  });
  return () => {
    isWatching = false;
  };
}

/** The condition may trail a fence that breaks, but it never becomes True while the old region serves. */
function checkFenced(world: World, before: Scenario, scenario: Scenario): void {
  const [application, left] = [applicationOf(scenario), scenario.status?.placement?.left?.region];
  if (application === undefined || left === undefined || conditionOf(scenario, 'Fenced') !== 'True') return;
  const region = world.cluster(left);
  if (conditionOf(before, 'Fenced') === 'True' || !world.departures.of(region, application).isComplete)
    return;
  world.judge(
    'falsely-fenced',
    serves(region, application) && `Fenced of ${keyOf(scenario)} becomes True, but it runs in ${left}`,
  );
}

/** A source that has no power delays a failover only by seconds. */
function checkPatience(world: World, { metadata, spec, status }: Execution): void {
  const { startedAt = '', finishedAt = '' } = status?.steps?.find(({ kind }) => kind === 'SelfFence') ?? {};
  const [from, until] = [Date.parse(startedAt), Date.parse(finishedAt)];
  const [fault, ...others] = world.faults.periods.filter((period) => period.until > from - RECOVERY_MILLIS);
  const isLost =
    fault?.name === `outage ${status?.plan?.sourceRegion}` && fault.from < from && fault.until > until;
  if (!isLost || others.length > 0 || spec?.control !== undefined) return;
  world.judge(
    'waited-for-lost-source',
    until - from > SILENCE_MILLIS && `${metadata.name} waited ${until - from} ms for a lost fence agent`,
  );
}

export function watchAgents(world: World): void {
  const watches = new Map<string, () => void>();
  world.agentListeners.push((region, { method, path, body }) =>
    checkAgentWrite(world, region, method, path, body),
  );
  for (const region of world.regions)
    region.api.onChange(({ old, object }) => {
      const application = applicationNamed(object.metadata.namespace);
      if (object.kind === 'Pod' && application !== undefined && textAt(old, 'status', 'phase') === 'Running')
        world.departures.of(world.otherRegion(region), application).ranAwayAt = world.now;
    });
  world.objective.api.onChange(({ old, object, isGone }) => {
    if (object.kind === 'DRScenario' && old !== undefined && !world.objective.isDown)
      checkFenced(world, old as Scenario, object as Scenario);
    const execution = object as Execution;
    const [application, plan] = [applicationNamed(execution.spec?.scenario), execution.status?.plan];
    if (object.kind !== 'DRExecution' || application === undefined || plan?.move === undefined) return;
    if (old !== undefined && hasEnded(old as Execution)) return;
    const source = world.cluster(plan.sourceRegion);
    const departure = world.departures.of(source, application);
    const { uid } = object.metadata;
    world.departures.of(world.otherRegion(source), application).isComplete = false;
    departure.isComplete = execution.status?.phase === 'Succeeded' && !world.objective.isDown;
    if (execution.spec?.kind !== 'Failover') return;
    departure.orderedAt = world.now;
    watches.getOrInsertComputed(uid, () => watchOverlap(world, application, source));
    if (isGone || hasEnded(execution) || execution.spec.control?.skip !== undefined) watches.get(uid)?.();
    if (hasEnded(execution)) checkPatience(world, execution);
  });
}

/** A region that is still cut off after a completed move stops the application by itself. */
export function checkReturns(world: World, stopwatch: Stopwatch): void {
  for (const { region } of world.agents) {
    if (!world.faults.has(`partition ${region.name}`) || world.faults.quietSeconds(harmlessTo(region)) < 20)
      continue;
    // An operator that was cut off in the first seconds of its installation has not told the agent of the bucket.
    if (configOf(region) === undefined) continue;
    for (const application of world.applications()) {
      const isDue =
        world.departures.of(region, application).isComplete &&
        movesOf(world, application).length === 0 &&
        serves(region, application) &&
        serves(world.otherRegion(region), application) &&
        world.objective.api
          .all('DRScenario')
          .some(
            (one) =>
              applicationOf(one as Scenario) === application &&
              textAt(one, 'status', 'placement', 'left', 'region') === region.name &&
              textAt(one, 'status', 'fencingState') !== 'Undecided',
          );
      const problem = `${application} has moved, but keeps running in ${region.name}, whose agent works`;
      world.judge('not-self-fenced', isDue && stopwatch.secondsOf(problem) >= STOP_SECONDS && problem);
    }
  }
}

/** @returns the check for each minute. The agents' requests do not count as the operator's. */
export function agentRequestCheck(world: World): (isIdle: boolean) => void {
  const configs = new Map<ModelCluster, string | undefined>();
  return (isIdle) => {
    for (const agent of world.agents) {
      const renewal = configs.get(agent.region) === configOf(agent.region) ? 0 : PER_RENEWAL;
      configs.set(agent.region, configOf(agent.region));
      const planted = [...world.planted].filter(
        ([key, body]) =>
          key.includes(`/${uidOf(agent.region)}/orders/`) && world.bucket.objects.get(key) === body,
      );
      world.judge(
        'too-many-requests',
        isIdle &&
          agent.requests > IDLE_REQUESTS + renewal + planted.length * PER_PLANTED_ORDER &&
          `the ${agent.name} sent ${agent.requests} requests in an idle minute`,
      );
      agent.requests = 0;
    }
  };
}
