/** What the condition `DNSReady` says: that the names of a scenario answer with its active region and can be moved. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../../domain/conditions.ts';
import { hostnamesOf } from '../../../domain/dns/desired.ts';
import type { SeenName } from '../../../domain/dns/movable.ts';
import { isFailedOver } from '../conditions.ts';
import type { Decision } from '../decide.ts';
import { describeAway } from '../failover/names-away.ts';
import type { ScenarioWorld } from '../world.ts';

/** What came of announcing a record of the scenario. */
export interface Announcement {
  readonly hostname: string;
  /** Why it could not be announced. */
  readonly problem?: string | undefined;
  /** Why a failover could not move it from what it is announced with. */
  readonly stuck?: string | undefined;
}

export interface NamesOutcome {
  /** Undefined when announcing was not due in this run. */
  readonly announcements: readonly Announcement[] | undefined;
  /** What the servers of the names answer; undefined while nobody has asked. */
  readonly seen?: readonly SeenName[] | undefined;
}

const ready = (
  status: ConditionUpdate['status'],
  reason: DRScenarioReason,
  message: string,
): ConditionUpdate => ({ type: 'DNSReady', status, reason, message });

/** Reasons that only the next announcement can take back. */
const TOLD_BY_ANNOUNCING: ReadonlySet<string> = new Set<DRScenarioReason>([
  'AnnouncementFailed',
  'DNSTypesMixed',
]);

/**
 * Undefined when what was said last stands: nothing new is known, or an execution moves the names.
 */
export function dnsCondition(
  world: ScenarioWorld,
  decision: Decision,
  spec: DRScenarioSpec,
  { announcements, seen }: NamesOutcome,
): ConditionUpdate | undefined {
  const { away, running, activeRegion } = decision;
  if (running !== undefined) return undefined;
  if (away.length > 0) return ready('False', 'NamesElsewhere', describeAway(away, world, spec));
  const hostnames = hostnamesOf(spec);
  if (hostnames.length === 0) return ready('True', 'NoRecords', 'the scenario has no records');
  const before = findCondition(world.parsed.status.conditions ?? [], 'DNSReady')?.reason;
  if (isFailedOver(decision, spec)) {
    const isMoved = (hostname: string) => world.names.get(hostname)?.region === activeRegion;
    return hostnames.every(isMoved) ? servedCondition(hostnames, seen, before) : undefined;
  }
  if (announcements !== undefined)
    return problemOf(announcements) ?? servedCondition(hostnames, seen, before);
  return before === undefined || TOLD_BY_ANNOUNCING.has(before)
    ? undefined
    : servedCondition(hostnames, seen, before);
}

function problemOf(announcements: readonly Announcement[]): ConditionUpdate | undefined {
  const problems = announcements.flatMap(({ hostname, problem }) =>
    problem === undefined ? [] : [`${hostname}: ${problem}`],
  );
  const stuck = announcements.flatMap((announcement) => announcement.stuck ?? []);
  if (problems.length > 0) return ready('False', 'AnnouncementFailed', [...problems, ...stuck].join('; '));
  if (stuck.length === 0) return undefined;
  return ready('False', 'DNSTypesMixed', `a failover could not move every name: ${stuck.join('; ')}`);
}

/** Reasons that a look has given: they stand until the next one, also after a restart. */
const TOLD_BY_SERVERS: ReadonlySet<string> = new Set<DRScenarioReason>([
  'RecordsServed',
  'RecordsNotServed',
  'RecordsUnclear',
]);

function servedCondition(
  hostnames: readonly string[],
  seen: readonly SeenName[] | undefined,
  before: string | undefined,
): ConditionUpdate | undefined {
  if (seen === undefined) {
    if (before !== undefined && TOLD_BY_SERVERS.has(before)) return undefined;
    const message = `${hostnames.join(', ')}: announced to external-dns; what the DNS servers answer is not known yet`;
    return ready('Unknown', 'RecordsAnnounced', message);
  }
  const worst = WORST_FIRST.find(({ state }) => seen.some((name) => name.state === state));
  if (worst === undefined)
    return ready('True', 'RecordsServed', seen.map(({ message }) => message).join('; '));
  const { state, status, reason } = worst;
  const told = seen.filter((name) => name.state === state).map(({ message }) => message);
  return ready(status, reason, told.join('; '));
}

const WORST_FIRST = [
  { state: 'not-served', status: 'False', reason: 'RecordsNotServed' },
  { state: 'stuck', status: 'False', reason: 'DNSTypesMixed' },
  { state: 'unclear', status: 'Unknown', reason: 'RecordsUnclear' },
] as const;
