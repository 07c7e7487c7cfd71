/** A planned move loses nothing, and a failover no more than it reports. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed, claimsOf } from '../world/applications.ts';
import { HEALTH_INTERVAL_SECONDS } from '../world/installation.ts';
import { type Execution, executions, isMove, scenarios } from '../world/resources.ts';
import type { Missing } from '../world/truth.ts';
import type { World } from '../world/world.ts';

/** An outage is dated by health checks, and timestamps have whole seconds. */
export const toleranceMillis = ({ faults }: World): number =>
  (HEALTH_INTERVAL_SECONDS + 1) * 1000 + 2 * faults.maxSkewMillis;

/**
 * The changes that the other region did not receive. Settings that another scenario has moved there are its live data.
 * A move must keep them, as docs/reference/objects.md says, and they count as lost unless its report warns of them.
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

/** For a move that has just succeeded. */
export function checkMove(world: World, { metadata, spec, status }: Execution): void {
  const application = applicationNamed(spec?.scenario);
  const { plan, report, startedAt = '' } = status ?? {};
  if (application === undefined || plan === undefined || spec?.control?.skip !== undefined) return;
  // The report says that data is missing, or that its age is unknown.
  if (report?.achievedRpoMillis === undefined || (report.emptyVolumes ?? 0) > 0) return;
  const [source, target] = [world.cluster(plan.sourceRegion), world.cluster(plan.recoveryRegion)];
  const isPlanned = spec?.kind !== 'Failover';
  // Only the next health check can show that a region has returned, and accepts writes again.
  const returnedAt = world.returnedAt.get(source) ?? 0;
  const lostAt = world.lostAt.get(source) ?? 0;
  const upUntil = returnedAt > 0 && lostAt >= returnedAt ? lostAt : world.now;
  const isReturnUnseen = !isPlanned && upUntil - returnedAt <= (HEALTH_INTERVAL_SECONDS + 1) * 1000;
  const observedUntil = isReturnUnseen ? returnedAt : world.now;
  const until = report.lossIsGrowing === true ? Date.parse(startedAt) : observedUntil;
  const allowed = isPlanned ? -1 : report.achievedRpoMillis + toleranceMillis(world);
  const missing = lostChanges(world, application, source, until);
  const last = Math.max(...missing.map(({ to }) => to));
  const worst = missing.find(({ from }) => last - from > allowed);
  // As docs/operate/volume-checks.md says, a failover does not read the content of a pre-filled volume, and a planned
  // move reads it once. Neither finds a later change that keeps sizes and modification times.
  const volume = /^volume (\S+) is "altered/.exec(worst?.description ?? '')?.[1];
  const claim = claimsOf(target, application).get(volume ?? '');
  const comparedAt = target.diskOf(application, claim ?? '')?.comparedAt ?? 0;
  const wasCompared = comparedAt + 2 * world.faults.maxSkewMillis >= Date.parse(startedAt);
  const isExcused =
    volume !== undefined && (!isPlanned || wasCompared) && world.recentHarms(application).length > 0;
  if (!isExcused)
    world.judge(
      'loss-above-report',
      worst &&
        `${spec?.kind} ${metadata.name} reports a loss of ${report.lost}, but lost ${Math.round((last - worst.from) / 1000)} s: ${worst.description}`,
    );
}
