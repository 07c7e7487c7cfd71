/** Applies the verdict to a published scenario, at the time of its reader. Pure. */

import { regionFactsOf } from '../execution/admission-facts.ts';
import { oriented } from '../fencing/reverse-replication.ts';
import { firstFew } from '../first-few.ts';
import { type Gap, protectionGaps } from '../protection/verdict.ts';
import { manualStepWarnings } from '../startup/manual-steps.ts';
import { unreviewedLiveCopies } from '../volumes/unprotected.ts';
import { type ScenarioFacts, specOf } from './facts.ts';
import { isDown } from './returned-region.ts';

/** A reader can know less than the operator, for example without access to regions, so it never improves on the phase. */
export function gapsOf({ scenario: { spec, status }, recovery, now }: ScenarioFacts): readonly Gap[] {
  const accepted = status.acceptedSpec ?? spec;
  const gaps = protectionGaps({
    spec: oriented(accepted, status.placement),
    status,
    recovery: recovery && regionFactsOf(recovery.status, undefined),
    now,
  });
  return gaps.length === 0 && status.phase === 'AtRisk'
    ? [{ kind: 'NoUsablePoint', message: 'the operator reports the phase AtRisk: see the Ready condition' }]
    : gaps;
}

/**
 * The gaps and manual steps for the preview of an operation. Every point expires during an outage, and the preview
 * has the data loss.
 * @param shown the kinds that the preview reports in another way
 */
export const gapWarnings = (facts: ScenarioFacts, ...shown: readonly Gap['kind'][]): readonly string[] => [
  ...gapsOf(facts)
    .filter(({ kind }) => !shown.includes(kind) && !(kind === 'Expired' && isDown(facts.active, facts.now)))
    .map(({ message }) => message),
  ...manualStepWarnings(facts.scenario),
];

/** For a failover. A planned move copies the volumes after it has stopped their Pods. */
export function liveCopyWarnings({ scenario }: ScenarioFacts): readonly string[] {
  const { volumes = [], placement } = scenario.status;
  const pvcs = unreviewedLiveCopies(volumes, oriented(specOf(scenario), placement));
  if (pvcs.length === 0) return [];
  return [
    `the data of ${firstFew(pvcs, 3)} is copied while in use, so a store such as Kafka or Elasticsearch may not open it. Use snapshots or a held hook or, for plain files, list the PVC by namespace and name in mover.allowLiveCopy`,
  ];
}
