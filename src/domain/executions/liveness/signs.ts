/**
 * The signs of life that an operator leaves in the objective cluster. Their times come from `managedFields`, which the
 * API server stamps with its own clock, so a wrong clock of the operator or the reader does not change an age. Pure.
 */
import { arrayAt, at, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { storedRegion, storedScenario } from '../../../api/v1alpha1/stored.ts';
import { elapsed, fromRfc3339, type Instant, type Millis, parseDuration, seconds } from '../../base/time.ts';

export type Resource = Pick<KubeObject, 'metadata'>;

export interface Sign {
  readonly age: Millis;
  readonly isOverdue: boolean;
}

/** The status of a region is written at least this often, even if nothing has changed. */
export const REGION_REFRESH_INTERVAL = seconds(30);
/** Covers a slow check and a change of leader. */
const REGION_GRACE = seconds(35);
/** Captures also wait in a queue. */
const SCENARIO_GRACE = seconds(90);
/** Objects are read after the time. A sign from further in the future shows only that a clock was wrong. */
const MAX_LEAD = seconds(60);

const timeAt = (value: unknown, ...path: readonly string[]): Instant | undefined =>
  fromRfc3339(textAt(value, ...path));

/** When the manager of a field last changed the object. */
function writtenAt(object: Resource, ...path: readonly string[]): Instant | undefined {
  return arrayAt(object, 'metadata', 'managedFields')
    .filter((entry) => at(entry, 'fieldsV1', ...path.map((field) => `f:${field}`)) !== undefined)
    .flatMap((entry) => timeAt(entry, 'time') ?? [])
    .toSorted((a, b) => b - a)[0];
}

function signAt(time: Instant | undefined, limit: number, now: Instant): Sign | undefined {
  if (time === undefined || elapsed(now, time) > MAX_LEAD) return undefined;
  return { age: elapsed(time, now), isOverdue: elapsed(time, now) > limit };
}

export const holderOf = (lease: Resource | undefined): string | undefined =>
  textAt(lease, 'spec', 'holderIdentity') || undefined;

export function leaseSign(lease: Resource, now: Instant): Sign | undefined {
  const renewed = writtenAt(lease, 'spec', 'renewTime') ?? timeAt(lease, 'spec', 'renewTime');
  // A leader that shuts down releases its Lease.
  const duration =
    holderOf(lease) === undefined ? -Infinity : numberAt(lease, 'spec', 'leaseDurationSeconds');
  return signAt(renewed, seconds(duration ?? 0), now);
}

/** How far the leader's clock was ahead of the API server's at its last renewal. */
export function leaderClockLead(lease: Resource): Millis | undefined {
  const [server, leader] = [writtenAt(lease, 'spec', 'renewTime'), timeAt(lease, 'spec', 'renewTime')];
  return server === undefined || leader === undefined ? undefined : elapsed(server, leader);
}

/** An object that no operator has seen can show that none runs, but not that one does. */
function unseenSign(object: Resource, grace: Millis, now: Instant): Sign | undefined {
  const sign = signAt(timeAt(object, 'metadata', 'creationTimestamp'), grace, now);
  return sign?.isOverdue === true ? sign : undefined;
}

export function regionSign(region: Resource, now: Instant): Sign | undefined {
  const { spec, status } = storedRegion(region);
  if (status?.conditions === undefined) return unseenSign(region, REGION_GRACE, now);
  const isRejected = status.conditions.some((one) => one.type === 'Accepted' && one.status === 'False');
  // A region with an invalid spec or without a cluster is not checked.
  if ((isRejected || status.absent === true) && status.operator === undefined) return undefined;
  const round = (parseDuration(spec?.interval) ?? 0) + (parseDuration(spec?.probeTimeout) ?? 0);
  return signAt(writtenAt(region, 'status', 'verdict'), REGION_REFRESH_INTERVAL + round + REGION_GRACE, now);
}

/** A scenario is written only when it changes, so silence is a sign only after a change was due. */
export function scenarioSign(scenario: Resource, now: Instant): Sign | undefined {
  const { metadata, status } = storedScenario(scenario);
  if (metadata.deletionTimestamp !== undefined) return undefined;
  if (status?.phase === undefined) return unseenSign(scenario, SCENARIO_GRACE, now);
  const sign = signAt(writtenAt(scenario, 'status', 'phase'), SCENARIO_GRACE, now);
  if (sign?.isOverdue !== true) return sign;
  const nextCapture = fromRfc3339(status.replication?.nextAt);
  const rpo = parseDuration(status.acceptedSpec?.objectives?.rpo) ?? Infinity;
  const hadCurrentPoint =
    ['Protected', 'BackedUp'].includes(status.phase) ||
    status.conditions?.some(({ reason }) => reason === 'RecoveryInDoubt') === true;
  const wasDue =
    nextCapture === undefined
      ? hadCurrentPoint && sign.age > rpo + SCENARIO_GRACE
      : elapsed(nextCapture, now) > SCENARIO_GRACE;
  return wasDue ? sign : undefined;
}
