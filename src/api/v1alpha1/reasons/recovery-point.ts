/** Reasons of Events on RecoveryPoints; docs/reference/reasons.md is generated from this. */

export const recoveryPointReasons = {
  // Events
  PointRemoved: 'The RecoveryPoint was deleted, and its data was removed from the store.',
  RemovalWaits: 'The RecoveryPoint was deleted but is still in use. The message names what uses it.',
  DataKept:
    'The object is removed but its data stays in the store; the message gives the cause. The object is recreated while its scenario exists.',
} as const satisfies Record<string, string>;

export type RecoveryPointReason = keyof typeof recoveryPointReasons;
