/**
 * Admission rules for a DR test. It does not affect production, so only the recovery point, the regions' access
 * rules and other running executions are checked. Pure.
 */

import { accessProblem } from '../access/spec.ts';
import { type Admission, type AdmissionFacts, checkAccepted, checkNotBusy, refuse } from './admit.ts';
import { choosePoint } from './choose-point.ts';

export function admitTest(facts: AdmissionFacts): Admission {
  const accepted = checkAccepted(facts);
  if (accepted.kind === 'refused') return accepted;
  const { scenario, spec } = accepted;
  const { scenario: name, recoveryPoint } = facts.spec;
  const { source, recovery } = facts;
  const denied =
    scenario.rights &&
    accessProblem(spec, { ...scenario.rights, source: source.access, recovery: recovery.access });
  if (denied !== undefined) return refuse('AccessDenied', denied);
  const busy = checkNotBusy(facts);
  if (busy !== undefined) return busy;
  const wanted = {
    scenario: name,
    recoveryPoint,
    sourceRegion: spec.source.region,
    recoveryRegion: spec.recovery.region,
  };
  const choice = choosePoint(wanted, scenario.points, scenario.found);
  if (choice.kind === 'none') return refuse('NoVerifiedRecoveryPoint', choice.message);
  // A DR test never switches DNS.
  return { kind: 'admitted', spec: { ...spec, dns: { ...spec.dns, records: [] } }, point: choice.point };
}
