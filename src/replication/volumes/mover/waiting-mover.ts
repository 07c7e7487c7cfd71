/**
 * The operator's side of a mover Pod that takes successive tasks. Nothing depends on one: in any doubt it is ended, and
 * the work gets a Pod of its own. domain/data/mover/waiting.ts has the protocol.
 */

import { isDeepStrictEqual } from 'node:util';
import { parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { between, type Millis, seconds, type Tick } from '../../../domain/base/time.ts';
import { MOVER_CONTAINER, podState } from '../../../domain/data/mover/pod.ts';
import type { MoverTask } from '../../../domain/data/mover/task.ts';
import {
  HEARTBEAT,
  HEARTBEAT_INTERVAL,
  LIFETIME,
  longestWait,
  moverAnswer,
  type Occasion,
  waitFor,
} from '../../../domain/data/mover/waiting.ts';
import { isSchedulableNode } from '../../../domain/objects/nodes.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Attachment } from '../../../system/kube/cluster.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { FINISHED, linkAbort, onAbort, withinDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { CSI_DRIVER } from '../kinds.ts';
import { capacityOf } from '../region-capacity.ts';
import type { SentTask, WaitingPod } from '../waiting-movers.ts';
import type { MoverAccess } from './access.ts';
import { PodWatch, REPORT_EVERY } from './pods.ts';

export interface Duty {
  /** Creates the Pod, unless the caller has. */
  start(signal: AbortSignal): Promise<KubeObject>;
  readonly startTimeout: Millis;
  /** The task in its Secret. */
  readonly firstTask?: number;
  /** It does not end of old age. A read ahead of a move may take hours, and holds only for its own mount. */
  isIrreplaceable?(): boolean;
  /** Calls `onLeave` when an application begins to leave the node, because a heartbeat would delay its volume. */
  watch?(onLeave: () => void, signal: AbortSignal): void;
  /** A task that watches only its own volume would keep the others from their nodes. */
  readonly isShared?: boolean;
  /** Asked with each heartbeat while it has no task, or is shared. */
  isInTheWay?(signal: AbortSignal, node: string | undefined): Promise<boolean>;
  /** @param mayBeWorking the Pod may be running a task, or have a result that nobody has collected */
  remove(mayBeWorking: boolean, signal: AbortSignal): Promise<void>;
}

/** After this, the Pod ends, so that any process finds the result in its status. */
const COLLECT_WITHIN = seconds(5);

export class WaitingMover implements WaitingPod {
  readonly #access: MoverAccess;
  readonly #duty: Duty;
  readonly #ending = new AbortController();
  readonly #contact = Promise.withResolvers<void>();
  readonly #tasks = new Map<number, SentTask & { readonly wake: () => void }>();
  /** The Pod, once it runs. */
  object: KubeObject | undefined;
  #attachment: Attachment | undefined;
  #heardAt: Tick | undefined;
  #isUnwanted = false;
  #idle: { readonly since: Tick; readonly limit: Millis };

  constructor(access: MoverAccess, duty: Duty, wait: Millis) {
    this.#access = access;
    this.#duty = duty;
    this.#idle = { since: access.mover.clock.tick(), limit: wait };
    if (duty.firstTask !== undefined) this.#expect(duty.firstTask);
    onAbort(this.#ending.signal, () => {
      this.#contact.resolve();
      for (const { wake } of this.#tasks.values()) wake();
    });
  }

  /** Resolves when the Pod has answered, or has been given up. */
  get started(): Promise<void> {
    return this.#contact.promise;
  }

  get hasEnded(): boolean {
    return this.#ending.signal.aborted;
  }

  /** It gets no further task. */
  end(): void {
    this.#ending.abort(FINISHED);
  }

  /** It ends after this long without a task, from now on. */
  keepFor(limit: Millis): void {
    this.#idle = { since: this.#access.mover.clock.tick(), limit };
  }

  /** @returns undefined if it has ended instead. @throws NotLeadingError */
  send(
    task: MoverTask & { readonly taskId: number },
    { settings }: Pick<MoverAccess, 'settings'>,
  ): SentTask | undefined {
    if (this.#heardAt === undefined || !isDeepStrictEqual(settings, this.#access.settings)) this.end();
    if (this.hasEnded) return undefined;
    this.#attachment?.send(JSON.stringify(task));
    return this.#expect(task.taskId);
  }

  task(taskId: number): SentTask | undefined {
    return this.#tasks.get(taskId);
  }

  /** Call it when the result is no longer needed. */
  collect(taskId: number): void {
    this.#tasks.delete(taskId);
    this.keepFor(this.#idle.limit);
    if (this.#isUnwanted) this.giveWay();
  }

  /** Ends it as soon as it has no task. An interrupted copy would only continue in another Pod on the same node. */
  giveWay(): void {
    this.#isUnwanted = true;
    if (this.#tasks.size === 0) this.end();
  }

  /**
   * Looks after the Pod from its start to its removal. It never throws.
   * @param onUnusable called if another such Pod would probably only delay the work too
   */
  async tend(process: AbortSignal, onUnusable: () => void): Promise<void> {
    const { mover, region } = this.#access;
    const unlink = linkAbort(process, this.#ending);
    const warn = (message: string, error?: unknown): void => {
      if (!process.aborted)
        mover.log.warn(
          { cluster: region.name, ...(error !== undefined && { error: describeError(error) }) },
          message,
        );
    };
    let isStuck = false;
    try {
      this.#duty.watch?.(() => this.giveWay(), this.#ending.signal);
      const pod = await this.#untilStarted(await this.#duty.start(process));
      isStuck = pod !== undefined && podState(pod).kind === 'starting';
      if (pod !== undefined && podState(pod).kind === 'running') await this.#hold(pod);
    } catch (error) {
      if (!this.hasEnded) warn('a waiting mover is given up', error);
    }
    if (this.#heardAt === undefined && !this.#isUnwanted) {
      onUnusable();
      warn('a waiting mover did not answer, so each copy gets its own Pod for a while');
    }
    this.end();
    unlink();
    await this.#duty
      .remove(this.#tasks.size > 0 && !isStuck, process)
      .catch((error: unknown) => warn('mover objects are removed later', error));
  }

  #expect(taskId: number): SentTask {
    const { promise, resolve } = Promise.withResolvers<void>();
    const task = { answered: promise, wake: resolve };
    this.#tasks.set(taskId, task);
    return task;
  }

  async #read({ metadata }: KubeObject, signal: AbortSignal): Promise<KubeObject | undefined> {
    const pod = await getOne(this.#access.region, PODS, metadata, signal);
    return pod?.metadata.uid === metadata.uid && pod?.metadata.deletionTimestamp === undefined
      ? pod
      : undefined;
  }

  /** It returns at the first obstacle, which a Pod with the usual priority may not have. */
  async #untilStarted(created: KubeObject): Promise<KubeObject | undefined> {
    const [{ clock }, { signal }] = [this.#access.mover, this.#ending];
    using watch = new PodWatch(this.#access.region, clock);
    for (let seen = created, since = clock.tick(); ;) {
      const age = between(since, clock.tick());
      await watch.pause(seen, { age, limit: REPORT_EVERY }, signal);
      const pod = await this.#read(created, signal);
      if (pod === undefined) return undefined;
      const state = podState(pod);
      if (state.kind !== 'starting' || state.detail !== undefined || age > this.#duty.startTimeout)
        return pod;
      seen = pod;
    }
  }

  async #hold(pod: KubeObject): Promise<void> {
    const [{ clock }, { region }, { signal }] = [this.#access.mover, this.#access, this.#ending];
    const key = { namespace: MOVER_NAMESPACE, name: pod.metadata.name };
    const onLine = (line: string): void => this.#onLine(line);
    const attachment = await region.attach(key, { container: MOVER_CONTAINER, onLine }, signal);
    [this.object, this.#attachment] = [pod, attachment];
    void attachment.closed.then(() => this.end());
    for (const since = clock.tick(); ;) {
      const sentAt = clock.tick();
      attachment.send(HEARTBEAT);
      await clock.sleep(HEARTBEAT_INTERVAL, signal);
      if (this.#heardAt === undefined) return;
      const isSilent = this.#heardAt < sentAt;
      const mustEnd = (bounded: AbortSignal) => this.#mustEnd(pod, { since, isSilent }, bounded);
      if (await withinDeadline(clock, HEARTBEAT_INTERVAL, signal, mustEnd)) return;
    }
  }

  async #mustEnd(
    pod: KubeObject,
    { since, isSilent }: { readonly since: Tick; readonly isSilent: boolean },
    signal: AbortSignal,
  ): Promise<boolean> {
    const { clock } = this.#access.mover;
    const isIdle = (): boolean => this.#tasks.size === 0;
    const node = textAt(pod, 'spec', 'nodeName');
    if (!isIdle()) {
      if (this.#duty.isShared && (await this.#duty.isInTheWay?.(signal, node))) return true;
      // A task may be quiet, but so is a broken connection.
      const now = isSilent ? await this.#read(pod, signal) : pod;
      return now === undefined || podState(now).kind !== 'running';
    }
    if (isSilent || between(this.#idle.since, clock.tick()) >= this.#idle.limit) return true;
    if (between(since, clock.tick()) > LIFETIME && this.#duty.isIrreplaceable?.() !== true) return true;
    const isClosed = await isNodeClosed(node, this.#access, signal);
    return (isClosed || (await this.#duty.isInTheWay?.(signal, node)) === true) && isIdle();
  }

  #onLine(line: string): void {
    const { clock } = this.#access.mover;
    const { data: answer } = moverAnswer.safeParse(parseJson(line));
    if (answer === undefined && line !== HEARTBEAT) return;
    this.#heardAt = clock.tick();
    this.#contact.resolve();
    const task = answer && this.#tasks.get(answer.taskId);
    if (answer === undefined || task === undefined) return;
    const { taskId, ...content } = answer;
    if (!('result' in content)) {
      task.progress = content;
      return;
    }
    task.result = content.result;
    task.wake();
    void Promise.allSettled([clock.sleep(COLLECT_WITHIN, this.#ending.signal)]).then(
      () => this.#tasks.has(taskId) && this.end(),
    );
  }
}

/** Whether it is being drained or has failed, as of up to half a minute ago. @throws the signal's reason */
export async function isNodeClosed(
  name: string | undefined,
  access: MoverAccess,
  signal: AbortSignal,
): Promise<boolean> {
  const { nodes } = await capacityOf(access, signal);
  return nodes.some((node) => node.metadata.name === name && !isSchedulableNode(node));
}

/** @returns how long a mover may wait with this volume, if one may. @throws KubeError */
export async function waitWith(
  volume: KubeObject,
  occasion: Occasion,
  { region }: Pick<MoverAccess, 'region'>,
  signal: AbortSignal,
): Promise<Millis | undefined> {
  if (occasion.kind === 'Copies' && !occasion.isStandby && !longestWait(occasion)) return undefined;
  const name = textAt(volume, 'spec', 'csi', 'driver');
  const driver = name === undefined ? undefined : await getOne(region, CSI_DRIVER, { name }, signal);
  return waitFor(occasion, volume, driver);
}
