/** Antipode leaves the objects of other owners alone, and a planned move carries grants and revocations of access. */

import { isDeepStrictEqual } from 'node:util';
import { type ApiObject, isTerminating, namespaceOf } from '../kubernetes/objects.ts';
import { ACCESS, FOREIGN_MARK, objectFacts, usersIn } from '../world/access.ts';
import { ADD_ON } from '../world/add-on.ts';
import { type Execution, hasEnded, isMove } from '../world/resources.ts';
import type { World } from '../world/world.ts';

const describe = ({ kind, metadata: { namespace, name } }: ApiObject): string =>
  `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;

/** Without what the cluster's own controllers write. */
function contentOf(object: ApiObject): object {
  const { metadata, status: _, ...content } = object;
  return { ...content, labels: metadata.labels, deletionTimestamp: metadata.deletionTimestamp };
}

const WATCHED_KINDS = new Set(['ClusterRoleBinding', 'ConfigMap', 'Deployment', 'Secret', 'Service']);

export function watchObjects(world: World): void {
  const [west, north] = world.regions;
  const { foreign } = objectFacts(world);
  north.api.onChange(({ object, isGone }) => {
    const original = foreign.get(object.metadata.uid);
    if (original === undefined) return;
    // Only users delete an application's namespace.
    if (north.api.get('Namespace', '', object.metadata.namespace ?? '')?.metadata.deletionTimestamp)
      return void foreign.delete(object.metadata.uid);
    world.judge(
      'foreign-object-changed',
      (isGone || !isDeepStrictEqual(contentOf(object), contentOf(original))) &&
        `${describe(object)} in north belongs to another owner, but was ${isGone ? 'deleted' : 'changed'}`,
    );
  });
  west.api.onChange(({ object }) => {
    if (foreign.size === 0 || !WATCHED_KINDS.has(object.kind)) return;
    world.judge(
      'foreign-object-imported',
      JSON.stringify(object).includes(FOREIGN_MARK) &&
        `${describe(object)} in west has content that only north had`,
    );
  });
  world.objective.api.onChange(({ old, object }) => {
    const execution = object as Execution;
    if (object.kind !== 'DRExecution' || old === undefined || execution.spec?.scenario !== ACCESS) return;
    if (hasEnded(execution) && !hasEnded(old as Execution) && !world.objective.isDown)
      checkAccess(world, execution);
  });
}

/** Antipode may label, stop and start the StatefulSet that an operator has created, but not delete it or restore over it. */
export function watchOperatorObjects(world: World): void {
  const isBy = ({ metadata }: ApiObject, manager: string, field: string): boolean =>
    (metadata.managedFields ?? []).some(
      (entry) => entry.manager === manager && JSON.stringify(entry.fieldsV1).includes(`"f:${field}"`),
    );
  for (const { api, name } of world.regions)
    api.onChange(({ old, object, isGone }) => {
      if (old === undefined && object.kind === 'Pod' && namespaceOf(object) === 'login')
        checkStartedInTurn(world, name, object);
      if (object.kind !== 'StatefulSet' || !isBy(object, ADD_ON, 'serviceName')) return;
      const [owner] = object.metadata.ownerReferences ?? [];
      const queue = api.all('Queue').find(({ metadata }) => metadata.uid === owner?.uid);
      if (queue === undefined || isTerminating(queue)) return;
      if (api.get('Namespace', '', namespaceOf(object))?.metadata.deletionTimestamp) return;
      // Without a controller reference, a workload that Antipode has labelled in a fenced region is the application's.
      const isAdopted =
        owner?.controller !== true &&
        ['antipode', 'antipode-label'].some((manager) =>
          isBy(old ?? object, manager, 'antipode.dev/scenario'),
        );
      const isOverwritten = !isAdopted && isBy(object, 'antipode', 'antipode.dev/wished');
      world.judge(
        'operator-overruled',
        (isGone || isTerminating(object) || isOverwritten) &&
          `${describe(object)} in ${name} was written by ${ADD_ON}, but was ${isOverwritten ? 'overwritten' : 'deleted'}`,
      );
    });
}

/** The StatefulSet that an operator has left in a region waits for the restore of its Queue. */
function checkStartedInTurn(world: World, region: string, pod: ApiObject): void {
  if (pod.metadata.ownerReferences?.[0]?.kind !== 'StatefulSet') return;
  // If the operator undoes the stop, the Queue is restored before the region is unfenced. templates.ts checks that.
  if (world.setup.template === 'inherited') return;
  const early = (world.objective.api.all('DRExecution') as readonly Execution[]).find((execution) => {
    const { plan, steps = [] } = execution.status ?? {};
    return (
      !hasEnded(execution) &&
      plan?.recoveryRegion === region &&
      steps.some(({ kind, phase }) => kind === 'Clear' && phase === 'Succeeded') &&
      steps.some(({ id, phase }) => id?.startsWith('restore/Queue.') === true && phase === 'Pending')
    );
  });
  world.judge(
    'started-too-early',
    early && `${describe(pod)} was created in ${region} before ${early.metadata.name} had restored its Queue`,
  );
}

/** For an execution of the scenario that has just ended. */
function checkAccess(world: World, execution: Execution): void {
  const facts = objectFacts(world);
  const { metadata, spec, status } = execution;
  const { plan, phase } = status ?? {};
  if (plan === undefined) return;
  const [source, target] = [world.cluster(plan.sourceRegion), world.cluster(plan.recoveryRegion)];
  const granted = usersIn(target);
  const isPlanned = spec?.kind === 'Switchover' || spec?.kind === 'Failback';
  // Only the point of the last move shows what was revoked in the region that it left.
  const isDepartureLost = !world.bucket
    .keys('antipode/points/')
    .some((key) => key.includes(facts.departure?.point ?? ''));
  const isReturn = isMove(execution) && facts.home === source && world.etcdRestoredAt === 0;
  const regranted = granted.find((user) => facts.revokedBehindFence.has(user));
  if (isReturn && !isPlanned && !isDepartureLost)
    world.judge(
      'revoked-access-returned',
      regranted && `${regranted} was revoked in ${target.name}, but has access there after ${metadata.name}`,
    );
  // A failover or restore loses the revocations in its source that are newer than its point.
  for (const user of granted)
    if (!isPlanned || (isDepartureLost && usersIn(source).includes(user))) facts.revoked.delete(user);
  if (!isMove(execution) || (isPlanned && phase !== 'Succeeded')) return;
  // `open`, `recover`, a skipped step and a restore of etcd all bypass a complete move.
  const isComplete = phase === 'Succeeded' && spec?.control?.skip === undefined;
  const isFollowed = isComplete && facts.home === source && world.etcdRestoredAt === 0;
  facts.revokedBehindFence.clear();
  facts.home = isFollowed ? target : undefined;
  facts.departure = { point: plan.recoveryPoint ?? '', users: isPlanned ? usersIn(source) : [] };
  if (!isFollowed || !isPlanned) return;
  const returned = granted.find((user) => facts.revoked.has(user));
  world.judge(
    'revoked-access-returned',
    returned && `${returned} was revoked, but has access in ${target.name} after ${metadata.name}`,
  );
  const lost = usersIn(source).find(
    (user) => !user.includes(FOREIGN_MARK) && !facts.revoked.has(user) && !granted.includes(user),
  );
  world.judge(
    'loss-understated',
    lost && `${lost} has access in ${source.name}, but not in ${target.name} after ${metadata.name}`,
  );
}
