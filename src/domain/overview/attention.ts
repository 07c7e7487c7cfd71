/** The one table of the conditions that need attention, for `status`, the console, `doctor` and notifications. Pure. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import type { DRScenarioCondition, DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import type { Assessment } from './assessment.ts';

/** A condition with a status, or with a reason. A reason that it cannot have does not compile. */
type Match = {
  [Type in DRScenarioCondition]: readonly [Type, 'False' | 'Unknown' | DRScenarioReason<Type>];
}[DRScenarioCondition];

/** It has no `next` if the condition's message already ends with the remedy. */
export interface Attention extends Pick<Assessment, 'urgency' | 'state' | 'jsonState' | 'next' | 'remedy'> {
  readonly when: readonly Match[];
  /** Only an administrator can remove the cause, so it is sent as `ActionRequired`. */
  readonly notifies?: true;
}

export const CONFIRMATION_REQUIRED = {
  urgency: 'Act',
  state: 'Confirmation required',
  jsonState: 'Waits for your answer',
} as const;

/** The most urgent notification comes first. */
export const ATTENTION = {
  activeRegionUnclear: {
    when: [['Fenced', 'PersonDecides']],
    notifies: true,
    urgency: 'Act',
    state: 'Active region unclear',
    jsonState: 'Waits for your decision',
  },
  databaseLocked: {
    when: [['Replicated', 'DatabaseLocked']],
    notifies: true,
    urgency: 'Act',
    state: 'Database locked',
  },
  restoreIncomplete: {
    when: [['Replicated', 'RestoreIncomplete']],
    notifies: true,
    urgency: 'Act',
    state: 'Restore incomplete',
  },
  confirmationRequired: {
    when: [
      ['SourceIntact', 'MuchVanished'],
      ['DNSReady', 'NamesElsewhere'],
      ['Replicated', 'NamesElsewhere'],
    ],
    notifies: true,
    ...CONFIRMATION_REQUIRED,
    next: 'review the message, then confirm or fix what it reports',
  },
  splitBrainRisk: {
    when: [
      ['Fenced', 'NotFenced'],
      ['Fenced', 'EarlierRegionNotFenced'],
      ['Fenced', 'NodesUnconfirmed'],
      ['Fenced', 'PodsIsolated'],
    ],
    notifies: true,
    urgency: 'Look',
    state: 'Split-brain risk',
  },
  dataDamaged: {
    when: [['VolumeDataProtected', 'VolumeDataDamaged']],
    notifies: true,
    urgency: 'Broken',
    state: 'Data damaged',
  },
  notAccepted: {
    when: [['Accepted', 'False']],
    urgency: 'Broken',
    state: 'Invalid spec',
    jsonState: 'Spec refused',
    next: 'correct the spec',
  },
  keyMissing: {
    when: [['Protected', 'RecoveryKeyMissing']],
    urgency: 'Broken',
    state: 'Recovery key missing',
    next: 'install the key, or create a new one and give the scenario a new store prefix',
  },
  protectionUnknown: { when: [['Protected', 'Unknown']], urgency: 'Look', state: 'Protection unconfirmed' },
  dnsNotReady: {
    when: [['DNSReady', 'False']],
    urgency: 'Broken',
    state: 'DNS not ready',
    jsonState: 'Names would not move',
    next: 'fix the DNS record',
  },
  databaseUnhealthy: {
    when: [['DatabasesHealthy', 'False']],
    urgency: 'Broken',
    state: 'Database unhealthy',
  },
  testFailed: {
    when: [['Proven', 'ProofFailed']],
    urgency: 'Broken',
    state: 'Last test failed',
    next: 'fix the cause, then run the DR test again',
    remedy: 'Test',
  },
  testIncomplete: {
    when: [['Proven', 'DataNotVerified']],
    urgency: 'Look',
    state: 'Last test incomplete',
    next: 'close these gaps, then run the DR test again',
    remedy: 'Test',
  },
  testRanNoPods: { when: [['Proven', 'NothingRan']], urgency: 'Look', state: 'Last test ran no Pods' },
  volumeDataNotCopied: {
    when: [['VolumeDataProtected', 'False']],
    urgency: 'Look',
    state: 'Volume data not replicated',
    jsonState: 'Data left out',
    next: 'configure a replication method for these PVCs, or exclude them',
  },
  retentionIgnored: { when: [['RetentionValid', 'False']], urgency: 'Look', state: 'Invalid retention' },
  pruneFailed: { when: [['VolumeDataPruned', 'False']], urgency: 'Look', state: 'Pruning failed' },
  moveRecordUnusable: { when: [['MovesRecorded', 'False']], urgency: 'Look', state: 'Move record unusable' },
} as const satisfies Record<string, Attention>;

export const ATTENTION_ROWS: readonly Attention[] = Object.values(ATTENTION);

type Observed = { readonly [Key in 'type' | 'status' | 'reason']?: Condition[Key] | undefined };

/** The condition for which a row applies, if any. */
export const conditionFor = <One extends Observed>(
  { when }: Attention,
  conditions: readonly One[] = [],
): One | undefined =>
  when.flatMap(([type, value]) =>
    conditions.filter((one) => one.type === type && (one.reason === value || one.status === value)),
  )[0];

export const assessmentOf = ({ when: _when, notifies: _notifies, ...assessment }: Attention): Assessment =>
  assessment;
