/** Metrics of tests that prove a scenario: how often they are due, when one last succeeded, and whether the last did. */
import type { Registry } from 'prom-client';
import { type Clock, elapsed, type Instant, type Millis, toSeconds } from '../domain/time.ts';
import { collectedGauges } from './collected-gauge.ts';

export interface ProofFacts {
  /** `spec.verification.every`; undefined when nothing is tested by itself. */
  readonly interval: Millis | undefined;
  /** When the newest test that succeeded ended; undefined before the first. */
  readonly provenAt: Instant | undefined;
  /** Whether the last test that ended succeeded; undefined before the first. */
  readonly succeeded: boolean | undefined;
}

export function proofMetrics(registry: Registry, clock: Clock) {
  const known = new Map<string, ProofFacts>();
  const gauge = collectedGauges(registry);
  const ofProof = (name: string, help: string, read: (facts: ProofFacts) => number | undefined) =>
    gauge(name, help, ['scenario'], (set) => {
      for (const [scenario, facts] of known) {
        const value = read(facts);
        if (value !== undefined) set({ scenario }, value);
      }
    });
  ofProof('antipode_proof_age_seconds', 'Time since the newest test that succeeded.', ({ provenAt }) =>
    provenAt === undefined ? undefined : Math.max(0, toSeconds(elapsed(provenAt, clock.now()))),
  );
  ofProof('antipode_proof_interval_seconds', 'How often a scenario is to be tested.', ({ interval }) =>
    interval === undefined ? undefined : toSeconds(interval),
  );
  ofProof(
    'antipode_proof_succeeded',
    '1 when the last test that ended succeeded, 0 when it failed.',
    ({ succeeded }) => (succeeded === undefined ? undefined : Number(succeeded)),
  );
  return {
    proof: (scenario: string, facts: ProofFacts) => void known.set(scenario, facts),
    forgetProof: (scenario: string) => void known.delete(scenario),
  };
}
