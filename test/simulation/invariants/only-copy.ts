/** A database outside PVCs outlasts every move, does not serve from a fenced region, and counts in the loss. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import type { Application } from '../sequence.ts';
import { applicationNamed, CACHE } from '../world/applications.ts';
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

/** A planned move must not succeed without the data, and a failover must name it. */
export function checkReportedLoss(world: World, move: Execution, application: Application): void {
  const { metadata, spec, status } = move;
  if (!isMove(move) || spec?.scenario !== application || status?.phase !== 'Succeeded') return;
  if (world.faults.periods.length > 0 && spec.kind === 'Failover') return;
  const isNamed = status.report?.warnings?.some((warning) => warning.includes(`${application}/${CACHE}`));
  world.judge(
    'loss-understated',
    (spec.kind !== 'Failover' || isNamed !== true || status.report?.achievedRpoMillis !== undefined) &&
      `${metadata.name} reports a loss of ${status.report?.lost}, but left the database of ${CACHE} behind`,
  );
}
