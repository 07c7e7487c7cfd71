/** Works out what an execution would restore, and where. The admission rules judge the result. Pure. */

import type { DRExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { moves } from '../../records/journal/move-kinds.ts';
import type { AdmissionFacts, ScenarioFacts } from './admission-facts.ts';
import { type Choice, choosePoint } from './choose-point.ts';
import { pointToResumeWith, type Unfinished } from './resume.ts';

export interface AdmissionCase extends Omit<AdmissionFacts, 'spec' | 'scenario'> {
  readonly asked: DRExecutionSpec;
  readonly scenario: ScenarioFacts;
  /** The accepted spec, in the current direction of replication. */
  readonly spec: DRScenarioSpec;
  /** The same spec with the regions that the execution uses. They differ for a Restore. */
  readonly placed: DRScenarioSpec;
  /** Whether this automatic failover continues a failed one, and no other execution has taken over in between. */
  readonly isResuming: boolean;
  /** The partial failover that this execution would complete. */
  readonly unfinished: Unfinished | undefined;
  readonly choice: Choice;
  /** Whether neither the user nor an unfinished failover has determined the point. */
  readonly isLatest: boolean;
}

export function admissionCaseOf(
  facts: AdmissionFacts,
  scenario: ScenarioFacts,
  spec: DRScenarioSpec,
): AdmissionCase {
  const { spec: asked, automatic, resumes } = facts;
  const isResuming = resumes !== undefined && resumes === scenario.moved?.name;
  const unfinished = moves(asked.kind) && (!automatic || isResuming) ? scenario.unfinished : undefined;
  const isIntact = ({ name }: { readonly name: string }): boolean =>
    scenario.damaged?.includes(name) !== true;
  const isNamed = asked.recoveryPoint !== 'latest';
  const choose = (recoveryPoint: string): Choice =>
    choosePoint(
      {
        scenario: asked.scenario,
        recoveryPoint,
        sourceRegion: spec.source.region,
        // For a Restore, whether the active region can read the volume data is checked later for each PVC.
        recoveryRegion: spec.recovery.region,
        prefersNewer: asked.kind === 'Failover',
        staysInSource: asked.kind === 'Restore',
      },
      scenario.points.filter(isIntact),
      mayUseUnverified(facts) ? scenario.found?.filter(isIntact) : undefined,
    );
  const before = isNamed ? undefined : unfinished && pointToResumeWith(unfinished, scenario.points);
  const resumed = before === undefined ? undefined : choose(before);
  const beforeDeletion = asked.kind === 'Restore' && !isNamed ? pointBeforeLoss(asked, scenario) : undefined;
  const choice = resumed?.kind === 'chosen' ? resumed : choose(beforeDeletion ?? asked.recoveryPoint);
  const placed = asked.kind === 'Restore' ? inRegion(spec, scenario, choice) : spec;
  const isLatest = !isNamed && choice !== resumed;
  return { ...facts, asked, scenario, spec, placed, isResuming, unfinished, choice, isLatest };
}

/** PVCs that were destroyed at different times each have their own last good point. */
function pointBeforeLoss(
  { objects = [] }: DRExecutionSpec,
  { lostVolumes = [], vanishedFrom }: ScenarioFacts,
): string | undefined {
  const named = lostVolumes.filter(({ claim }) => objects.includes(claim));
  return (named.length === objects.length ? named[0]?.point : undefined) ?? vanishedFrom;
}

/** Nobody reviews what an automatic failover restores, and a DR test of an unverified point shows little. */
export const mayUseUnverified = ({ automatic, spec }: AdmissionFacts): boolean =>
  !automatic && !(spec.kind === 'Test' && spec.recoveryPoint === 'latest');

/**
 * Makes the region both source and target. No DNS record is switched, no hook runs, and transforms apply only to a
 * point of the other region.
 */
function inRegion(spec: DRScenarioSpec, scenario: ScenarioFacts, choice: Choice): DRScenarioSpec {
  const { replication } = spec;
  const { activeRegion: region = spec.source.region, historyTransforms = [] } = scenario;
  const { sourceRegion = spec.source.region } = choice.kind === 'chosen' ? choice.point : {};
  const across = region === spec.recovery.region ? replication.transforms : historyTransforms;
  const transforms = sourceRegion === region ? [] : across;
  return {
    ...spec,
    source: { ...spec.source, region },
    recovery: { ...spec.recovery, region },
    dns: { ...spec.dns, records: [] },
    replication: { ...replication, transforms, hooks: [] },
  };
}
