/** DR test metrics: the interval, the time since the last success, and the last result. */
import type { Registry } from 'prom-client';
import { type Clock, elapsed, type Instant, type Millis, toSeconds } from '../../domain/base/time.ts';
import { collectedGauges, scenarioGauges } from './collected-gauge.ts';

export interface DrTestFacts {
  /** Undefined unless scheduled tests are expected to pass. */
  readonly interval: Millis | undefined;
  /** When the newest test that succeeded ended; undefined before the first. */
  readonly provenAt: Instant | undefined;
  /** Whether the last test that ended succeeded; undefined before the first. */
  readonly succeeded: boolean | undefined;
}

export function drTestMetrics(registry: Registry, clock: Clock) {
  const known = new Map<string, DrTestFacts>();
  const addGauge = scenarioGauges(collectedGauges(registry), known);
  addGauge('antipode_proof_age_seconds', 'Time since the last successful DR test.', ({ provenAt }) =>
    provenAt === undefined ? undefined : Math.max(0, toSeconds(elapsed(provenAt, clock.now()))),
  );
  addGauge('antipode_proof_interval_seconds', 'Interval between scheduled DR tests.', ({ interval }) =>
    interval === undefined ? undefined : toSeconds(interval),
  );
  addGauge(
    'antipode_proof_succeeded',
    '1 if the last finished DR test passed, 0 if it failed.',
    ({ succeeded }) => (succeeded === undefined ? undefined : Number(succeeded)),
  );
  return {
    drTest: (scenario: string, facts: DrTestFacts) => void known.set(scenario, facts),
    forgetDrTest: (scenario: string) => void known.delete(scenario),
  };
}
