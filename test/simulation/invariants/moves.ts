/** A planned move loses nothing, and a failover no more than it reports. */
import { storedCopies } from '../data/repository.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed, CACHE, claimsOf } from '../world/applications.ts';
import { HEALTH_INTERVAL_SECONDS, maxDataLossSecondsOf } from '../world/installation.ts';
import { type Execution, executions, isAutomatic, isMove, scenarios } from '../world/resources.ts';
import type { Missing } from '../world/truth.ts';
import type { World } from '../world/world.ts';
import { isCopyOf } from './damage.ts';

/** An outage is dated by health checks, and timestamps have whole seconds. */
const CHECK_MILLIS = (HEALTH_INTERVAL_SECONDS + 1) * 1000;

/** @param since when the lost change was made */
export const toleranceMillis = ({ faults }: World, since: number): number =>
  CHECK_MILLIS + faults.understatementSince(since);

/** When the region last had power, as of `time`. Only a health check can show that it has returned. */
export function servedUntil({ faults }: World, { name }: ModelCluster, time: number): number {
  return faults.periods
    .filter((period) => period.name === `outage ${name}`)
    .reduceRight((end, { from, until }) => (from <= end && until + CHECK_MILLIS >= end ? from : end), time);
}

/**
 * The changes that the other region did not receive. Settings that another scenario has moved there are its live data.
 * A move must keep them, and they count as lost unless its report warns of them.
 */
export function lostChanges(
  world: World,
  application: Application,
  source: ModelCluster,
  until: number,
): Missing[] {
  const target = world.otherRegion(source);
  const owner = target.api.get('ConfigMap', application, 'settings')?.metadata.labels?.[
    'antipode.dev/scenario'
  ];
  const isOthers = scenarios(world).some(
    ({ metadata: { namespace, name }, status }) =>
      name !== application && `${namespace}.${name}` === owner && status?.activeRegion === target.name,
  );
  const move = executions(world)
    .filter((execution) => execution.spec?.scenario === application && isMove(execution))
    .filter(({ status }) => status?.phase === 'Succeeded' && status.plan?.recoveryRegion === target.name)
    .toSorted((a, b) => Date.parse(a.status?.startedAt ?? '') - Date.parse(b.status?.startedAt ?? ''))
    .at(-1);
  const warnings = move?.status?.report?.warnings ?? [];
  const isReported = warnings.some((warning) => warning.includes(`ConfigMap/${application}/settings`));
  return world.truth
    .missingFrom(world.truth.received(target, application), source, application, until)
    .filter(({ description }) => !(isOthers && isReported && description.startsWith('settings ')));
}

/** A move that has just succeeded. */
interface Move {
  readonly execution: Execution;
  readonly application: Application;
  readonly source: ModelCluster;
  readonly target: ModelCluster;
  readonly startedAt: number;
}

const wasCopied = ({ bucket }: World, { execution, application }: Move, claim: string): boolean =>
  storedCopies(bucket).some(
    (copy) => copy.point === execution.status?.plan?.recoveryPoint && isCopyOf(copy, application, claim),
  );

/** A report that gives up whole volumes counts each one that has arrived without its files, and has a cause. */
function miscounted(world: World, move: Move): string | undefined {
  const { execution, application, source } = move;
  const claims = [...claimsOf(source, application).values()];
  const uncopied = claims.filter((claim) => !wasCopied(world, move, claim));
  const empty = lostChanges(
    world,
    application,
    source,
    Date.parse(execution.status?.plan?.pointCapturedAt ?? ''),
  ).filter(({ description }) => /^volume \S+ is "[^"]*0 other files"/.test(description));
  if (empty.length > (execution.status?.report?.emptyVolumes ?? 0))
    return `${empty.length} volumes are empty`;
  const hasCache =
    source.api.get('Deployment', application, CACHE) !== undefined ||
    (world.truth.cacheRemovedAt.get(application) ?? 0) > move.startedAt;
  const hasCause = uncopied.length > 0 || hasCache || world.harms.length > 0 || claims.length === 0;
  return hasCause ? undefined : 'every volume has a copy';
}

