/**
 * Finds the Pod template that a workload actually ran in the source, when a plain copy would start a different one
 * or none: during a rollout that may never finish (a bad image, a canary), or while it is paused. That information
 * is in ReplicaSets and ControllerRevisions, which are not replicated. It also records a replica count that a quota
 * limited, because a copy at full scale would use up the quota of other workloads.
 */

import { isDeepStrictEqual } from 'node:util';
import { at, type Fields, fieldsAt, numberAt, omit } from '../../../api/fields.ts';
import { controllerOf, type KubeObject } from '../../../api/object.ts';
import { type Replicas, replicasOf } from '../../graph/readiness/replicas.ts';
import { kindOf } from '../../objects/kinds.ts';
import type { PointObject } from '../../objects/point-format/point.ts';
import { conditionOf } from '../../objects/status.ts';

/** The values for `spec.template` and, if a quota limited it, `spec.replicas`. The note follows the object's name. */
export type RunningTemplate = NonNullable<PointObject['ran']>;

/**
 * Chooses the template that most Pods run. A tie goes to the older one, which has worked for longer.
 * @param owned the ReplicaSets and ControllerRevisions that the workload controls
 * @returns undefined if a plain copy starts the same Pods, or nothing is running
 */
export function runningTemplateOf(
  workload: KubeObject,
  owned: readonly KubeObject[],
): RunningTemplate | undefined {
  const [most, replicas] = [templateOfMost(workload, owned), replicasOf(workload)];
  const ran = startedBy(workload, most, most !== undefined || (replicas?.available ?? 0) > 0);
  const template = ran?.template ?? fieldsAt(workload, 'spec', 'template');
  if (replicas === undefined || template === undefined || !isShortOfQuota(workload, replicas)) return ran;
  const { available, wanted } = replicas;
  const note = `is restored with the ${available} of ${wanted} replicas that a quota allowed in the source: scale it up when quota is available`;
  return { template, replicas: available, note: ran === undefined ? note : `${note}; it ${ran.note}` };
}

/** Returns a function that finds the ReplicaSets and ControllerRevisions of a workload among `objects`. */
export function revisionsByOwner(
  objects: readonly KubeObject[],
): (workload: KubeObject) => readonly KubeObject[] {
  const revisions = objects.filter((one) =>
    ['ReplicaSet.apps', 'ControllerRevision.apps'].includes(kindOf(one)),
  );
  const byOwner = Map.groupBy(revisions, (revision) => controllerOf(revision)?.uid);
  return ({ metadata: { uid = '' } }) => byOwner.get(uid) ?? [];
}

/** The earlier templates whose Pods the workload still wants, oldest first. They show without any Pod, as behind a fence. */
function unretiredTemplates(workload: KubeObject, owned: readonly KubeObject[]): readonly Fields[] {
  const isReplaced =
    (numberAt(workload, 'status', 'updatedReplicas') ?? 0) >= (replicasOf(workload)?.wanted ?? 0);
  const isWanted = (revision: KubeObject): boolean =>
    revision.kind === 'ReplicaSet'
      ? numberAt(revision, 'spec', 'replicas') !== 0
      : !isReplaced && revision.metadata.name === at(workload, 'status', 'currentRevision');
  return owned
    .filter(isWanted)
    .toSorted((a, b) => revisionOf(a) - revisionOf(b))
    .map((revision) =>
      withoutControllerFields(fieldsAt(revision['data'] ?? revision, 'spec', 'template') ?? {}),
    )
    .filter((template) => !isNewest(template, workload));
}

const isNewest = (template: Fields, workload: KubeObject): boolean =>
  isDeepStrictEqual(
    withoutControllerFields(template),
    withoutControllerFields(fieldsAt(workload, 'spec', 'template') ?? {}),
  );

export const isRetired = (
  { template }: RunningTemplate,
  workload: KubeObject,
  owned: readonly KubeObject[],
): boolean =>
  !isNewest(template, workload) &&
  !unretiredTemplates(workload, owned).some((one) =>
    isDeepStrictEqual(one, withoutControllerFields(template)),
  );

/**
 * Returns what remains of an earlier record while no Pod shows which template works. A retired template may not
 * understand the data any more, so the oldest one that the workload still wants replaces it.
 */
