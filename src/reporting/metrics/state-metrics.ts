/** Scenario state metrics, which let alerts distinguish a new or failed-over scenario from one at risk. */
import type { Registry } from 'prom-client';
import { type DRScenarioStatus, drScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { type Clock, elapsed, type Instant, type Millis, toSeconds } from '../../domain/base/time.ts';
import { type ConditionState, collectedGauges } from './instruments.ts';

const PHASES = drScenarioStatus.shape.phase.unwrap().options.filter((phase) => phase !== 'Moving');
/** Users' copies of the alert rules stay silent during any move by matching `FailingOver`. */
const labelOf = ({ phase }: { readonly phase?: string | undefined }) =>
  phase === 'Moving' ? 'FailingOver' : phase;

export interface ScenarioState {
  readonly phase: NonNullable<DRScenarioStatus['phase']>;
  /** The newest move or restore, as long as its DRExecution exists. */
  readonly lastExecution: { readonly kind: string; readonly phase: string } | undefined;
  readonly conditions: readonly ConditionState[];
  /** By role: where the application runs, and the region that it has left. */
  readonly regions?: Readonly<Record<'active' | 'previous', string | undefined>>;
  /** The kinds of its gaps, and the reasons of the other problems that put it at risk. */
  readonly gaps?: readonly string[];
  /** When the recovery point exceeds the RPO. */
  readonly expiresAt?: Instant | undefined;
}

/** The state is recorded only after a reconcile, and those can keep failing. */
const stateAt = (state: ScenarioState, now: Instant): ScenarioState =>
  (state.phase === 'Protected' || state.phase === 'BackedUp') && now > (state.expiresAt ?? now)
    ? { ...state, phase: 'AtRisk', gaps: ['Expired'] }
    : state;

export function stateMetrics(registry: Registry, clock: Pick<Clock, 'now'>) {
  const known = new Map<string, ScenarioState>();
  const gauge = collectedGauges(registry, 'scenario', known);
  const phaseHelp = '1 for the phase the scenario is in. `Moving` counts as `FailingOver`.';
  gauge('antipode_scenario_phase', phaseHelp, ['phase'], (state, set) => {
    const current = labelOf(stateAt(state, clock.now()));
    for (const phase of PHASES) set({ phase }, Number(phase === current));
  });
  const gapHelp = '1 for each cause for which the scenario is not protected.';
  gauge('antipode_protection_gap', gapHelp, ['kind'], (state, set) => {
    for (const kind of stateAt(state, clock.now()).gaps ?? []) set({ kind }, 1);
  });
  const lastHelp = '1 for the kind and phase of the latest failover, switchover, failback or restore.';
  gauge('antipode_last_execution', lastHelp, ['kind', 'phase'], ({ lastExecution: last }, set) => {
    if (last !== undefined) set({ kind: last.kind, phase: last.phase }, 1);
  });
  const regionHelp = '1 for the region where the scenario runs, and for the one that it has left.';
  gauge('antipode_scenario_region', regionHelp, ['role', 'region'], ({ regions }, set) => {
    for (const role of ['active', 'previous'] as const) {
      const region = regions?.[role];
      if (region !== undefined) set({ role, region }, 1);
    }
  });
  for (const [name, condition] of [
    ['antipode_scenario_fence', 'Fenced'],
    ['antipode_scenario_replication', 'Replicated'],
  ] as const)
    gauge(name, `1 for the reason of the condition ${condition}.`, ['reason'], (state, set) => {
      const { reason } = state.conditions.find(({ type }) => type === condition) ?? {};
      if (reason !== undefined) set({ reason }, 1);
    });
  const help = '1 for the current status of each scenario condition.';
  gauge('antipode_scenario_condition', help, ['condition', 'status'], ({ conditions }, set) => {
    for (const { type, status } of conditions) set({ condition: type, status }, 1);
  });
  return {
    scenarioState: (scenario: string, state: ScenarioState): void => void known.set(scenario, state),
    forgetState: (scenario: string) => void known.delete(scenario),
  };
}

export interface DrTestFacts {
  /** Undefined unless scheduled tests are expected to pass. */
  readonly interval: Millis | undefined;
  /** When the newest test that succeeded ended; undefined before the first. */
  readonly provenAt: Instant | undefined;
  /** Whether the last test that ended succeeded; undefined before the first. */
  readonly succeeded: boolean | undefined;
}

/** DR test metrics: the interval, the time since the last success, and the last result. */
export function drTestMetrics(registry: Registry, clock: Clock) {
  const known = new Map<string, DrTestFacts>();
  const gauge = collectedGauges(registry, 'scenario', known);
  gauge('antipode_proof_age_seconds', 'Time since the last successful DR test.', [], ({ provenAt }, set) => {
    if (provenAt !== undefined) set({}, Math.max(0, toSeconds(elapsed(provenAt, clock.now()))));
  });
  gauge('antipode_proof_interval_seconds', 'Interval between scheduled DR tests.', [], ({ interval }, set) =>
    set({}, interval && toSeconds(interval)),
  );
  const resultHelp = '1 if the last finished DR test passed, 0 if it failed.';
  gauge('antipode_proof_succeeded', resultHelp, [], ({ succeeded }, set) => {
    if (succeeded !== undefined) set({}, Number(succeeded));
  });
  return {
    drTest: (scenario: string, facts: DrTestFacts): void => void known.set(scenario, facts),
    forgetDrTest: (scenario: string) => void known.delete(scenario),
  };
}
