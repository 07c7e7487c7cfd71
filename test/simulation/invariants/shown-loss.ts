/** No loss is shown as smaller than it is: by the columns, `status`, the preview, the metrics, a DR test or a group. */
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { parseDuration } from '../../../src/domain/base/time.ts';
import type { RegionPlan } from '../../../src/domain/views/region/plan.ts';
import { type StoredCopy, storedCopies } from '../data/repository.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed, claimsOf } from '../world/applications.ts';
import { query, readStatus } from '../world/cli.ts';
import { describeFiles } from '../world/content.ts';
import { applicationOf, type Execution, executions, keyOf, movesOf, scenarios } from '../world/resources.ts';
import { ABSENT, type Missing } from '../world/truth.ts';
import type { World } from '../world/world.ts';
import { isCopyOf } from './damage.ts';
import { servedUntil, toleranceMillis } from './moves.ts';

/** A duration promises that every write before `since` survives. */
interface Shown {
  readonly by: string;
  readonly since: number;
}

interface Recovery {
  readonly application: Application;
  readonly source: ModelCluster;
  readonly point: string | undefined;
  readonly stored: readonly StoredCopy[];
}

/**
 * The writes to volumes that a recovery would lack. A point without its own copy gets the best one.
 * If a workload has mounted another PVC after `since`, the recovery may still mount the earlier one.
 */
function unsavedWrites(
  world: World,
  { application, source, point, stored }: Recovery,
  since: number,
): Missing[] {
  // Damage has its own deadline, and a replicator's volume its own checks.
  const isReplicated = world.setup.replicator !== 'none' && application === 'shop';
  if (isReplicated || world.harms.some((harm) => harm.application === application)) return [];
  const earliest = since - toleranceMillis(world, since);
  return [...claimsOf(source, application).keys()].flatMap((volume) => {
    const usable = world.truth.claimsSince(source, application, volume, earliest).flatMap((claim) => {
      const copies = stored.filter((copy) => isCopyOf(copy, application, claim));
      const own = copies.filter((copy) => copy.point === point);
      return own.length > 0 ? own : copies;
    });
    const part = `volume ${volume}`;
    const lacks = [ABSENT, ...usable.map(({ files }) => describeFiles(files))].map((value) =>
      world.truth
        .missingFrom(new Map([[part, value]]), source, application, world.now)
        .find(({ description }) => description.startsWith(`${part} `)),
    );
    return lacks.every((one) => one !== undefined)
      ? lacks.toSorted((a, b) => b.from - a.from).slice(0, 1)
      : [];
  });
}

function judge(world: World, recovery: Recovery, { by, since }: Shown): void {
  const older = unsavedWrites(world, recovery, since).find(
    ({ from }) => from + toleranceMillis(world, from) < since,
  );
  world.judge(
    'loss-understated',
    older &&
      `${by} shows a loss for ${recovery.application} that is ${Math.round((since - older.from) / 1000)} s too short: ${older.description}`,
  );
}

async function readMetrics({ listeners, now }: World): Promise<string> {
  const pages = listeners.map(async (listener) => {
    if (listener === undefined || listener.process.isKilled || listener.process.frozenUntil > now) return '';
    const body = new PassThrough();
    listener.handle('/metrics', () => body);
    return text(body);
  });
  return (await Promise.all(pages)).join('\n');
}

/** Undefined unless the column shows a duration. */
function startOfColumn(loss = ''): number | undefined {
  const [, duration, time] = /^(?:since|(\S+) until) (\S+)$/.exec(loss) ?? [];
  return time === undefined ? undefined : Date.parse(time) - (parseDuration(duration ?? '') ?? 0);
}

/** The agent's poll, the operator's next look at a silent agent, and a health check. */
const ANSWER_MILLIS = 26_000;

/** Without any route and without its agent, nothing tells a region that runs from one that is down. */
const looksLost = ({ faults, now }: World, { name }: ModelCluster): boolean =>
  faults.has(`partition of all routes to ${name}`) &&
  faults.occurredSince(now - ANSWER_MILLIS, new RegExp(`^((dead|paused) agent|no bucket) in ${name}$`));

export async function checkShownLosses(world: World): Promise<void> {
  if (world.objective.isDown) return;
  const [before, at] = [scenarios(world), world.now];
  const [metrics, rows] = [await readMetrics(world), await readStatus(world)];
  const [region] = before.flatMap(({ status }) => status?.activeRegion ?? []);
  const preview = region && ((await query(world, `region status ${region} -A`)) as RegionPlan | undefined);
  for (const scenario of scenarios(world)) {
    const [key, application] = [keyOf(scenario), applicationOf(scenario)];
    const { recoveryPoint: point, activeRegion = '', ownership, loss } = scenario.status ?? {};
    const isSteady = before.some(
      (one) => keyOf(one) === key && one.status?.recoveryPoint?.name === point?.name,
    );
    if (
      application === undefined ||
      !isSteady ||
      ownership !== undefined ||
      point?.sourceRegion !== activeRegion
    )
      continue;
    const source = world.cluster(activeRegion);
    if (
      movesOf(world, application).length > 0 ||
      looksLost(world, source) ||
      world.runningIn(application).includes(world.otherRegion(source))
    )
      continue;
    const planned = preview
      ? preview.scenarios.find((one) => one.key === key && one.point === point.name)
      : undefined;
    const gauge = new RegExp(
      `^antipode_rpo_seconds\\{scenario="${key}",kind="current"\\} ([\\d.]+)$`,
      'm',
    ).exec(metrics);
    const durations = {
      status: rows.find(({ namespace, name }) => `${namespace}/${name}` === key)?.lossMillis,
      'the preview': planned?.lossMillis,
      'the metric': gauge === null ? undefined : Number(gauge[1]) * 1000,
    };
    const recovery = { application, source, point: point.name, stored: storedCopies(world.bucket) };
    for (const [by, millis] of Object.entries(durations))
      if (millis !== undefined)
        judge(world, recovery, { by, since: servedUntil(world, source, at) - millis });
    const since = startOfColumn(loss);
    if (since !== undefined) judge(world, recovery, { by: 'kubectl get', since });
  }
}

/** For an execution that has just ended. `checkMove` judges a move by what has really arrived. */
export function checkReportedLoss(world: World, { metadata, spec, status }: Execution): void {
  const { plan, report, startedAt = '' } = status ?? {};
  const application = applicationNamed(spec?.scenario);
  if (report === undefined) return;
  const { achievedRpoMillis: loss, achievedRtoMillis: took = 0 } = report;
  if (spec?.kind === 'Test' && application !== undefined && plan !== undefined && loss !== undefined) {
    const source = world.cluster(plan.sourceRegion);
    const recovery = { application, source, point: plan.recoveryPoint, stored: storedCopies(world.bucket) };
    const since = Math.min(Date.parse(startedAt), world.now) - loss;
    judge(world, recovery, { by: `DR test ${metadata.name}`, since });
  }
  if (spec?.group === undefined) return;
  const worse = executions(world).find(
    (member) =>
      member.spec?.partOf?.name === metadata.name &&
      member.status?.phase === 'Succeeded' &&
      ((member.status.report?.achievedRpoMillis ?? Infinity) > (loss ?? Infinity) ||
        (member.status.report?.achievedRtoMillis ?? 0) > took),
  );
  world.judge(
    'loss-understated',
    worse &&
      `${metadata.name} lost ${report.lost} in ${report.took}, but its member ${worse.metadata.name} ${worse.status?.report?.lost} in ${worse.status?.report?.took}`,
  );
}