/** Whether a part's loss has a cause that the manual names, and that the models confirm. */
function isExcused(world: World, move: Move, { description }: Missing): boolean {
  const {
    execution: { spec, status },
    application,
    target,
    startedAt,
  } = move;
  if (description.startsWith('workload worker '))
    return spec?.control?.skip?.some(({ step }) => step?.includes('worker')) === true;
  const [, volume = '', content = ''] = /^volume (\S+) is "([^"]*)"/.exec(description) ?? [];
  const claim = claimsOf(target, application).get(volume);
  if (claim === undefined) return false;
  // By design, a failover does not read the content of a pre-filled volume, and a planned
  // move reads it once. Neither finds a later change that keeps sizes and modification times.
  if (content.startsWith('altered'))
    return (
      (spec?.kind === 'Failover' || (target.diskOf(application, claim)?.comparedAt ?? 0) >= startedAt) &&
      world.recentHarms(application).some(({ to }) => to === 'prefill')
    );
  // Only a report that gives no duration admits that a volume has no copy.
  const isAdmitted = (status?.report?.emptyVolumes ?? 0) > 0;
  return isAdmitted && !wasCopied(world, move, claim);
}

/** The oldest change that the target lacks, if it was made more than `allowed` before `end`. */
function lossBeyond(world: World, move: Move, allowed: number, end: number): string | undefined {
  const worst = lostChanges(world, move.application, move.source, end).find(
    (missing) =>
      end - missing.from > allowed + toleranceMillis(world, missing.from) && !isExcused(world, move, missing),
  );
  return worst && `lost ${Math.round((end - worst.from) / 1000)} s: ${worst.description}`;
}

/**
 * A planned move cannot copy what Pods write after a user has removed its fence. If its report admits an unknown loss,
 * it only has to bring every earlier write.
 */
function promisedUntil(world: World, { execution, application, startedAt }: Move): number {
  const { lossless, achievedRpoMillis, emptyVolumes = 0 } = execution.status?.report ?? {};
  const isUnknown = lossless === false && achievedRpoMillis === undefined && emptyVolumes === 0;
  const unfencedAt = world.unfencedAt.get(application) ?? -Infinity;
  return isUnknown && unfencedAt >= startedAt ? unfencedAt : world.now;
}

/** A point's age is unknown after the operator's clock has gone back, and a replica's lag if no operator has asked. */
function mayOmitLoss({ faults, setup }: World, { execution: { status }, application }: Move): boolean {
  const { pointConfirmedAt, pointCapturedAt = '' } = status?.plan ?? {};
  return (
    faults.understatementSince(Date.parse(pointConfirmedAt ?? pointCapturedAt)) > 0 ||
    (setup.replicator !== 'none' &&
      application === 'shop' &&
      faults.periods.length > 0 &&
      status?.report?.replicators?.some(({ lostMillis }) => lostMillis === undefined) === true)
  );
}

/**
 * @param startedAt when it began to run, by the simulator's clock
 * @param stoppedAt when the application stopped in the source, which then accepted no more writes
 */
export function checkMove(
  world: World,
  execution: Execution,
  startedAt: number,
  stoppedAt = world.now,
): void {
  const { metadata, spec, status } = execution;
  const application = applicationNamed(spec?.scenario);
  const { plan, report } = status ?? {};
  if (application === undefined || plan === undefined) return;
  const [source, target] = [world.cluster(plan.sourceRegion), world.cluster(plan.recoveryRegion)];
  const move = { execution, application, source, target, startedAt };
  const judge = (problem: string | false | undefined): void =>
    world.judge(
      'loss-understated',
      problem && `${spec?.kind} ${metadata.name} reports a loss of ${report?.lost}, but ${problem}`,
    );
  if (spec?.kind !== 'Failover' || report?.lossless === true)
    judge(lossBeyond(world, move, -Infinity, promisedUntil(world, move)));
  else if ((report?.emptyVolumes ?? 0) > 0) judge(miscounted(world, move));
  else if (report?.achievedRpoMillis === undefined)
    judge(
      !mayOmitLoss(world, move) && 'has no achievedRpoMillis, although nothing hides the age of its data',
    );
  else judge(lossBeyond(world, move, report.achievedRpoMillis, servedUntil(world, source, stoppedAt)));
  if (!isAutomatic(execution)) return;
  const allowed = maxDataLossSecondsOf(world.setup);
  const excess = lossBeyond(world, move, allowed * 1000, servedUntil(world, source, startedAt));
  world.judge(
    'loss-above-limit',
    excess && `${metadata.name} is automatic, and maxDataLoss is ${allowed} s, but it ${excess}`,
  );
}
