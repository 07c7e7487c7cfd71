/**
 * By which Pod template a workload ran in the source, where a copy of it would
 * start another one or none: in the middle of a rollout that may never end (a wrong
 * image, a canary), and while it is paused. The cluster that is lost knows it by
 * ReplicaSets and ControllerRevisions, which are not copied. And how many replicas
 * a quota let it have: a copy would take the room of those that ran beside it.
 */
import { isDeepStrictEqual } from 'node:util';
import { at, type Fields, fieldsAt, numberAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { kindOf } from '../graph/kinds.ts';
import { type Replicas, replicasOf } from '../graph/readiness/replicas.ts';
import { conditionOf } from '../graph/readiness/verdict.ts';

export interface Ran {
  /** As in `spec.template`. */
  readonly template: Fields;
  /** As in `spec.replicas`, where it had fewer for want of quota. */
  readonly replicas?: number | undefined;
  /** What is done after a restore instead of what the object says, to be told after its name. */
  readonly note: string;
}

/**
 * The template of most Pods; of as many, the older one, which has proved itself for longer.
 * @param made ReplicaSets and ControllerRevisions that the workload controls
 * @returns undefined when a copy starts what runs here, or nothing does
 */
export function ranBy(workload: KubeObject, made: readonly KubeObject[]): Ran | undefined {
  const ran = startedBy(workload, made);
  const replicas = replicasOf(workload);
  const template = ran?.template ?? fieldsAt(workload, 'spec', 'template');
  if (replicas === undefined || template === undefined || !isShortOfQuota(workload, replicas)) return ran;
  const { available, wanted } = replicas;
  const note = `has the ${available} of ${wanted} replicas that a quota let it have in the source, to take no room from others: scale it when there is room`;
  return { template, replicas: available, note: ran === undefined ? note : `${note}; it ${ran.note}` };
}

const isShortOfQuota = (workload: KubeObject, { available, wanted }: Replicas): boolean =>
  available < wanted &&
  conditionOf(workload, 'ReplicaFailure')?.status === 'True' &&
  conditionOf(workload, 'ReplicaFailure')?.message?.includes('exceeded quota') === true;

function startedBy(workload: KubeObject, made: readonly KubeObject[]): Ran | undefined {
  const newest = fieldsAt(workload, 'spec', 'template');
  if (newest === undefined) return undefined;
  const most = templateOfMost(workload, made);
  const isPaused = ROLLED_OUT.includes(kindOf(workload)) && at(workload, 'spec', 'paused') === true;
  if (most !== undefined && !isDeepStrictEqual(most, bare(newest)))
    return {
      template: most,
      note: `${OLDER}${isPaused ? `, and ${RESUMED}` : ''}: apply the newest again to go on with it`,
    };
  const serves = most !== undefined || (replicasOf(workload)?.available ?? 0) > 0;
  return isPaused && serves ? { template: newest, note: RESUMED } : undefined;
}

/** What keeps a ReplicaSet for each template, and starts no Pods by a new one while it is paused. */
const ROLLED_OUT: readonly string[] = ['Deployment.apps', 'Rollout.argoproj.io'];

const OLDER =
  'runs by the Pod template that most of its Pods had in the source, not by its newest, which had not taken over there';
const RESUMED = 'is not paused as it was there, since a paused one would start no Pods';

/** Undefined when no Pod is available, or that is not known. */
function templateOfMost(workload: KubeObject, made: readonly KubeObject[]): Fields | undefined {
  if (kindOf(workload) === 'StatefulSet.apps') return templateOfRevision(workload, made);
  if (!ROLLED_OUT.includes(kindOf(workload))) return undefined;
  const [busiest] = made.toSorted((a, b) => availableIn(b) - availableIn(a) || revisionOf(a) - revisionOf(b));
  if (busiest === undefined || availableIn(busiest) === 0) return undefined;
  const template = fieldsAt(busiest, 'spec', 'template');
  return template && bare(template);
}

function templateOfRevision(set: KubeObject, made: readonly KubeObject[]): Fields | undefined {
  const { currentRevision, updateRevision } = fieldsAt(set, 'status') ?? {};
  const countOf = (field: string) => numberAt(set, 'status', field) ?? 0;
  const isOlder =
    currentRevision !== updateRevision && countOf('currentReplicas') >= countOf('updatedReplicas');
  if (!isOlder || countOf('availableReplicas') === 0) return undefined;
  const revision = made.find(({ metadata }) => metadata.name === currentRevision);
  const template = fieldsAt(revision, 'data', 'spec', 'template');
  return template && bare(template);
}

const availableIn = (set: KubeObject): number => numberAt(set, 'status', 'availableReplicas') ?? 0;

const revisionOf = ({ metadata }: KubeObject): number =>
  Number(
    metadata.annotations?.['deployment.kubernetes.io/revision'] ??
      metadata.annotations?.['rollout.argoproj.io/revision'] ??
      0,
  );

/** Without what the controllers add: a label with the hash, and how a revision is to be merged. */
function bare(template: Fields): Fields {
  const { $patch: _patch, ...own } = template;
  const { creationTimestamp: _created, ...metadata } = fieldsAt(template, 'metadata') ?? {};
  const {
    'pod-template-hash': _hash,
    'rollouts-pod-template-hash': _ofRollout,
    ...labels
  } = fieldsAt(metadata, 'labels') ?? {};
  return { ...own, metadata: { ...metadata, labels } };
}
