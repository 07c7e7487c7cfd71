/** A database outside PVCs outlasts every move, does not serve from a fenced region, and counts in the loss. */
import { reportedLoss } from '../../../src/domain/executions/report/report-loss.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed, CACHE } from '../world/applications.ts';
import { readStatus } from '../world/cli.ts';
import { conditionOf, type Execution, isMove, scenariosOf } from '../world/resources.ts';
import type { World } from '../world/world.ts';

export function checkOnlyCopy(world: World, region: ModelCluster, { metadata }: ApiObject): void {
  const { namespace = '', name } = metadata;
  const live = region.api.get('Pod', namespace, name)?.metadata;
  const isGone = live === undefined || live.deletionTimestamp !== undefined;
  world.judge('last-copy-destroyed', isGone && `Pod ${namespace}/${name} had the only copy of its database`);
  const application = applicationNamed(namespace);
  if (isGone || application === undefined || world.faults.quietSeconds() < 45) return;
  const own = scenariosOf(world, application);
  const isLeft = own.some(
    ({ status }) => status?.placement?.left?.region === region.name && status.placement.closedAt,
  );
  world.judge(
    'split-brain',
    isLeft &&
      (live.labels?.['app'] !== undefined || own.every((one) => conditionOf(one, 'Fenced') === 'True')) &&
      `Pod ${namespace}/${name} runs in the fenced region, and is not isolated and reported`,
  );
}

/** Once a capture has seen the database, neither `kubectl get` nor `status` shows a duration. */
export async function checkShownLoss(world: World, application: Application): Promise<void> {
  const rows = await readStatus(world);
  for (const { metadata, status } of scenariosOf(world, application)) {
    if (status?.uncopiedData === undefined || status.activeRegion !== status.recoveryPoint?.sourceRegion)
      continue;
    const row = rows.find(
      ({ namespace, name }) => namespace === metadata.namespace && name === metadata.name,
    );
    world.judge(
      'loss-understated',
      (status.loss?.startsWith('everything') !== true || row?.lossMillis !== undefined) &&
        `${metadata.name} shows a loss of ${status.loss}, but the database of ${CACHE} has no copy`,
    );
  }
}

/** A planned move must not succeed without the data, and a failover must accept, name and count it. */
export function checkReportedLoss(world: World, move: Execution, application: Application): void {
  const { metadata, spec, status } = move;
  if (!isMove(move) || spec?.scenario !== application || status?.phase !== 'Succeeded') return;
  if (world.faults.periods.length > 0 && spec.kind === 'Failover') return;
  const isNamed = status.report?.warnings?.some((warning) => warning.includes(`${application}/${CACHE}`));
  const isCounted = spec.acceptEmpty !== undefined && reportedLoss(status.report ?? {}).kind === 'Everything';
  world.judge(
    'loss-understated',
    (spec.kind !== 'Failover' ||
      isNamed !== true ||
      !isCounted ||
      status.report?.achievedRpoMillis !== undefined) &&
      `${metadata.name} reports a loss of ${status.report?.lost}, but left the database of ${CACHE} behind`,
  );
}
