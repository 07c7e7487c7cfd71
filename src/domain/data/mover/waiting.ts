/**
 * Decides which mover Pods wait for further tasks, for how long, which volumes share one, and how tasks reach it. Pure.
 */

import { z } from 'zod';
import { arrayAt, at, type Fields, fieldsAt, parseJson, pick, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type Millis, minutes, seconds } from '../../base/time.ts';
import type { Labels } from '../../objects/labels.ts';
import { HOST_LABEL, PREFERRED } from '../../objects/nodes.ts';
import { folderOf } from '../volumes/folders.ts';
import { type PodRequest, type SeLinuxSettings, seLinuxBeside } from './pod.ts';
import { failure, type MoverResult, moverProgress, moverResult } from './task.ts';

/**
 * Why a mover waits. `Lock`: for a task within one capture, while the application's writes wait for it. `Hold`: only to
 * keep a disk attached. `isStandby`: the volume is pre-filled, so a failover would have to attach it.
 */
export type Occasion = { readonly isStandby?: boolean } & (
  | { readonly kind: 'Move' | 'Lock' | 'Hold' }
  | { readonly kind: 'Copies'; readonly rpo: Millis | undefined }
);

const FREQUENT_RPO = minutes(2);
/** On busy nodes, captures are further apart than the RPO. Replacing the movers each time would add to that load. */
const COPIES_WAIT = minutes(5);
const SINGLE_WAIT = minutes(2);
/** In a move, a mover outlasts the application's Pod, so its attachment could keep the volume from other nodes. */
const ATTACHED_MOVE_WAIT = seconds(30);
/** Even an unchanged volume is compared every hour. */
const STANDBY_WAIT = minutes(65);
/** From the end of the volume's check. A Pod that starts later is waiting for something else too. */
export const HOLD_WAIT = seconds(50);
/** A new Pod shows that the volume can still be mounted. */
export const LIFETIME = minutes(60);

/** @returns undefined if no further task is soon enough to wait for */
export function longestWait(occasion: Occasion): Millis | undefined {
  if (occasion.kind === 'Hold') return undefined;
  if (occasion.kind !== 'Copies') return SINGLE_WAIT;
  const { rpo } = occasion;
  return rpo !== undefined && rpo <= FREQUENT_RPO ? COPIES_WAIT : undefined;
}

/**
 * @param driver the volume's CSIDriver. Without one, Kubernetes attaches a CSI volume.
 * @returns how long a mover may hold the volume without a task, or undefined if it must end after one
 */
export function waitFor(
  occasion: Occasion,
  volume: KubeObject,
  driver: KubeObject | undefined,
): Millis | undefined {
  const has = (source: string): boolean => at(volume, 'spec', source) !== undefined;
  // The caches of a lasting mount could hide what other nodes have written.
  if (arrayAt(volume, 'spec', 'accessModes').some((mode) => mode !== 'ReadWriteOnce')) return undefined;
  if (!has('csi')) return has('hostPath') || has('local') ? longestWait(occasion) : undefined;
  if (at(driver, 'spec', 'attachRequired') === false) return longestWait(occasion);
  // The alias of a folder would look like another volume in the same one.
  if (occasion.kind === 'Hold') return folderOf(volume) === undefined ? HOLD_WAIT : undefined;
  if (occasion.isStandby === true) return STANDBY_WAIT;
  return occasion.kind === 'Move' ? ATTACHED_MOVE_WAIT : longestWait(occasion);
}

/** In one region. Rare copies leave room for frequent ones, and those for a move. */
export const maxWaitingPods = (occasion: Occasion, maxPods: number): number =>
  maxPods * (occasion.kind === 'Copies' ? (longestWait(occasion) === undefined ? 8 : 16) : 24);

/**
 * Places a Pod beside `neighbour`, and draws the application's next Pod there without changing it: the scheduler also
 * counts the preferences of a node's Pods for a new one. With the lowest weight, that Pod's own affinities win.
 */
export function attracting(neighbour: KubeObject, namespace: string, matchLabels?: Labels): Fields {
  const place = pick(fieldsAt(neighbour, 'spec'), ['nodeName', 'tolerations']);
  return matchLabels ? drawnTo(place, { namespaces: [namespace], labelSelector: { matchLabels } }, 1) : place;
}

/** Adds to a Pod's scheduling fields that it prefers the nodes of these Pods. */
export function drawnTo(scheduling: Fields, pods: Fields, weight: number): Fields {
  const podAffinity = { [PREFERRED]: [{ weight, podAffinityTerm: { ...pods, topologyKey: HOST_LABEL } }] };
  return { ...scheduling, affinity: { ...fieldsAt(scheduling, 'affinity'), podAffinity } };
}

