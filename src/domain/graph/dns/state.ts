/** Renders the state of a scenario's DNS records as the `DNSReady` condition, and reads it from the status. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type DnsStateName, dnsState } from '../../../api/v1alpha1/dr-scenario-dns.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../base/conditions.ts';

export interface DnsState {
  readonly kind: DnsStateName;
  readonly message: string;
}

const CONDITIONS: Readonly<
  Record<DnsStateName, { readonly status: ConditionUpdate['status']; readonly reason: DRScenarioReason }>
> = {
  NoRecords: { status: 'True', reason: 'NoRecords' },
  Served: { status: 'True', reason: 'RecordsServed' },
  Unchecked: { status: 'Unknown', reason: 'RecordsPublished' },
  Unclear: { status: 'Unknown', reason: 'RecordsUnclear' },
  NotServed: { status: 'False', reason: 'RecordsNotServed' },
  NotOwned: { status: 'False', reason: 'RecordsNotOwned' },
  NotPublished: { status: 'False', reason: 'PublishingFailed' },
  NotSwitchable: { status: 'False', reason: 'DNSTypesMixed' },
  Diverted: { status: 'False', reason: 'NamesElsewhere' },
};

export const dnsCondition = ({ kind, message }: DnsState): ConditionUpdate => ({
  type: 'DNSReady',
  ...CONDITIONS[kind],
  message,
});

/** A stored status may have only the condition. */
export function dnsStateOf(status: Pick<DRScenarioStatus, 'dnsState' | 'conditions'>): DnsState | undefined {
  const condition = findCondition(status.conditions, 'DNSReady');
  const kind =
    status.dnsState ?? dnsState.options.find((name) => CONDITIONS[name].reason === condition?.reason);
  return kind && { kind, message: condition?.message ?? '' };
}
