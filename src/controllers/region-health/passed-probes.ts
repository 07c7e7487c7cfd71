/**
 * Records which probes have ever passed, and with which target. This is stored in the status so that an operator
 * started just before an outage knows which probes to trust. Pure.
 */
import type { RegionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import type { ProbePassRecord } from '../../domain/executions/health/probe-history.ts';
import type { PlannedProbe } from './probe-plan.ts';

/** The name of each probe that has passed, with the digest of its target when it last did. */
export type PassedProbes = NonNullable<RegionHealthStatus['provenProbes']>;

export function passRecordOf(proofs: PassedProbes, { name, asked }: PlannedProbe): ProbePassRecord {
  const proven = proofs.find((one) => one.name === name)?.asked;
  if (proven === undefined) return 'none';
  return proven === asked ? 'passed' : 'changed';
}

/** Adds the probes that have just passed and drops those that are no longer in the spec. */
export function updatePassedProbes(
  before: PassedProbes,
  results: readonly { readonly probe: PlannedProbe; readonly outcome: { readonly kind: string } }[],
): PassedProbes {
  return results.flatMap(({ probe: { name, asked }, outcome }) =>
    outcome.kind === 'passed' ? { name, asked } : (before.find((one) => one.name === name) ?? []),
  );
}
