/**
 * Until 0.5.0, a move without the permission to fence left the rest to the user, who may since have returned to the old
 * region manually or be running both. Such a placement is not enforced until an administrator confirms it. Pure.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Placement, RUNS_IN_ANNOTATION } from '../../../api/v1alpha1/placement.ts';
import { nextEpoch } from './epochs.ts';
import { type FencingState, undecided } from './state.ts';

/** Those releases recorded no `lacks`. It is added here, so that no later move is taken for one of theirs. */
export function withUnconfirmedMove(status: DRScenarioStatus): DRScenarioStatus {
  const { placement, gates = [] } = status;
  if (!gates.some(({ closable, lacks }) => closable === false && lacks === undefined)) return status;
  const isUnfenced =
    placement?.left !== undefined &&
    (placement.closedAt ?? placement.standby) === undefined &&
    !gates.some(({ region, closable }) => region === placement.left?.region && closable === true);
  return {
    ...status,
    gates: gates.map((gate) => (gate.closable === false ? { lacks: ['bothWays'], ...gate } : gate)),
    ...(isUnfenced && { placement: { ...placement, unconfirmed: true } }),
  };
}

export const describeUnconfirmed = ({ active, left, startedAt }: Placement): string =>
  `the application moved to ${active.region} at ${startedAt} without a fence, so it may also run in ${left?.region}, or have returned there (split-brain risk)`;

/** Its user installed with Helm, and may not have the CLI. @param latest the target of the newest move, whatever its result */
export function unconfirmedState(
  scenario: { readonly namespace: string; readonly name: string },
  placement: Placement,
  latest: Placement | undefined,
): FencingState {
  const { kind, message } = undecided(scenario, describeUnconfirmed(placement));
  const annotation = `${RUNS_IN_ANNOTATION}=REGION@${nextEpoch([placement, latest])}`;
  return {
    kind,
    message: `${message}, or kubectl annotate --overwrite drs ${scenario.name} -n ${scenario.namespace} ${annotation}`,
  };
}