export function survivingTemplate(
  ran: RunningTemplate,
  workload: KubeObject,
  owned: readonly KubeObject[],
): RunningTemplate | undefined {
  const isLimited = ran.replicas !== undefined && ran.replicas < (replicasOf(workload)?.wanted ?? 0);
  if (isRetired(ran, workload, owned) || (ran.replicas !== undefined && !isLimited))
    return startedBy(workload, unretiredTemplates(workload, owned)[0], true);
  return isLimited ? ran : startedBy(workload, withoutControllerFields(ran.template), true);
}

const isShortOfQuota = (workload: KubeObject, { available, wanted }: Replicas): boolean =>
  available < wanted &&
  conditionOf(workload, 'ReplicaFailure')?.status === 'True' &&
  conditionOf(workload, 'ReplicaFailure')?.message?.includes('exceeded quota') === true;

function startedBy(
  workload: KubeObject,
  most: Fields | undefined,
  serves: boolean,
): RunningTemplate | undefined {
  const newest = fieldsAt(workload, 'spec', 'template');
  if (newest === undefined) return undefined;
  const isPaused = ROLLED_OUT.includes(kindOf(workload)) && at(workload, 'spec', 'paused') === true;
  if (most !== undefined && !isNewest(most, workload))
    return {
      template: most,
      note: `${OLDER_TEMPLATE_NOTE}${isPaused ? `, and ${UNPAUSED_NOTE}` : ''}: apply the newest template again to resume the rollout`,
    };
  return isPaused && serves ? { template: newest, note: UNPAUSED_NOTE } : undefined;
}

/** The kinds that keep a ReplicaSet per template, and do not start Pods from a new one while paused. */
const ROLLED_OUT: readonly string[] = ['Deployment.apps', 'Rollout.argoproj.io'];

const OLDER_TEMPLATE_NOTE =
  'uses the Pod template that most of its Pods ran in the source, because its rollout was incomplete';
const UNPAUSED_NOTE = 'is not paused as it was in the source, because it would otherwise start no Pods';

/** Returns undefined if no Pod is available, or availability is unknown. */
function templateOfMost(workload: KubeObject, owned: readonly KubeObject[]): Fields | undefined {
  if (kindOf(workload) === 'StatefulSet.apps') return templateOfRevision(workload, owned);
  if (!ROLLED_OUT.includes(kindOf(workload))) return undefined;
  const [busiest] = owned.toSorted(
    (a, b) => availableIn(b) - availableIn(a) || revisionOf(a) - revisionOf(b),
  );
  if (busiest === undefined || availableIn(busiest) === 0) return undefined;
  const template = fieldsAt(busiest, 'spec', 'template');
  return template && withoutControllerFields(template);
}

function templateOfRevision(set: KubeObject, owned: readonly KubeObject[]): Fields | undefined {
  const { currentRevision, updateRevision } = fieldsAt(set, 'status') ?? {};
  const countOf = (field: string) => numberAt(set, 'status', field) ?? 0;
  const isOlder =
    currentRevision !== updateRevision && countOf('currentReplicas') >= countOf('updatedReplicas');
  if (!isOlder || countOf('availableReplicas') === 0) return undefined;
  const revision = owned.find(({ metadata }) => metadata.name === currentRevision);
  const template = fieldsAt(revision, 'data', 'spec', 'template');
  return template && withoutControllerFields(template);
}

/** The status of a ReplicaSet that was just scaled to zero still counts its Pods. */
const availableIn = (set: KubeObject): number =>
  numberAt(set, 'spec', 'replicas') === 0 ? 0 : (numberAt(set, 'status', 'availableReplicas') ?? 0);

const revisionOf = ({ metadata }: KubeObject): number =>
  Number(
    metadata.annotations?.['deployment.kubernetes.io/revision'] ??
      metadata.annotations?.['rollout.argoproj.io/revision'] ??
      0,
  );

/** Removes what controllers add to a template: the hash label, the creation timestamp and the patch directive. */
function withoutControllerFields(template: Fields): Fields {
  const metadata = omit(fieldsAt(template, 'metadata'), ['creationTimestamp']);
  const labels = omit(fieldsAt(metadata, 'labels'), ['pod-template-hash', 'rollouts-pod-template-hash']);
  return { ...omit(template, ['$patch']), metadata: { ...metadata, labels } };
}
