/** Builds the `DNSReady` condition: whether the DNS records resolve to the active region and can be switched. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../../domain/conditions.ts';
import { hostnamesOf } from '../../../domain/dns/desired.ts';
import type { DnsRecordCheck } from '../../../domain/dns/switch-readiness.ts';
import { isFailedOver } from '../conditions.ts';
import type { Decision } from '../decide.ts';
import { describeDivertedRecords } from '../failover/diverted-dns.ts';
import type { ScenarioInputs } from '../inputs.ts';

/** The result of publishing one DNS record. */
export interface Announcement {
  readonly hostname: string;
  /** Why the record could not be published. */
  readonly problem?: string | undefined;
  /** Why a failover could not switch the record from its published targets. */
  readonly stuck?: string | undefined;
}

export interface DnsOutcome {
  /** Undefined if no records were published since the last reconcile. */
  readonly announcements: readonly Announcement[] | undefined;
  /** The responses of the DNS servers. Undefined until they have been queried. */
  readonly checkedRecords?: readonly DnsRecordCheck[] | undefined;
}

const ready = (
  status: ConditionUpdate['status'],
  reason: DRScenarioReason,
  message: string,
): ConditionUpdate => ({ type: 'DNSReady', status, reason, message });

/** Reasons that are only cleared when the records are published again. */
const PUBLISH_REASONS: ReadonlySet<string> = new Set<DRScenarioReason>([
  'AnnouncementFailed',
  'DNSTypesMixed',
]);

/** @returns undefined to keep the current condition: there is no new result, or an execution is switching DNS */
export function dnsCondition(
  inputs: ScenarioInputs,
  decision: Decision,
  spec: DRScenarioSpec,
  { announcements, checkedRecords }: DnsOutcome,
): ConditionUpdate | undefined {
  const { divertedRecords, running, activeRegion } = decision;
  if (running !== undefined) return undefined;
  if (divertedRecords.length > 0)
    return ready('False', 'NamesElsewhere', describeDivertedRecords(divertedRecords, inputs, spec));
  const hostnames = hostnamesOf(spec);
  if (hostnames.length === 0) return ready('True', 'NoRecords', 'the scenario has no DNS records');
  const before = findCondition(inputs.parsed.status.conditions ?? [], 'DNSReady')?.reason;
  if (isFailedOver(decision, spec)) {
    const isSwitched = (hostname: string) => inputs.names.get(hostname)?.region === activeRegion;
    return hostnames.every(isSwitched) ? servedCondition(hostnames, checkedRecords, before) : undefined;
  }
  if (announcements !== undefined)
    return problemOf(announcements) ?? servedCondition(hostnames, checkedRecords, before);
  return before === undefined || PUBLISH_REASONS.has(before)
    ? undefined
    : servedCondition(hostnames, checkedRecords, before);
}

function problemOf(announcements: readonly Announcement[]): ConditionUpdate | undefined {
  const problems = announcements.flatMap(({ hostname, problem }) =>
    problem === undefined ? [] : [`${hostname}: ${problem}`],
  );
  const stuck = announcements.flatMap((announcement) => announcement.stuck ?? []);
  if (problems.length > 0) return ready('False', 'AnnouncementFailed', [...problems, ...stuck].join('; '));
  if (stuck.length === 0) return undefined;
  return ready(
    'False',
    'DNSTypesMixed',
    `a failover would be unable to switch some DNS records: ${stuck.join('; ')}`,
  );
}

/** Reasons that come from a DNS check. They are kept until the next check, even across a restart. */
const CHECK_REASONS: ReadonlySet<string> = new Set<DRScenarioReason>([
  'RecordsServed',
  'RecordsNotServed',
  'RecordsNotOwned',
  'RecordsUnclear',
]);

function servedCondition(
  hostnames: readonly string[],
  checkedRecords: readonly DnsRecordCheck[] | undefined,
  before: string | undefined,
): ConditionUpdate | undefined {
  if (checkedRecords === undefined) {
    if (before !== undefined && CHECK_REASONS.has(before)) return undefined;
    const message = `${hostnames.join(', ')}: published to external-dns; the DNS servers have not been checked yet`;
    return ready('Unknown', 'RecordsAnnounced', message);
  }
  const worst = WORST_FIRST.find(({ state }) => checkedRecords.some((name) => name.state === state));
  if (worst === undefined)
    return ready('True', 'RecordsServed', checkedRecords.map(({ message }) => message).join('; '));
  const { state, status, reason } = worst;
  const messages = checkedRecords.filter((name) => name.state === state).map(({ message }) => message);
  return ready(status, reason, messages.join('; '));
}

const WORST_FIRST = [
  { state: 'not-served', status: 'False', reason: 'RecordsNotServed' },
  { state: 'stuck', status: 'False', reason: 'DNSTypesMixed' },
  { state: 'not-owned', status: 'False', reason: 'RecordsNotOwned' },
  { state: 'unclear', status: 'Unknown', reason: 'RecordsUnclear' },
] as const;
