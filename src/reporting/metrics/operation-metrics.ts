/** Metrics of regions, zones, policies and executions. */
import type { Registry } from 'prom-client';
import type { DRPolicyStatus, RegionCoverage } from '../../api/v1alpha1/dr-policy.ts';
import { type Verdict, type ZoneState } from '../../api/v1alpha1/region-health.ts';
import { verdict as verdicts, zoneState as zoneStates } from '../../api/v1alpha1/region-health-quorum.ts';
import { type Clock, type Millis, toSeconds } from '../../domain/base/time.ts';
import { isOutdated } from '../../domain/views/overview/coverage-age.ts';
import { collectedGauges, conditionMetrics, instruments, STEP_BUCKETS } from './instruments.ts';

export function regionMetrics(registry: Registry) {
  const verdictOf = new Map<string, Verdict>();
  const zonesOf = new Map<string, Map<string, ZoneState>>();
  const regionGauge = collectedGauges(registry, 'region', verdictOf);
  const zoneGauge = collectedGauges(registry, 'region', zonesOf);
  regionGauge('antipode_region_verdict', "1 for the region's current verdict.", ['verdict'], (now, set) => {
    for (const verdict of verdicts.options) set({ verdict }, Number(verdict === now));
  });
  zoneGauge('antipode_zone_state', '1 for the state the zone is in.', ['zone', 'state'], (zones, set) => {
    for (const [zone, now] of zones)
      for (const state of zoneStates.options) set({ zone, state }, Number(state === now));
  });
  const conditions = conditionMetrics(registry, 'antipode_region_condition', 'region');
  return {
    regionConditions: conditions.record,
    region: (name: string, verdict: Verdict): void => void verdictOf.set(name, verdict),
    zone: (name: string, zone: string, state: ZoneState): void =>
      void zonesOf.getOrInsert(name, new Map()).set(zone, state),
    forgetRegion(name: string) {
      verdictOf.delete(name);
      zonesOf.delete(name);
      conditions.forget(name);
    },
  };
}

export function executionMetrics(registry: Registry) {
  const { counter, histogram } = instruments(registry);
  const steps = histogram(
    'antipode_execution_step_duration_seconds',
    'Time execution steps took.',
    ['scenario', 'kind', 'result'],
    STEP_BUCKETS,
  );
  const executions = counter('antipode_executions_total', 'Executions that ended, by kind and phase.', [
    'scenario',
    'kind',
    'phase',
  ]);
  return {
    executionStep: (
      scenario: string,
      kind: string,
      result: 'succeeded' | 'failed' | 'skipped',
      took: Millis,
    ) => steps.observe({ scenario, kind, result }, toSeconds(took)),
    execution: (scenario: string, kind: string, phase: string) => executions.inc({ scenario, kind, phase }),
  };
}

/**
 * The coverage and the conditions of each DRPolicy.
 * @returns a function that records a policy's status, or forgets the policy without one
 */
export function policyMetrics(
  registry: Registry,
  clock: Pick<Clock, 'now'>,
): (policy: string, status: DRPolicyStatus | undefined) => void {
  const known = new Map<string, RegionCoverage>();
  const gauge = collectedGauges(registry, 'policy', known);
  const help = "Namespaces, PVCs and added objects of a policy's region, by whether they are protected.";
  gauge('antipode_coverage', help, ['kind', 'state'], (coverage, set) => {
    if (isOutdated(coverage, clock.now())) return;
    const { namespaces, pvcs, objects } = coverage;
    for (const [kind, counts = {}] of Object.entries({ namespaces, pvcs, objects: objects?.counts }))
      for (const [state, count = 0] of Object.entries<number | undefined>(counts))
        set({ kind, state }, count);
  });
  const conditions = conditionMetrics(registry, 'antipode_policy_condition', 'policy');
  return (policy, status) => {
    if (status?.coverage === undefined) known.delete(policy);
    else known.set(policy, status.coverage);
    if (status === undefined) conditions.forget(policy);
    else conditions.record(policy, status.conditions ?? []);
  };
}
