/** The status must fit its schema, however long the messages from clusters, stores and commands are. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { anExecution, aRegion, aScenarioInputs } from '../../../test/support/dr-scenario/inputs.ts';
import { drScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { instant, millis, type Tick } from '../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../domain/executions/protection/past-captures.ts';
import { decide } from './decide.ts';
import { feasibilityFeature } from './feasibility/feature.ts';
import { statusFor } from './status.ts';

const now = { tick: 0 as Tick, instant: instant(Date.parse('2026-03-01T12:00:00Z')) };
const anyText = fc.nat({ max: 12_000 }).map((length) => 'E'.repeat(length));

it('the status fits its schema for messages of any length', async () => {
  await fc.assert(
    fc.property(anyText, anyText, fc.boolean(), (message, problem, hasExecution) => {
      const regions = new Map(aScenarioInputs().regions).set(
        'eu-west',
        aRegion('eu-west-1', { verdict: 'Failed', since: now.instant, message }),
      );
      const inputs = aScenarioInputs({
        spec: { failover: { mode: 'Automatic' } },
        regions,
        executions: hasExecution ? [anExecution('x', { phase: 'Failed', message })] : [],
      });
      const decision = decide(inputs, NO_PAST_CAPTURES, now);
      const finding = { object: message, reason: 'RecoveryRefuses' as const, message, remedy: problem };
      const findings = [finding, finding, finding];
      const checked: ReturnType<typeof feasibilityFeature.start> = {
        cache: undefined,
        standing: undefined,
        view: {
          verdict: { status: 'False' as const, reason: 'RecoveryRefuses' as const, message, findings },
          forecast: undefined,
          recovery: { kind: 'not-rehearsed' as const, message },
          lacks: findings.map(() => ({ object: message.slice(0, 600), message, remedy: message })),
        },
      };
      const outcome = {
        capture: {
          kind: 'failed' as const,
          reason: 'CaptureFailed' as const,
          message,
          stored: { points: [], problem },
          specCheck: { generation: 2, refused: { reason: 'InvalidRule' as const, message } },
          startedAt: now.tick,
          took: millis(1),
        },
        announcements: [{ hostname: 'shop.example.com', problem }],
        results: new Map([[feasibilityFeature, checked]]),
        replication: { kind: 'idle' as const },
      };

      const status = statusFor(inputs, decision, outcome, now.instant);

      expect(drScenarioStatus.safeParse(JSON.parse(JSON.stringify(status))).error).toBeUndefined();
    }),
    { numRuns: 50 },
  );
});
