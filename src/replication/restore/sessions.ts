/**
 * In-memory state shared by all restores of one point into one cluster, so that the hundreds of units in an execution
 * do not repeat the same requests. Losing it costs only requests. It expires quickly, because namespaces, kinds and
 * owners can disappear while an execution waits.
 */

import type { KubeObject } from '../../api/object.ts';
import { between, type Clock, type Millis, seconds, type Tick } from '../../domain/base/time.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import type { Log } from '../../system/runtime/log.ts';
import type { RestoreOptions } from '../apply-outcome.ts';
import type { OpenPoint } from '../engine.ts';
import type { RestoringScenario } from '../scenario.ts';
import { type PvcDataSources, pvcDataSources } from '../volumes/fill/pvc-data-sources.ts';
import type { PointOwner } from '../volumes/kinds.ts';
import type { PvcPreparer } from '../volumes/place/prepare-pvcs.ts';
import { type SharedLists, sharedLists } from '../volumes/verify/shared-lists.ts';
import { Target } from './target.ts';

interface Session {
  readonly target: Target;
  /** The objects that were deleted for recreation, by key. The note is reported once one has been recreated. */
  readonly recreating: Map<string, { readonly uid: string; readonly note: string }>;
  /** Times the wait for an operator in the target: how long ago it was first called with the key of its resource. */
  readonly operatorTimers: (key: string) => Millis;
  /** Returns the data sources for PVCs. */
  claims(creator: PointOwner): PvcDataSources;
  readonly lists: SharedLists;
}

/** Long enough to cover an execution's bursts of requests, and short enough to notice manual changes. */
const SESSION_TTL = seconds(30);

export function sessions(clock: Pick<Clock, 'tick'>): (point: OpenPoint, cluster: Cluster) => Session {
  const points = new WeakMap<OpenPoint, WeakMap<Cluster, Session & { readonly since: Tick }>>();
  return (point, cluster) => {
    const clusters = points.getOrInsertComputed(point, () => new WeakMap());
    const cached = clusters.get(cluster);
    const now = clock.tick();
    if (cached !== undefined && between(cached.since, now) < SESSION_TTL) return cached;
    const recreating: Session['recreating'] = cached?.recreating ?? new Map();
    const timers = cached?.operatorTimers ?? createOperatorTimers(clock);
    const dataByCreator = new Map<string, PvcDataSources>();
    const claims = (creator: PointOwner): PvcDataSources =>
      dataByCreator.getOrInsertComputed(JSON.stringify(creator), () =>
        pvcDataSources(point.manifest, creator, cluster),
      );
    const [target, lists] = [new Target(cluster, point), sharedLists(cluster, clock)];
    const session = { target, recreating, operatorTimers: timers, claims, lists, since: now };
    clusters.set(cluster, session);
    return session;
  };
}

/** Measures how long a restore has waited for operators in the target. */
function createOperatorTimers(clock: Pick<Clock, 'tick'>): Session['operatorTimers'] {
  const startedAt = new Map<string, Tick>();
  return (key) => between(startedAt.getOrInsert(key, clock.tick()), clock.tick());
}

/** The context of one restore of one point. */
export interface RestoreContext
  extends Pick<Session, 'target' | 'recreating'>,
    Partial<Pick<Session, 'operatorTimers'>> {
  readonly point: OpenPoint;
  readonly scenario: RestoringScenario;
  readonly options: RestoreOptions;
  readonly log: Log;
  /** Assigns data and volumes to PVCs. If absent, PVCs are written as captured. */
  readonly volumes?: PvcPreparer;
}

/** An object that should exist in the target. */
export interface DesiredObject {
  readonly key: string;
  /** The captured object, in the apiVersion that the target serves. */
  readonly captured: KubeObject;
  readonly type: ResourceType;
  /** The apiVersion in the point. */
  readonly capturedAs: string;
}

/** The restore of one object. */
export type ObjectRestore = RestoreContext & DesiredObject;
