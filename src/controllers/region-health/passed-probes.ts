/**
 * Records which probes have ever passed, and with which target. This is stored in the status so that an operator
 * started just before an outage knows which probes to trust. Pure.
 */
import type { RegionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import type { ProbePassRecord } from '../../domain/executions/health/probe-history.ts';
import type { PlannedProbe } from './probe-plan.ts';

/** Maps a probe's name to the digest of its target when it last passed. */
export type PassedProbes = ReadonlyMap<string, string>;

export const passedProbesFromStatus = ({ provenProbes = [] }: RegionHealthStatus): PassedProbes =>
  new Map(provenProbes.map(({ name, asked }) => [name, asked]));

export function passRecordOf(proofs: PassedProbes, { name, asked }: PlannedProbe): ProbePassRecord {
  const proven = proofs.get(name);
  if (proven === undefined) return 'none';
  return proven === asked ? 'passed' : 'changed';
}

/** Adds the probes that have just passed and drops those that are no longer in the spec. */
export function updatePassedProbes(
  before: PassedProbes,
  results: readonly { readonly probe: PlannedProbe; readonly outcome: { readonly kind: string } }[],
): PassedProbes {
  return new Map(
    results.flatMap(({ probe: { name, asked }, outcome }) => {
      const proven = outcome.kind === 'passed' ? asked : before.get(name);
      return proven === undefined ? [] : [[name, proven]];
    }),
  );
}

export const passedProbesStatus = (proofs: PassedProbes): NonNullable<RegionHealthStatus['provenProbes']> =>
  [...proofs].map(([name, asked]) => ({ name, asked }));
