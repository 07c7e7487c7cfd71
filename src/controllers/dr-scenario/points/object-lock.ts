/** Applies and extends S3 Object Lock in the background, and builds the `Immutable` condition. */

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
import { type KnownLocks, type LockRequest, lockPoints } from '../../../replication/points/object-lock.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { StoreError } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { condition } from '../condition.ts';
import type { Decision } from '../decide.ts';
import { type Feature, VOLUME_COPY_DEADLINE } from '../feature.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

export interface ObjectLockRequest extends LockRequest {
  readonly spec: DRScenarioSpec;
}

export interface ObjectLockResult {
  readonly condition: ConditionUpdate;
  readonly known: KnownLocks;
  readonly refreshAfter: Millis;
}

type ObjectLockDeps = JobQueues & Deps<'store' | 'clock'>;

const RETRY_INTERVAL = seconds(30);
const MAX_INTERVAL = minutes(60);

export const objectLockFeature: Feature<typeof createObjectLocks, ConditionUpdate> = {
  // After a restart, the first run renews the lock on every file.
  pool: { name: 'locks', workers: 4, deadline: VOLUME_COPY_DEADLINE },
  create: createObjectLocks,
  start(job, { key, inputs, decision }) {
    const request = objectLockRequestOf(inputs, decision);
    const last = job.start(key, request);
    return request && last?.condition;
  },
  status(locked, { decision, recoveryPoint }) {
    // Only what exists can be locked.
    const damage = recoveryPoint?.damage;
    return {
      conditions: [
        locked &&
          (damage === undefined ? locked : condition('Immutable', 'False', 'VolumeDataDamaged', damage)),
      ],
      removes: decision.effectiveSpec?.replication.store.s3?.objectLock === undefined ? ['Immutable'] : [],
    };
  },
};

/** Locks are also extended while nothing is captured, because the last point is then needed most. */
function objectLockRequestOf(
  inputs: ScenarioInputs,
  { effectiveSpec: spec }: Decision,
): ObjectLockRequest | undefined {
  const settings = spec?.replication.store.s3?.objectLock;
  const points = newestFirst(
    inputs.points.offered.filter((point) => wasVerified(point) && point.store === undefined),
  );
  const [newest] = points;
  if (spec === undefined || settings === undefined || newest === undefined) return undefined;
  const capturedAt = fromRfc3339(newest.capturedAt);
  return { scenario: identityOf(inputs), spec, settings, points: points.map(({ name }) => name), capturedAt };
}

function createObjectLocks(deps: ObjectLockDeps): BackgroundJobs<ObjectLockRequest, ObjectLockResult> {
  return createBackgroundJobs<ObjectLockRequest, ObjectLockResult>(deps, {
    cache: {
      clock: deps.clock,
      inputKey: ({ spec, points }) => JSON.stringify([spec.replication.store, points[0]]),
      refreshAfter: ({ refreshAfter }) => refreshAfter,
    },
    work: (request, last, signal) => lock(request, last?.known ?? new Map(), deps, signal),
  });
}

async function lock(
  request: ObjectLockRequest,
  known: KnownLocks,
  { store, clock }: ObjectLockDeps,
  signal: AbortSignal,
): Promise<ObjectLockResult | undefined> {
  const { scenario, spec, settings, points } = request;
  const { versions } = store(spec, scenario);
  if (versions === undefined) return undefined;
  const until = await orError(lockPoints(versions, request, known, clock.now(), signal), StoreError, signal);
  if (until instanceof StoreError) {
    const message = `recovery point ${points[0]} is not locked: ${until.message}. The bucket needs Object Lock enabled, and the operator needs s3:ListBucketVersions, s3:GetObjectRetention and s3:PutObjectRetention`;
    return {
      condition: condition('Immutable', 'False', 'LockFailed', message),
      known,
      refreshAfter: RETRY_INTERVAL,
    };
  }
  const message = `recovery point ${points[0]}, the earlier points and their volume data are locked in ${settings.mode} mode until at least ${toRfc3339(until)}`;
  const refreshAfter = millis(Math.min(MAX_INTERVAL, (parseDuration(settings.period) ?? 0) / 8));
  return { condition: condition('Immutable', 'True', 'PointsLocked', message), known, refreshAfter };
}
