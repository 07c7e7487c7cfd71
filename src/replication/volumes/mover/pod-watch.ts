/**
 * Paces the loops that follow a mover Pod. A watch only ends their pauses early. They still read the Pod themselves,
 * because a watch on a failing region looks the same as one without changes.
 */

import type { KubeObject } from '../../../api/object.ts';
import { type Clock, type Millis, millis, seconds } from '../../../domain/base/time.ts';
import { podState } from '../../../domain/data/mover/pod.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster, Informer, ResourceType } from '../../../system/kube/cluster.ts';
import { typeOf } from '../../../system/kube/requests.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { FINISHED, waitAtMost } from '../../../system/runtime/deadline.ts';

/** Without a watch. Most incremental copies end early, and a slower one may be waiting for a disk to attach. */
export const pauseAfter = (age: Millis): Millis => millis(age < seconds(6) ? 200 + age / 50 : 1000);

/** Ignores the conditions and addresses that a Pod gains while it starts. */
function stageOf(pod: KubeObject | undefined): string {
  if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return 'gone';
  const state = podState(pod);
  return state.kind === 'starting' && state.detail !== undefined ? 'hindered' : state.kind;
}

interface Watch {
  readonly uid: string | undefined;
  readonly informer: Informer;
  readonly stop: AbortController;
}

/** Watches the Pod of its latest pause, until `close`. */
export class PodWatch {
  readonly #region: Cluster;
  readonly #clock: Clock;
  #watch: Watch | undefined;
  /** The stage for which the last pause ended. A watch that lags behind the reads must not end every pause. */
  #reported = '';
  #onChange: (() => void) | undefined;

  constructor(region: Cluster, clock: Clock) {
    this.#region = region;
    this.#clock = clock;
  }

  /**
   * Returns when the Pod has started, ended, met an obstacle or been deleted, and at the latest after `limit`.
   * @param pod as the caller last read it
   * @throws KubeError, and the signal's reason
   */
  async pause(
    pod: KubeObject,
    { age, limit }: { readonly age: Millis; readonly limit: Millis },
    signal: AbortSignal,
  ): Promise<void> {
    const type = await typeOf(this.#region, PODS, signal);
    const poll = millis(Math.min(pauseAfter(age), limit));
    if (type?.verbs.includes('watch') !== true) return this.#clock.sleep(poll, signal);
    const informer = this.#informerFor(pod, type);
    const changed = new Promise<void>((resolve) => {
      this.#onChange = (): void => {
        const stage = stageOf(informer.get(pod.metadata));
        if (informer.position() === undefined || stage === this.#reported) return;
        this.#reported = stage;
        if (stage !== stageOf(pod)) resolve();
      };
      this.#onChange();
    });
    try {
      await waitAtMost(this.#clock, poll, changed, signal);
      if (informer.isWatching()) await waitAtMost(this.#clock, millis(limit - poll), changed, signal);
    } finally {
      this.#onChange = undefined;
    }
  }

  close(): void {
    this.#watch?.stop.abort(FINISHED);
    this.#watch = undefined;
  }

  #informerFor({ metadata: { name, uid } }: KubeObject, type: ResourceType): Informer {
    if (this.#watch !== undefined && this.#watch.uid === uid) return this.#watch.informer;
    this.close();
    const stop = new AbortController();
    const onChange = (): void => this.#onChange?.();
    const only = { namespace: MOVER_NAMESPACE, fieldSelector: `metadata.name=${name}` };
    const informer = this.#region.informer(type, { ...only, onChange, onList: onChange }, stop.signal);
    this.#watch = { uid, informer, stop };
    this.#reported = '';
    return informer;
  }
}
