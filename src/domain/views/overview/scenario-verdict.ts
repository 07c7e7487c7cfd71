/** The warnings in the preview of an operation. Pure. */

import { manualStepWarnings } from '../../data/startup/manual-steps.ts';
import { unreviewedLiveCopies } from '../../data/volumes/unprotected.ts';
import { isOutageGap } from '../../executions/protection/verdict.ts';
import { type ScenarioFacts, specOf } from '../../records/scenario/facts.ts';
import { oriented } from '../../records/scenario/reverse-replication.ts';
import { type Risk, risksOf } from './assess.ts';
import { isDown } from './returned-region.ts';

/**
 * The risks and manual steps for the preview of an operation. Every point expires during an outage, and the preview
 * has the data loss and the state of the source.
 * @param shown the kinds that the preview reports in another way
 */
export const gapWarnings = (facts: ScenarioFacts, ...shown: readonly Risk['kind'][]): readonly string[] => [
  ...risksOf(facts)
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
