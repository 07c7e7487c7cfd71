/** What a planned move would do now, for whoever is about to start one. The operator has the last word (admit-move.ts). Pure. */
import { oriented } from '../fencing/reverse.ts';
import { claimsOf, describeAtRisk, emptyVolumes } from '../protection/data-at-risk.ts';
import { conditionOf } from './assessment.ts';
import { activeRegionOf, isLost, isMoved, type Surveyed } from './facts.ts';

export type PlannedKind = 'Switchover' | 'Failback';

export interface MovePreview {
  /** The one that leads away from where it runs. */
  readonly kind: PlannedKind;
  readonly from: string;
  readonly to: string;
  /** Why it would be refused; undefined when nothing is known against it. */
  readonly against: string | undefined;
  /** What would happen, a sentence each. */
  readonly course: readonly string[];
}

export function previewMove(facts: Surveyed): MovePreview {
  const { spec, status } = facts.scenario;
  const from = activeRegionOf(facts.scenario);
  const isHome = from === spec.source.region;
  const to = (isHome ? spec.recovery : spec.source).region;
  const { atRisk } = claimsOf(status, oriented(spec, status.placement));
  const course = [
    `${from} is closed and copied once more; then the application starts in ${to}, and its names move`,
    atRisk.length === 0 ? 'nothing that the scenario copies is lost' : describeAtRisk(atRisk),
    ...(status.placement?.left?.region === to ? [`what is left of it in ${to} is replaced`] : []),
    `if anything fails before a name has moved, it goes back to ${from}`,
  ];
  const against = whyNot(facts) ?? emptyVolumes(atRisk, spec);
  return { kind: isHome ? 'Switchover' : 'Failback', from, to, against, course };
}

function whyNot(facts: Surveyed): string | undefined {
  const { scenario, running, active } = facts;
  const [closable, fenced] = [conditionOf(facts, 'Closable'), conditionOf(facts, 'Fenced')];
  // A test gives way.
  if (running?.status.phase === 'Running' && running.spec.kind !== 'Test')
    return `DRExecution ${running.name} is not over`;
  if (isLost(active)) return `there can be no last copy: ${activeRegionOf(scenario)} is lost`;
  if (closable === undefined) return 'it is not known yet whether both regions can be closed';
  if (closable.status !== 'True') return 'a region may not be closed: see the condition Closable';
  if (fenced?.status === 'False') return `the last move is not settled: ${fenced.message}`;
  if (isMoved(scenario)) return 'it is not protected where it runs';
  return scenario.status.recoveryPoint === undefined ? 'there is no verified recovery point yet' : undefined;
}
