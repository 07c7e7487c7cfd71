/**
 * Admission rules for a Restore, which restores objects into the region where the application runs. Nothing moves,
 * so the split-brain rules of a failover do not apply. Pure.
 */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { accessProblem } from '../access/spec.ts';
import { type Admission, type AdmissionFacts, checkAccepted, checkNotBusy, refuse } from './admit.ts';
import { choosePoint } from './choose-point.ts';

export function admitRestore(facts: AdmissionFacts): Admission {
  const accepted = checkAccepted(facts);
  if (accepted.kind === 'refused') return accepted;
  const { scenario, spec } = accepted;
  const { scenario: name, recoveryPoint } = facts.spec;
  const region = scenario.activeRegion;
  const isRegion = region === spec.source.region || region === spec.recovery.region;
  if (region === undefined || !isRegion) {
    const message = `the active region of ${name} is unknown: check its conditions, then create another DRExecution`;
    return refuse('ActiveRegionUnknown', message);
  }
  const placed = inRegion(spec, region);
  const { access } = region === spec.source.region ? facts.source : facts.recovery;
  const denied =
    scenario.rights && accessProblem(placed, { ...scenario.rights, source: access, recovery: access });
  if (denied !== undefined) return refuse('AccessDenied', denied);
  const busy = checkNotBusy(facts);
  if (busy !== undefined) return busy;
  const wanted = {
    scenario: name,
    recoveryPoint: (recoveryPoint === 'latest' ? scenario.vanishedFrom : undefined) ?? recoveryPoint,
    sourceRegion: spec.source.region,
    // Whether the volume data is readable in the active region is checked later for each PVC.
    recoveryRegion: spec.recovery.region,
  };
  const choice = choosePoint(wanted, scenario.points, scenario.found);
  return choice.kind === 'none'
    ? refuse('NoVerifiedRecoveryPoint', choice.message)
    : { kind: 'admitted', spec: placed, point: choice.point };
}

/**
 * Makes the region both source and target. No DNS record is switched, no hook runs, and transforms apply only in the
 * recovery region.
 */
function inRegion(spec: DRScenarioSpec, region: string): DRScenarioSpec {
  const { replication } = spec;
  const transforms = region === spec.recovery.region ? replication.transforms : [];
  return {
    ...spec,
    source: { ...spec.source, region },
    recovery: { ...spec.recovery, region },
    dns: { ...spec.dns, records: [] },
    replication: { ...replication, transforms, hooks: [] },
  };
}
