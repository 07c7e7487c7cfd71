/** The coverage and the conditions of each DRPolicy. */
import type { Registry } from 'prom-client';
import type { DRPolicyStatus, RegionCoverage } from '../../api/v1alpha1/dr-policy.ts';
import { type Clock } from '../../domain/base/time.ts';
import { isOutdated } from '../../domain/views/overview/coverage-age.ts';
import { collectedGauges } from './collected-gauge.ts';
import { conditionMetrics } from './condition-metrics.ts';

/** @returns a function that records a policy's status, or forgets the policy without one */
export function policyMetrics(
  registry: Registry,
  clock: Pick<Clock, 'now'>,
): (policy: string, status: DRPolicyStatus | undefined) => void {
  const known = new Map<string, RegionCoverage>();
  collectedGauges(registry)(
    'antipode_coverage',
    "Namespaces, PVCs and added objects of a policy's region, by whether they are protected.",
    ['policy', 'kind', 'state'],
    (set) => {
      for (const [policy, coverage] of known) {
        if (isOutdated(coverage, clock.now())) continue;
        const { namespaces, pvcs, objects } = coverage;
        for (const [kind, counts = {}] of Object.entries({ namespaces, pvcs, objects: objects?.counts }))
          for (const [state, count = 0] of Object.entries<number | undefined>(counts))
            set({ policy, kind, state }, count);
      }
    },
  );
  const conditions = conditionMetrics(registry, 'antipode_policy_condition', 'policy');
  return (policy, status) => {
    if (status?.coverage === undefined) known.delete(policy);
    else known.set(policy, status.coverage);
    if (status === undefined) conditions.forget(policy);
    else conditions.record(policy, status.conditions ?? []);
  };
}
