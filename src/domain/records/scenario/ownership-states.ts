/** What follows from each state of `status.ownership`, and how to end it. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { OwnershipStatus } from '../../../api/v1alpha1/dr-scenario-ownership.ts';

export type NotOwner = Omit<OwnershipStatus, 'since'>;

interface Consequences {
  readonly label: string;
  /** Whether the source still has an application that this scenario should copy. */
  readonly captures: boolean;
  /** Whether a user can move the application by naming this scenario. */
  readonly moves: boolean;
  /** Whether the operations on a region skip it, whichever other scenarios they include. */
  readonly isLeftOut: boolean;
  readonly remedy: string;
}

export const OWNERSHIP_STATES: Readonly<Record<NotOwner['state'], Consequences>> = {
  Duplicate: {
    label: 'Duplicate',
    captures: true,
    moves: true,
    isLeftOut: false,
    remedy:
      'to have this scenario move with its region, make it cover the other one and move any DNS records to it, or delete the other one',
  },
  Blocked: {
    label: 'Blocked by a fence',
    captures: true,
    moves: false,
    isLeftOut: false,
    remedy:
      'use the other scenario, unless it is blocked too. Its fence is handed over once it is suspended or deleted, if this one covers all of its application',
  },
  RunsElsewhere: {
    label: 'Moved by another scenario',
    captures: false,
    moves: false,
    isLeftOut: true,
    remedy: 'fail back with the other scenario',
  },
  TakenOver: {
    label: 'Taken over',
    captures: false,
    moves: false,
    isLeftOut: true,
    remedy: 'use the other scenario, and delete this one when you no longer need its recovery points',
  },
  Ignored: {
    label: 'Suspended',
    captures: true,
    moves: true,
    isLeftOut: true,
    remedy: 'select its namespace in the DRPolicy again, or delete the scenario',
  },
  NamespaceDeleted: {
    label: 'Namespace deleted',
    captures: true,
    moves: true,
    isLeftOut: true,
    remedy:
      'if that was intended, delete the scenario. Otherwise bring the application back with kubectl dr restore, or with kubectl dr failover if its region is down',
  },
};

export const withRemedy = ({ state, message }: NotOwner): string =>
  `${message}: ${OWNERSHIP_STATES[state].remedy}`;

/** @returns the cause and the remedy, if the recorded state rules this out */
export function ownershipDenial(
  { ownership }: Pick<DRScenarioStatus, 'ownership'>,
  what: 'captures' | 'moves',
): string | undefined {
  return ownership === undefined || OWNERSHIP_STATES[ownership.state][what]
    ? undefined
    : withRemedy(ownership);
}

/** The time tells a deletion just before an outage from an old one. */
export const describeSince = ({ message, since }: { message: string; since?: string }): string =>
  since === undefined ? message : `${message} (noticed at ${since.replace(/\.\d+/, '')})`;

/** For the confirmation of a move that names the scenario, or includes it on request. */
export const ownershipWarnings = ({ ownership }: Pick<DRScenarioStatus, 'ownership'>): readonly string[] =>
  ownership === undefined ? [] : [describeSince(ownership)];

/** A scenario that an operation on a region skips. */
export interface LeftOutScenario {
  readonly key: string;
  readonly message: string;
  /** A deletion may be part of the disaster, so the user is offered to recover the application anyway. */
  readonly isDeleted: boolean;
  /** It was not yet protected at the time that the operation goes back to. */
  readonly isTooNew?: true;
}
