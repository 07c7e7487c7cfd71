/**
 * The placement of an application that was first deployed in its recovery region. It has left no region, so nothing is
 * fenced, and its failback checks for conflicts as any first move does. Pure.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { namespaceMapper } from '../../objects/namespace-mapping.ts';

/**
 * On a DRScenario, with the value `true`. It has no effect once the scenario has an active region. Any team may set it,
 * because the access rules are checked for the reversed direction, as after a failover.
 */
export const STARTS_IN_RECOVERY_LABEL = 'antipode.dev/starts-in-recovery';

/** It is lower than every epoch of a move, so that a fence overrules an outdated label. */
const INITIAL_EPOCH = 1;

export const initialPlacement = (spec: DRScenarioSpec, startedAt: string): Placement => ({
  epoch: INITIAL_EPOCH,
  state: 'Whole',
  startedAt,
  active: { region: spec.recovery.region, namespaces: spec.resources.namespaces.map(namespaceMapper(spec)) },
  reversed: { home: spec.source.region, away: spec.recovery.region, strangers: [] },
});

export const isInitial = ({ epoch, left, reversed }: Placement): boolean =>
  epoch === INITIAL_EPOCH && left === undefined && reversed !== undefined;
