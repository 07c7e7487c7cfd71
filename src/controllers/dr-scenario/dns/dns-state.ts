/** Determines whether the DNS records resolve to the active region and can be switched. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DnsStateName } from '../../../api/v1alpha1/dr-scenario-dns.ts';
import { hostnamesOf, isPublished } from '../../../domain/graph/dns/desired.ts';
import { type DnsState, dnsStateOf } from '../../../domain/graph/dns/state.ts';
import type { DnsRecordCheck } from '../../../domain/graph/dns/switch-readiness.ts';
import { type Decision, isFailedOver } from '../decide.ts';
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

/** States that are only cleared when the records are published again. */
const PUBLISH_STATES: ReadonlySet<DnsStateName> = new Set(['NotPublished', 'NotSwitchable']);

/** @returns undefined to keep the published state: there is no new result, or an execution is switching DNS */
export function currentDnsState(
  inputs: ScenarioInputs,
  decision: Decision,
  spec: DRScenarioSpec,
  { announcements, checkedRecords }: DnsOutcome,
): DnsState | undefined {
  const { divertedRecords, running, activeRegion } = decision;
  if (running !== undefined) return undefined;
  if (divertedRecords.length > 0)
    return { kind: 'Diverted', message: describeDivertedRecords(divertedRecords, inputs, spec) };
  const hostnames = hostnamesOf(spec);
  if (hostnames.length === 0) return { kind: 'NoRecords', message: 'the scenario has no DNS records' };
  const before = dnsStateOf(inputs.parsed.status)?.kind;
  const isAway = isFailedOver(decision, spec);
  if (isAway && hostnames.some((hostname) => inputs.names.get(hostname)?.region !== activeRegion))
    return undefined;
  if (!isAway && announcements === undefined && (before === undefined || PUBLISH_STATES.has(before)))
    return undefined;
  const problem = isAway ? undefined : announcements && problemOf(announcements);
  if (problem !== undefined) return problem;
  const unpublished = spec.dns.records
    .map((record) => (isAway ? { ...record, source: record.recovery } : record))
    .filter((record) => !isPublished(record, inputs.names.get(record.hostname)?.targets))
    .map(({ hostname }) => hostname);
  // The check compares the servers with the Services, so it passes for a record whose edit is not published.
  if (unpublished.length === 0 || checkedRecords?.some(({ state }) => state !== 'ready'))
    return checkedState(hostnames, checkedRecords, before);
  return {
    kind: 'Unchecked',
    message: `${unpublished.join(', ')}: not published to external-dns as specified yet; every capture publishes the records${isAway ? ', once replication is reversed' : ''}`,
  };
}

function problemOf(announcements: readonly Announcement[]): DnsState | undefined {
  const problems = announcements.flatMap(({ hostname, problem }) =>
    problem === undefined ? [] : [`${hostname}: ${problem}`],
  );
  const stuck = announcements.flatMap((announcement) => announcement.stuck ?? []);
  if (problems.length > 0) return { kind: 'NotPublished', message: [...problems, ...stuck].join('; ') };
  if (stuck.length === 0) return undefined;
  return {
    kind: 'NotSwitchable',
    message: `a failover would be unable to switch some DNS records: ${stuck.join('; ')}`,
  };
}

/** States that come from a DNS check. They are kept until the next check, even across a restart. */
const CHECK_STATES: ReadonlySet<DnsStateName> = new Set(['Served', 'NotServed', 'NotOwned', 'Unclear']);

function checkedState(
  hostnames: readonly string[],
  checkedRecords: readonly DnsRecordCheck[] | undefined,
  before: DnsStateName | undefined,
): DnsState | undefined {
  if (checkedRecords === undefined) {
    if (before !== undefined && CHECK_STATES.has(before)) return undefined;
    const message = `${hostnames.join(', ')}: published to external-dns; the DNS servers have not been checked yet`;
    return { kind: 'Unchecked', message };
  }
  const worst = WORST_FIRST.find(({ state }) => checkedRecords.some((name) => name.state === state));
  const shown = worst ? checkedRecords.filter(({ state }) => state === worst.state) : checkedRecords;
  return { kind: worst?.kind ?? 'Served', message: shown.map(({ message }) => message).join('; ') };
}

const WORST_FIRST = [
  { state: 'not-served', kind: 'NotServed' },
  { state: 'stuck', kind: 'NotSwitchable' },
  { state: 'not-owned', kind: 'NotOwned' },
  { state: 'unclear', kind: 'Unclear' },
] as const;
