/** The order of events in a move, as the regions and DNS see them. The journal only says which move is under way. */
import { DESIRED_DIGEST_ANNOTATION } from '../../../src/api/ownership.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import type { Application } from '../sequence.ts';
import { objectFacts } from '../world/access.ts';
import { applicationNamed, claimsOf, DEPENDENCIES, runningWorkloads } from '../world/applications.ts';
import { addressesOf } from '../world/dns.ts';
import { hostnameOf } from '../world/installation.ts';
import { type Execution, executions, hasEnded, isMove, scenariosOf } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** A ReplicaSet or StatefulSet creates its Pods within this time once the fence is lifted. */
const RESTART_SECONDS = 20;
/** Between the check of an address and the write of its record. */
const CHECK_LAG_MILLIS = 5000;

interface Move {
  execution: Execution;
  readonly application: Application;
  readonly source: ModelCluster;
  readonly target: ModelCluster;
  readonly startedAt: number;
  /** It is planned, the application ran only in the source when it started, and no user has run `recover` since. */
  isOrderly: boolean;
  hasTargetServed: boolean;
  hasSwitched: boolean;
  /** Since when the source has run none of its Pods, if they stopped during the move. */
  stoppedAt?: number | undefined;
}

const runsWeb = (region: ModelCluster, application: Application): boolean =>
  runningWorkloads(region, application).includes('web');

const hasSkips = ({ execution }: Move): boolean => execution.spec?.control?.skip !== undefined;

const wasCutOff = ({ faults }: World, { name }: ModelCluster, since: number): boolean =>
  faults.occurredSince(since, new RegExp(`^(outage|partition|flaky) (${name}|issuer)`));

/** A rollback gives up on fencing a target that it cannot reach, or if the user skips that step. */
function checkOneWriter(world: World, move: Move): void {
  const { application, execution, target, startedAt } = move;
  if (!move.isOrderly || hasSkips(move) || wasCutOff(world, target, startedAt)) return;
  world.judge(
    'split-brain',
    world.runningIn(application).length > 1 &&
      `${application} runs in both regions during ${execution.metadata.name}`,
  );
}

const isCapturing = ({ status }: Execution): boolean =>
  status?.steps?.some(({ kind, phase }) => kind === 'Capture' && phase === 'Running') === true;

/** A Pod can write until its last container has ended, so the final capture must wait for that. */
function checkSourceStopped(world: World, { application, execution, source }: Move): void {
  world.judge(
    'started-too-early',
    world.runningIn(application).includes(source) &&
      `${execution.metadata.name} takes its final capture while ${application} runs in ${source.name}`,
  );
}

/** For a workload that the move has just created. */
function checkNeedsExist(
  world: World,
  { application, execution, source, target }: Move,
  workload: ApiObject,
): void {
  const claims =
    workload.kind === 'Deployment' && workload.metadata.name === 'web'
      ? claimsOf(target, application).values()
      : [];
  const [missing] = [
    ['ConfigMap', 'settings'],
    ...[...claims].map((name) => ['PersistentVolumeClaim', name]),
  ].filter(
    ([kind = '', name = '']) =>
      source.api.get(kind, application, name) !== undefined &&
      target.api.get(kind, application, name) === undefined,
  );
  world.judge(
    'started-too-early',
    missing && `${execution.metadata.name} created ${workload.metadata.name} before its ${missing.join(' ')}`,
  );
}

/** For a Pod of the source that is being stopped. A conflict that predates the move is certain to roll it back. */
function checkWorthStopping(world: World, move: Move): void {
  const { application, execution, isOrderly, source, target } = move;
  const excludes = scenariosOf(world, application).some(({ spec }) => spec?.resources?.exclude !== undefined);
  if (!isOrderly || excludes || hasSkips(move) || target !== world.regions[1]) return;
  const conflict = [...objectFacts(world).foreign.values()].find(
    ({ kind, metadata }) =>
      metadata.namespace === application && source.api.get(kind, application, metadata.name) !== undefined,
  );
  world.judge(
    'production-stopped',
    conflict &&
      `${execution.metadata.name} stops ${application}, although its ${conflict.kind} conflicts in ${target.name}`,
  );
}

/** A group starts an application only after the members that it calls. */
function checkDependencyServes(world: World, move: Move, moves: readonly Move[]): void {
  const group = move.execution.spec?.partOf?.uid;
  const owner = executions(world).find(({ metadata }) => metadata.uid === group);
  if (owner === undefined || owner.spec?.control?.skip !== undefined) return;
  for (const { dependent, dependency } of DEPENDENCIES) {
    if (dependent !== move.application || !world.setup.applications.includes(dependency)) continue;
    const awaited = moves.find(
      (one) => one.application === dependency && one.execution.spec?.partOf?.uid === group,
    );
    world.judge(
      'started-too-early',
      awaited?.hasTargetServed === false &&
        !hasSkips(awaited) &&
        `${owner.metadata.name} started ${dependent} before ${dependency}`,
    );
  }
}

function checkCutover(world: World, move: Move): void {
  const { application, execution, target } = move;
  const hasCheck = scenariosOf(world, application).some(
    ({ spec }) => spec?.dns?.records?.[0]?.check !== undefined,
  );
  const isBroken = world.faults.periods.some(
    ({ name, from, until }) =>
      name === `broken balancer in ${target.name}` &&
      from < world.now - CHECK_LAG_MILLIS &&
      until > world.now,
  );
  const problem =
    (!move.hasTargetServed && 'no Pod has run there') ||
    (hasCheck && isBroken && 'its address refuses connections');
  world.judge(
    'switched-too-early',
    problem && `${execution.metadata.name} switched DNS to ${target.name}, but ${problem}`,
  );
}

