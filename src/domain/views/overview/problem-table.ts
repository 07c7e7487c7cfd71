/**
 * Everything that can be wrong with a scenario, by reason, in the order in which the user needs to know it. A row
 * applies if its `rule` or its `when` does, or else for each gap or observed problem that has the row's name. Pure.
 */

import type { DRScenarioCondition, DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import type { Gap } from '../../executions/protection/verdict.ts';
import { activeRegionOf, type ScenarioFacts } from '../../records/scenario/facts.ts';
import { CONFIRMATION_REQUIRED, conditionOf, type Finding, hasReason } from './assessment.ts';
import { activeRegionUnclear, moved, moveRolledBack, moving, plannedMoveFailed } from './moves.ts';
import { isOut, type RegionRole } from './outage.ts';
import { failingOver, regionDown, sourceUnavailable } from './outage-rules.ts';
import * as rules from './protection-rules.ts';

/** A condition with a status, or with a reason. A reason that it cannot have does not compile. */
type Match = {
  [Type in DRScenarioCondition]: readonly [Type, 'False' | 'Unknown' | DRScenarioReason<Type>];
}[DRScenarioCondition];

/** It has no `next` if the message already ends with the remedy. Without an `urgency`, it leaves the state as it is. */
export interface Row extends Partial<Finding> {
  readonly rule?: (facts: ScenarioFacts, gaps: readonly Gap[]) => Partial<Finding> | undefined;
  readonly when?: Match;
  /** The condition that the rule reads. The row is skipped if an earlier one has explained it. */
  readonly about?: DRScenarioCondition;
  /** Later rows do not report these again. */
  readonly explains?: readonly (DRScenarioCondition | Gap['kind'])[];
  /** The region whose outage would explain it. Default: it follows from the cause. */
  readonly role?: RegionRole;
  /** It rules out the phase Protected, as every gap does, but blocks neither a move nor a deployer. */
  readonly isRisk?: true;
  /** The condition is not True, and there is nothing to report. */
  readonly isIntended?: true;
}

const broken = (state: string): Row => ({ urgency: 'Broken', state });
const look = (state: string): Row => ({ urgency: 'Look', state });
const NO_POINT = ['Protected', 'NoUsablePoint', 'Expired'] as const;
const PREFLIGHT = ['Feasible', 'PreflightFailed'] as const;
const CONFIRM: Row = {
  ...CONFIRMATION_REQUIRED,
  next: 'review the message, then confirm or fix what it reports',
  notifies: true,
};
const NOT_CAPTURED: Row = { ...look('Captures fail'), about: 'Replicated' };
const VOLUME: Row = { explains: ['VolumeDataProtected'] };
const NOT_VERIFIED: Row = { ...look('Data not verified'), ...VOLUME };
const NOT_COPIED: Row = look('Volume data not replicated');

export const PROBLEMS: Readonly<Record<string, Row>> = {
  ManualMode: { when: ['AutomaticFailover', 'ManualMode'], isIntended: true },
  FailingOver: { rule: failingOver, role: 'active', explains: ['Replicated', 'AutomaticFailover'] },
  Moving: { rule: moving, explains: ['Replicated'] },
  ActiveRegionUnclear: { rule: activeRegionUnclear, about: 'Fenced', isRisk: true },
  NotOwner: { rule: rules.notOwner, explains: NO_POINT },
  Paused: { rule: rules.suspended, severity: 'Notice', explains: ['Suspended', 'Replicated', ...NO_POINT] },
  RegionDown: {
    rule: regionDown,
    role: 'active',
    severity: 'Error',
    explains: ['SourceLost', 'Replicated', 'AutomaticFailover'],
  },
  SourceUnavailable: {
    rule: (facts, gaps) =>
      gaps.some(({ kind }) => kind === 'SourceLost') ? sourceUnavailable(facts) : undefined,
    role: 'active',
    explains: ['SourceLost', 'Replicated'],
  },
  MoveFailed: { rule: plannedMoveFailed },
  Moved: {
    rule: moved,
    about: 'Protected',
    role: 'previous',
    explains: [...NO_POINT, ...PREFLIGHT, 'Replicated'],
  },
  DatabaseLocked: {
    when: ['Replicated', 'DatabaseLocked'],
    urgency: 'Act',
    state: 'Database locked',
    notifies: true,
  },
  WrongCluster: broken('Wrong cluster'),
  RestoreIncomplete: {
    rule: ({ scenario: { status } }) =>
      status.unsettledRestore?.obstacle === undefined ? undefined : { why: status.unsettledRestore.obstacle },
    when: ['Replicated', 'RestoreIncomplete'],
    urgency: 'Act',
    state: 'Restore incomplete',
    explains: ['RestoreUnsettled'],
    notifies: true,
  },
  MassDeletion: { when: ['SourceIntact', 'MuchVanished'], ...CONFIRM, explains: ['DeletionUnconfirmed'] },
  DNSElsewhere: { when: ['DNSReady', 'NamesElsewhere'], ...CONFIRM, explains: ['DNSDiverted', 'Replicated'] },
  CapturesHeldByDNS: { when: ['Replicated', 'NamesElsewhere'], about: 'Replicated', ...CONFIRM },
  InvalidSpec: {
    when: ['Accepted', 'False'],
    ...broken('Invalid spec'),
    next: 'correct the spec',
  },
  RecoveryRegionLost: {
    rule: rules.recoveryLost,
    role: 'recovery',
    severity: 'Error',
    explains: [...PREFLIGHT, 'RestoreNotVerified', 'RegionalCopyReady'],
  },
  NoRecoveryPoint: {
    rule: rules.noPointYet,
    about: 'Protected',
    explains: [...NO_POINT, 'Replicated', 'VolumeDataProtected'],
  },
  RecoveryKeyMissing: {
    when: ['Protected', 'RecoveryKeyMissing'],
    ...broken('Recovery key missing'),
    next: 'install the key, or create a new one and give the scenario a new store prefix',
    explains: NO_POINT,
  },
  RPOExceeded: { rule: rules.rpoExceeded, about: 'Protected', explains: [...NO_POINT, 'Replicated'] },
  ProtectionUnknown: {
    when: ['Protected', 'Unknown'],
    ...look('Protection unconfirmed'),
    severity: 'Notice',
    explains: NO_POINT,
  },
  Expired: { ...broken('RPO exceeded'), role: 'active' },
  UnmetNeeds: {
    ...broken('Recovery point incomplete'),
    next: 'fix the cause, or list the object in spec.resources.exclude if the recovery region has its own',
  },
  // Without a current recovery point, the remains of a missing one may be the last copy of the data.
  PointsMissing: { rule: rules.pointsMissing, severity: 'Warning' },
  PreflightFailed: {
    rule: rules.notFeasible,
    about: 'Feasible',
    ...broken('Preflight checks failed'),
    isRisk: true,
  },
  DNSNotReady: {
    when: ['DNSReady', 'False'],
    about: 'DNSReady',
    ...broken('DNS not ready'),
    next: 'fix the DNS record',
    isRisk: true,
  },
  // A running DR test takes precedence over a failed one, whose remedy is to test again.
  Running: { rule: rules.testOrRestoreRunning },
  HealthCheckFailed: { ...broken('Database unhealthy'), isRisk: true },
  TestFailed: {
    rule: (facts) => {
      const proven = conditionOf(facts, 'Proven');
      // Without a recovery cluster, no test could clear it.
      const isOpen = hasReason(proven, 'ProofFailed') && facts.scenario.status.noStandby !== true;
      return isOpen ? { why: proven?.message ?? '' } : undefined;
    },
    about: 'Proven',
    ...broken('Last test failed'),
    next: 'fix the cause, then run the DR test again',
    remedy: 'Test',
    isRisk: true,
  },
  SplitBrainRisk: { rule: rules.splitBrainRisk, about: 'Fenced', explains: ['NotFenced'] },
  StoreUnreachable: broken('Store unreachable'),
  NoBucket: broken('No bucket'),
  PermissionMissing: { ...broken('Permission missing'), explains: ['Closable'] },
  VolumeDataDamaged: {
    when: ['VolumeDataProtected', 'VolumeDataDamaged'],
    ...broken('Data damaged'),
    notifies: true,
  },
  DataNotCopied: broken('Data not copied'),
  VolumeDataStale: { ...broken('Data out of date'), ...VOLUME },
  RestoreFailed: { ...broken('Data restore failed'), ...VOLUME },
  VolumeDataNotCopied: {
    // Only the condition has the cause for each PVC.
    rule: (facts, gaps) => {
      const condition = conditionOf(facts, 'VolumeDataProtected');
      const isGap = gaps.some(({ kind }) => kind === 'VolumeDataNotCopied');
      return isGap && hasReason(condition, 'VolumeDataNotCopied')
        ? { why: condition?.message ?? '' }
        : undefined;
    },
    ...NOT_COPIED,
    ...VOLUME,
    next: 'configure a replication method for these PVCs, or exclude them',
  },
  CaptureFailed: { when: ['Replicated', 'CaptureFailed'], ...NOT_CAPTURED },
  VerificationFailed: { when: ['Replicated', 'VerificationFailed'], ...NOT_CAPTURED },
  NothingSelected: { when: ['Replicated', 'NothingSelected'], ...NOT_CAPTURED },
  RestoreUnsettled: look('Restore not captured'),
  PointIncomplete: look('Data not verified'),
  // Also for each gap without a row of its own.
  Unconfirmed: look('Protection unconfirmed'),
  SourceLost: { ...look('Protection unconfirmed'), role: 'active' },
  Suspended: { ...look('Protection unconfirmed'), severity: 'Notice' },
  PermissionsUnchecked: { ...look('Protection unconfirmed'), severity: 'Notice', explains: ['Closable'] },
  CheckOverdue: NOT_VERIFIED,
  DatabaseNotFlushed: NOT_VERIFIED,
  DatabaseNotPrepared: NOT_VERIFIED,
  LiveCopyNotAllowed: NOT_VERIFIED,
  RestoreNotVerified: { ...NOT_VERIFIED, severity: 'Notice', role: 'recovery' },
  WeakerThanPolicy: look('Weaker than its policy'),
  KeyNotSaved: look('Recovery key not saved'),
  VolumeDataExcluded: {
    when: ['VolumeDataProtected', 'VolumeDataNotCopied'],
    about: 'VolumeDataProtected',
    ...NOT_COPIED,
    severity: 'Notice',
    next: 'if you need their data, stop excluding these PVCs',
  },
  FencingIncomplete: { rule: rules.fencingIncomplete, about: 'Fenced', severity: 'Notice' },
  ControllersRunTwice: { when: ['Fenced', 'ControllersRunTwice'], about: 'Fenced', severity: 'Notice' },
  MaxAgeTooShort: look('Invalid retention'),
  MoveRecordUnusable: {
    when: ['MovesRecorded', 'False'],
    ...look('Move record unusable'),
    severity: 'Error',
  },
  TestIncomplete: {
    when: ['Proven', 'DataNotVerified'],
    ...look('Last test incomplete'),
    severity: 'Notice',
    next: 'close these gaps, then run the DR test again',
    remedy: 'Test',
  },
  TestRanNoPods: { when: ['Proven', 'NothingRan'], ...look('Last test ran no Pods'), severity: 'Notice' },
  PruneFailed: look('Pruning failed'),
  NoStandby: {
    ...look('Backed up, no standby'),
    severity: 'Notice',
    explains: ['Feasible', 'Proven', 'RegionalCopyReady'],
  },
  NotTested: { rule: rules.notTested, about: 'Proven', severity: 'Info' },
  MoveRolledBack: { rule: moveRolledBack },
  NoWarmStandby: { when: ['StandbyReady', 'NoStandby'], isIntended: true },
  RecordsPublished: { when: ['DNSReady', 'RecordsPublished'], isIntended: true },
  // With a long RPO, no condition shows an outage until the next capture is due.
  NothingCaptured: {
    rule: ({ active, scenario }) =>
      isOut(active) ? { why: `nothing is captured from ${activeRegionOf(scenario)}` } : undefined,
    about: 'Replicated',
    role: 'active',
    severity: 'Notice',
  },
  NoRegionalCopy: { when: ['RegionalCopyReady', 'False'], about: 'RegionalCopyReady', severity: 'Info' },
  StandbyInUse: { when: ['StandbyReady', 'StandbyInUse'], severity: 'Info' },
  SameProviderRegion: { when: ['RegionsIndependent', 'False'], severity: 'Info' },
  OperatorInSourceRegion: { severity: 'Info' },
  OperatorInRecoveryRegion: { severity: 'Info' },
  VeleroBackupsUnencrypted: { severity: 'Info' },
};
