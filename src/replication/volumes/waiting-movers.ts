/** The waiting movers of this process. They end with it, so nothing about them is stored. */

import type { KubeObject } from '../../api/object.ts';
import { between, type Millis, minutes, type Tick } from '../../domain/base/time.ts';
import type { MoverSettings } from '../../domain/data/mover/settings.ts';
import type { BackupOperation, MoverProgress, MoverResult, MoverTask } from '../../domain/data/mover/task.ts';
import { maxWaitingPods, type Occasion, type ReadVolume } from '../../domain/data/mover/waiting.ts';
import type { PointOwner } from './kinds.ts';

export interface SentTask {
  progress?: MoverProgress;
  result?: MoverResult;
  /** Resolves with the result, or with the end of the connection. */
  readonly answered: Promise<void>;
}

/** A mover Pod that takes successive tasks. waiting-mover.ts implements and describes each member. */
export interface WaitingPod {
  readonly started: Promise<void>;
  readonly hasEnded: boolean;
  readonly object: KubeObject | undefined;
  end(): void;
  giveWay(): void;
  keepFor(limit: Millis): void;
  send(
    task: MoverTask & { readonly taskId: number },
    access: { readonly settings: MoverSettings },
  ): SentTask | undefined;
  task(taskId: number): SentTask | undefined;
  collect(taskId: number): void;
  tend(process: AbortSignal, onUnusable: () => void): Promise<void>;
}

/** When a move last asked for it, and the parent that it gives the final copy. */
export type ReadAhead = { askedAt: Tick; isOver?: true; parent?: BackupOperation['parent'] };

/** It reads volumes of an application. */
export interface Reader {
  readonly kind: 'Reader';
  readonly pod: WaitingPod;
  readonly volumes: readonly ReadVolume[];
  /** It stays when the application stops. */
  isForMove: boolean;
  lastTaskId: number;
  /** By key in the store: the size of each pack that an index lists, or none for a snapshot. Each file was intact. */
  readonly decoded: Map<string, readonly (readonly [pack: string, bytes: number])[]>;
  /** The states of repositories in which a volume was found unchanged. See mover/repository/survey.ts. */
  readonly confirmed: Set<string>;
  /** By repository. */
  readonly ahead: Map<string, ReadAhead>;
}

/** It fills one staging volume, whose hand-over must not wait for any other. */
export interface Filler {
  readonly kind: 'Filler';
  readonly pod: WaitingPod;
  readonly podUid: string | undefined;
  /** Refreshes keep it, so its mount may be an hour old. */
  hasRefreshed: boolean;
}

/** A holder keeps a disk attached during its hand-over. `place` names the staging PVC and the node. */
type Entry = Reader | Filler | { readonly kind: 'Holder'; readonly pod: WaitingPod; readonly place: string };

interface Owner {
  readonly region: { readonly name: string };
  readonly creator: PointOwner;
  /** The movers of a lane are listed and paused apart from the scenario's others. */
  readonly lane?: string | undefined;
}

export type WaitingMovers = ReturnType<typeof createWaitingMovers>;

const PAUSE = minutes(10);

const keyOf = ({ region, creator: { owner }, lane = '' }: Owner): string =>
  `${region.name} ${owner.namespace}/${owner.name} ${lane}`;

export function createWaitingMovers(clock: { tick(): Tick }, process: AbortSignal) {
  const entries = new Map<Entry, { readonly key: string; readonly region: string }>();
  const pausedAt = new Map<string, Tick>();
  const pause = (owner: Owner): void => void pausedAt.set(keyOf(owner), clock.tick());
  return {
    /** The scenario gets no new ones in the region for a while. */
    pause,
    /** Those of one scenario in one region that still take tasks. */
    of: (owner: Owner): readonly Entry[] =>
      [...entries].flatMap(([entry, { key }]) => (key === keyOf(owner) && !entry.pod.hasEnded ? entry : [])),
    hasRoom: (owner: Owner, occasion: Occasion, maxPods: number): boolean => {
      for (const [key, at] of pausedAt) if (between(at, clock.tick()) > PAUSE) pausedAt.delete(key);
      const { length } = [...entries.values()].filter(({ region }) => region === owner.region.name);
      return !pausedAt.has(keyOf(owner)) && length < maxWaitingPods(occasion, maxPods);
    },
    add: ({ region, creator, lane }: Owner, entry: Entry): void => {
      entries.set(entry, { key: keyOf({ region, creator, lane }), region: region.name });
      void entry.pod
        .tend(process, () => pause({ region, creator, lane }))
        .finally(() => entries.delete(entry));
    },
  };
}