/** A volume that is read beside the Pod that uses it. */
export interface ReadVolume {
  readonly claim: KubeObject;
  readonly volume: KubeObject;
  readonly user: KubeObject;
  readonly wait: Millis;
  /** It is small, and its copy holds no lock, so it neither delays other copies nor minds them. */
  readonly mayShare: boolean;
}

export const placementBeside = ({
  claim,
  user,
}: Pick<ReadVolume, 'claim' | 'user'>): Pick<PodRequest, 'scheduling'> & SeLinuxSettings => ({
  scheduling: {
    nodeName: textAt(user, 'spec', 'nodeName'),
    tolerations: arrayAt(user, 'spec', 'tolerations'),
  },
  ...seLinuxBeside(at(user, 'spec'), claim.metadata.name),
});

/** The mover is replaced whenever one of the applications leaves. */
const VOLUMES_PER_POD = 8;

/** @param volumes those of one scenario. Namespaces never share a Pod, because they may belong to different teams. */
export function podGroups(volumes: readonly ReadVolume[]): readonly (readonly ReadVolume[])[] {
  const keyOf = (one: ReadVolume): string =>
    one.mayShare
      ? JSON.stringify([one.claim.metadata.namespace, placementBeside(one), one.wait])
      : one.volume.metadata.name;
  return [...Map.groupBy(volumes, keyOf).values()].flatMap((alike) =>
    Array.from({ length: Math.ceil(alike.length / VOLUMES_PER_POD) }, (_, index) =>
      alike.slice(index * VOLUMES_PER_POD, (index + 1) * VOLUMES_PER_POD),
    ),
  );
}

// How a waiting mover gets its tasks: as lines of JSON, through one connection to its standard input and output. That
// connection is never renewed. Without it the mover finishes its tasks and ends as any other does, with the last
// result as its termination message. So only one process can ever give it work.

/** The task file of a Pod that starts without a task. */
export const NO_TASK = { waits: true } as const;
/** Each side sends this line to show that it is there. */
export const HEARTBEAT = '{}';
export const HEARTBEAT_INTERVAL = seconds(10);

/** A mover counts ticks instead of time, so that a blocked event loop does not look like a silent operator. */
export const TICK = seconds(5);
const SILENT_TICKS = { beforeContact: 2, afterContact: 6 };

/** The rest is parsed when it runs, so that an unknown task gets an answer. */
const numberedTask = z.looseObject({ taskId: z.number() });
export type NumberedTask = z.infer<typeof numberedTask>;

export const moverAnswer = z.union([
  z.object({ taskId: z.number(), result: moverResult }),
  moverProgress.extend({ taskId: z.number() }),
]);

export const asksToWait = (taskFile: unknown): boolean =>
  z.union([numberedTask, z.object({ waits: z.literal(true) })]).safeParse(taskFile).success;

export type LastResult = MoverResult & { readonly taskId?: number };

export interface MoverHost {
  run(task: NumberedTask, onResult: (result: MoverResult) => void): void;
  print(line: string): void;
  exit(last: LastResult): void;
}

/** The mover's side. */
export function serveTasks(taskFile: unknown, host: MoverHost) {
  let last: LastResult = failure('Interrupted', 'the Pod got no task');
  let [running, silentTicks, hasContact, isFinishing] = [0, 0, false, false];
  let lastAnswer: string | undefined;
  const finish = (): void => {
    if (isFinishing) return;
    isFinishing = true;
    if (running === 0) host.exit(last);
  };
  const start = (input: unknown): void => {
    const { data: task } = numberedTask.safeParse(input);
    if (task === undefined) return;
    running += 1;
    host.run(task, (result) => {
      running -= 1;
      last = { ...result, taskId: task.taskId };
      lastAnswer = JSON.stringify({ taskId: task.taskId, result });
      host.print(lastAnswer);
      // The cause may be in this Pod's mounts or cache.
      isFinishing ||= result.kind === 'Failed';
      if (isFinishing && running === 0) host.exit(last);
    });
  };
  start(taskFile);
  return {
    /** Takes no more tasks, and exits when the running ones have ended. */
    finish,
    onLine: (line: string): void => {
      if (isFinishing) return;
      start(parseJson(line));
      // The first task may have ended before the operator was listening.
      if (!hasContact) host.print(lastAnswer ?? HEARTBEAT);
      // During a task, the last line of the log is its progress.
      else if (running === 0) host.print(HEARTBEAT);
      [hasContact, silentTicks] = [true, 0];
    },
    onTick: (): void => {
      silentTicks += 1;
      if (silentTicks >= SILENT_TICKS[hasContact ? 'afterContact' : 'beforeContact']) finish();
    },
  };
}
