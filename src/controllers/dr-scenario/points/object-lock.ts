/** Applies and extends S3 Object Lock in the background, and builds the `Immutable` condition. */

import { CHECK_LABEL } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ConditionUpdate } from '../../../domain/base/conditions.ts';
import {
  fromRfc3339,
  type Millis,
  millis,
  minutes,
  parseDuration,
  seconds,
  toRfc3339,
} from '../../../domain/base/time.ts';
import { wasVerified } from '../../../domain/data/points/point-data.ts';
import { newestFirst } from '../../../domain/data/points/point-order.ts';
import { defaultLockPeriod } from '../../../domain/records/access/stores.ts';
import { DEFAULT_LOCK_INTERVAL } from '../../../domain/records/scenario/defaults.ts';
import { type KnownLocks, type LockRequest, lockPoints } from '../../../replication/points/object-lock.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { StoreError } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { condition } from '../condition.ts';
import type { Decision } from '../decide.ts';
import { type Feature, VOLUME_COPY_DEADLINE } from '../feature.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

export interface ObjectLockRequest extends Omit<LockRequest, 'settings'> {
  readonly spec: DRScenarioSpec;
  readonly defaultPeriod: string;
}

export interface ObjectLockResult {
  /** Undefined if the bucket has no Object Lock, and the scenario asks for none. */
  readonly condition: ConditionUpdate | undefined;
  readonly known: KnownLocks;
  readonly refreshAfter: Millis;
}

type ObjectLockDeps = JobQueues & Deps<'store' | 'clock'>;

const RETRY_INTERVAL = seconds(30);
const MAX_INTERVAL = minutes(60);

export const objectLockFeature: Feature<typeof createObjectLocks, ObjectLockResult> = {
  // After a restart, the first run renews the lock on every file.
  pool: { name: 'locks', workers: 4, deadline: VOLUME_COPY_DEADLINE },
  create: createObjectLocks,
  start(job, { key, inputs, decision }) {
    const request = objectLockRequestOf(inputs, decision);
    const last = job.start(key, request);
    return request && last;
  },
  status(result, { decision, recoveryPoint }) {
    const [locked, s3] = [result?.condition, decision.effectiveSpec?.replication.store.s3];
    const hasNoLock = s3 === undefined || (result !== undefined && locked === undefined);
    // Only what exists can be locked.
    const damage = recoveryPoint?.damage;
    return {
      conditions: [
        locked &&
          (damage === undefined ? locked : condition('Immutable', 'False', 'VolumeDataDamaged', damage)),
      ],
      removes: hasNoLock ? ['Immutable'] : [],
    };
  },
};

/** Locks are also extended while nothing is captured, because the last point is then needed most. */
function objectLockRequestOf(
  inputs: ScenarioInputs,
  { effectiveSpec: spec }: Decision,
): ObjectLockRequest | undefined {
  const points = newestFirst(
    inputs.points.offered.filter((point) => wasVerified(point) && point.store === undefined),
  );
  const [newest] = points;
  if (spec?.replication.store.s3 === undefined || newest === undefined) return undefined;
  // `install` deletes its test volume at once, which a lock would keep and bill for days.
  if (inputs.object.metadata.labels?.[CHECK_LABEL] && !spec.replication.store.s3.objectLock) return undefined;
  const capturedAt = fromRfc3339(newest.capturedAt);
  const scenario = identityOf(inputs);
  const defaultPeriod = defaultLockPeriod(spec.replication.store, {
    ...scenario,
    policy: inputs.accessPolicy,
  });
  return { scenario, spec, points: points.map(({ name }) => name), capturedAt, defaultPeriod };
}

function createObjectLocks(deps: ObjectLockDeps): BackgroundJobs<ObjectLockRequest, ObjectLockResult> {
  return createBackgroundJobs<ObjectLockRequest, ObjectLockResult>(deps, {
    cache: {
      clock: deps.clock,
      inputKey: ({ spec: { replication }, points }) =>
        JSON.stringify([replication.store, replication.store.s3?.objectLock && points[0]]),
      refreshAfter: ({ refreshAfter }) => refreshAfter,
    },
    work: (request, last, signal) => lock(request, last, deps, signal),
  });
}

async function lock(
  request: ObjectLockRequest,
  last: ObjectLockResult | undefined,
  { store, clock }: ObjectLockDeps,
  signal: AbortSignal,
): Promise<ObjectLockResult | undefined> {
  const { scenario, spec, points } = request;
  const { versions, history } = store(spec, scenario);
  if (versions === undefined) return undefined;
  const [asked, known] = [spec.replication.store.s3?.objectLock, last?.known ?? new Map()];
  const failed = ({ message: cause }: StoreError): ObjectLockResult => {
    const message = `recovery point ${points[0]} is not locked: ${cause}. The bucket needs Object Lock enabled, and the operator needs s3:ListBucketVersions, s3:GetObjectRetention and s3:PutObjectRetention`;
    const refreshAfter = asked === undefined ? DEFAULT_LOCK_INTERVAL : RETRY_INTERVAL;
    return { condition: condition('Immutable', 'False', 'LockFailed', message), known, refreshAfter };
  };
  const found = asked || !history ? undefined : await orError(history(signal), StoreError, signal);
  const unlocked = { condition: undefined, known, refreshAfter: DEFAULT_LOCK_INTERVAL };
  if (found instanceof StoreError) return last?.condition === undefined ? unlocked : failed(found);
  const settings = asked ?? (found?.lockMode && { period: request.defaultPeriod, mode: found.lockMode });
  if (settings === undefined) return { ...unlocked, refreshAfter: MAX_INTERVAL };
  const locking = lockPoints(versions, { ...request, settings }, known, clock.now(), signal);
  const until = await orError(locking, StoreError, signal);
  if (until instanceof StoreError) return failed(until);
  const message = `recovery point ${points[0]}, the earlier points and their volume data are locked in ${settings.mode} mode until at least ${toRfc3339(until)}`;
  const longest = asked === undefined ? DEFAULT_LOCK_INTERVAL : MAX_INTERVAL;
  const refreshAfter = millis(Math.min(longest, (parseDuration(settings.period) ?? 0) / 8));
  return { condition: condition('Immutable', 'True', 'PointsLocked', message), known, refreshAfter };
}
