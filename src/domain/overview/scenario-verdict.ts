/** Applies the verdict to a published scenario, at the time of its reader. Pure. */

import { regionFactsOf } from '../execution/admission/admission-facts.ts';
import { type Gap, isOutageGap, protectionGaps } from '../protection/verdict.ts';
import { type ScenarioFacts, specOf } from '../scenario/facts.ts';
import { oriented } from '../scenario/reverse-replication.ts';
import { manualStepWarnings } from '../startup/manual-steps.ts';
import { unreviewedLiveCopies } from '../volumes/unprotected.ts';
import { isDown } from './returned-region.ts';

const BEING_DELETED: Gap = {
  kind: 'Suspended',
  message: 'it is being deleted: create another scenario to protect the application',
};

/** A reader can know less than the operator, for example without access to regions, so it never improves on the phase. */
export function gapsOf({ scenario, active, recovery, now }: ScenarioFacts): readonly Gap[] {
  const { spec, status, isBeingDeleted } = scenario;
  const accepted = oriented(status.acceptedSpec ?? spec, status.placement);
  const gaps = protectionGaps({
    spec: accepted,
    status,
    source: active?.name === accepted.source.region ? regionFactsOf(active.status, undefined) : undefined,
    recovery: recovery && regionFactsOf(recovery.status, undefined),
    now,
  });
  if (isBeingDeleted === true) return [BEING_DELETED, ...gaps];
  const isExplained = status.conditions?.some(({ reason }) => reason === 'RecoveryInDoubt') === true;
  return gaps.every(({ kind }) => kind === 'NoStandby') && status.phase === 'AtRisk' && !isExplained
    ? [{ kind: 'NoUsablePoint', message: 'the operator reports the phase AtRisk: see the Ready condition' }]
    : gaps;
}

/**
 * The gaps and manual steps for the preview of an operation. Every point expires during an outage, and the preview
 * has the data loss and the state of the source.
 * @param shown the kinds that the preview reports in another way
 */
export const gapWarnings = (facts: ScenarioFacts, ...shown: readonly Gap['kind'][]): readonly string[] => [
  ...gapsOf(facts)
    .filter((gap) => !isOutageGap(gap) && !shown.includes(gap.kind))
    .filter(({ kind }) => !(kind === 'Expired' && isDown(facts.active, facts.now)))
    .filter(({ kind }) => !(kind === 'RestoreNotVerified' && isDown(facts.recovery, facts.now)))
    .map(({ message }) => message),
  ...manualStepWarnings(facts.scenario),
];

/** For a failover, since a planned move stops the Pods first. It names no PVC, so that a region says it once. */
export function liveCopyWarnings({ scenario }: ScenarioFacts): readonly string[] {
  const { volumes = [], placement } = scenario.status;
  const pvcs = unreviewedLiveCopies(volumes, oriented(specOf(scenario), placement));
  if (pvcs.length === 0) return [];
  return [
    "PVCs are copied while in use (consistency None in the scenario's status.volumes), so a store such as Kafka or Elasticsearch may not open its data. Use snapshots or a held hook or, for plain files, name the namespace in mover.allowLiveCopy",
  ];
}