/** Without a DNS record, a target that has served is as good as switched to. */
async function checkRollback(world: World, move: Move): Promise<void> {
  const { application, execution, source, startedAt } = move;
  const hasRecord = world.dns.records.has(hostnameOf(application));
  if (!move.isOrderly || move.hasSwitched || (!hasRecord && move.hasTargetServed) || hasSkips(move)) return;
  const endedAt = world.now;
  const isBack = await world.until(RESTART_SECONDS, () => source.api.all('Pod', application).length > 0);
  if (
    wasCutOff(world, source, startedAt) ||
    world.lastActionStartedAt > endedAt ||
    world.truth.retired.has(application)
  )
    return;
  world.judge(
    'not-rolled-back',
    !isBack &&
      `${execution.metadata.name} failed before DNS was switched, and ${source.name} has no Pods: ${execution.status?.message}`,
  );
}

/** Only a running step restores objects, apart from a warm standby. */
function checkLateWrite(world: World, region: ModelCluster, path: string): void {
  const application = applicationNamed(/\/namespaces\/([^/?]+)\//.exec(path)?.[1]);
  if (application === undefined || world.etcdRestoredAt > 0) return;
  if (scenariosOf(world, application).some(({ spec }) => spec?.replication?.standby === 'Warm')) return;
  const own = executions(world).filter(
    ({ spec, status }) =>
      spec?.scenario?.startsWith(application) && status?.plan?.recoveryRegion === region.name,
  );
  const isDue = own.some(({ status }) =>
    status?.steps?.some(({ kind, phase }) => phase === 'Running' && kind !== 'Withdraw' && kind !== 'Reopen'),
  );
  world.judge(
    'write-after-step',
    own.length > 0 && !isDue && `no step is running, but ${path} is restored in ${region.name}`,
  );
}

export function watchMoves(
  world: World,
  onSuccess: (execution: Execution, startedAt: number, stoppedAt: number | undefined) => void,
): void {
  const moves = new Map<string, Move>();
  const running = (application: Application | undefined): Move[] =>
    [...moves.values()].filter(
      (move) =>
        move.application === application &&
        executions(world).some((one) => one.metadata.uid === move.execution.metadata.uid && !hasEnded(one)),
    );
  world.objective.api.onChange(({ old, object }) => {
    // The objective cluster is down while its etcd is restored.
    if (world.objective.isDown) return;
    const execution = object as Execution;
    const [application, plan] = [applicationNamed(execution.spec?.scenario), execution.status?.plan];
    if (
      object.kind !== 'DRExecution' ||
      !isMove(execution) ||
      application === undefined ||
      plan === undefined
    )
      return;
    const [source, target] = [world.cluster(plan.sourceRegion), world.cluster(plan.recoveryRegion)];
    const move: Move = moves.get(object.metadata.uid) ?? {
      execution,
      application,
      source,
      target,
      startedAt: world.now,
      isOrderly: execution.spec?.kind !== 'Failover' && world.homeOf(application) === source,
      stoppedAt: runningWorkloads(source, application).length > 0 ? undefined : world.now,
      hasTargetServed: runsWeb(target, application),
      hasSwitched: false,
    };
    moves.set(object.metadata.uid, Object.assign(move, { execution }));
    if (old === undefined || hasEnded(old as Execution)) return;
    if (isCapturing(execution) && !isCapturing(old as Execution)) checkSourceStopped(world, move);
    if (execution.status?.phase === 'Succeeded') onSuccess(execution, move.startedAt, move.stoppedAt);
    if (execution.status?.phase === 'Failed') void checkRollback(world, move);
  });
  world.objective.api.onChange(({ old, object }) => {
    const annotation = (one: ApiObject | undefined, key: string): string | undefined =>
      one?.metadata.annotations?.[`external-dns.kubernetes.io/${key}`];
    const application = applicationNamed(annotation(object, 'hostname')?.split('.')[0]);
    if (object.kind !== 'Service' || old === undefined || world.objective.isDown) return;
    for (const move of running(application)) {
      const leadsThere = (one: ApiObject): boolean =>
        addressesOf(move.target).includes(annotation(one, 'target')?.split(',')[0] ?? '');
      if (leadsThere(old) || !leadsThere(object)) continue;
      move.hasSwitched = true;
      if (!hasSkips(move)) checkCutover(world, move);
    }
  });
  for (const region of world.regions)
    region.api.onChange(({ old, object }) => {
      const application = applicationNamed(object.metadata.namespace);
      if (application === undefined) return;
      const isWorkload = object.kind === 'Deployment' || object.kind === 'StatefulSet';
      if (object.kind !== 'Pod' && !(isWorkload && old === undefined)) return;
      for (const move of running(application)) {
        move.isOrderly &&= !world.isRecovering;
        checkOneWriter(world, move);
        if (move.source === region && object.kind === 'Pod')
          move.stoppedAt =
            runningWorkloads(region, application).length > 0 ? undefined : (move.stoppedAt ?? world.now);
        if (move.target !== region) continue;
        if (isWorkload) checkNeedsExist(world, move, object);
        if (move.hasTargetServed || !runsWeb(region, application)) continue;
        move.hasTargetServed = true;
        checkDependencyServes(world, move, [...moves.values()]);
      }
    });
  world.writeListeners.push((cluster, { method, path, body }) => {
    const stopped = method === 'DELETE' ? /namespaces\/([^/]+)\/pods\//.exec(path)?.[1] : undefined;
    for (const move of running(applicationNamed(stopped)))
      if (move.source === cluster) checkWorthStopping(world, move);
    if (cluster !== world.objective && String(body).includes(`"${DESIRED_DIGEST_ANNOTATION}":"`))
      checkLateWrite(world, cluster, path);
  });
}
