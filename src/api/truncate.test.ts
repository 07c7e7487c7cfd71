import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { truncate, truncateToSchema } from './truncate.ts';
import { drExecutionStatus } from './v1alpha1/dr-execution.ts';
import { drScenarioStatus } from './v1alpha1/dr-scenario.ts';
import { regionHealthStatus } from './v1alpha1/region-health.ts';

const time = '2026-03-01T12:00:00Z';
const anyText = fc
  .tuple(fc.constantFrom('E', '🦌', 'é'), fc.nat({ max: 9000 }))
  .map(([one, times]) => one.repeat(times));

it('leaves a status unchanged when all its strings fit', () => {
  const status = { phase: 'Protected' as const, replication: { lastMessage: 'all well' } };

  expect(truncateToSchema(drScenarioStatus, status)).toEqual(status);
});

it('truncates a string that is too long, and adds an ellipsis', () => {
  const { replication } = truncateToSchema(drScenarioStatus, {
    replication: { lastMessage: 'E'.repeat(5000) },
  });

  expect(replication?.lastMessage).toBe(`${'E'.repeat(4095)}…`);
});

it('never truncates a name, timestamp or enum value, which would change its meaning', () => {
  const schema = z.object({
    name: z
      .string()
      .regex(/^[a-z]+$/)
      .max(3),
    kind: z.enum(['Failover']),
  });

  const strange = { name: 'toolong', kind: 'Failover' as const };

  expect(truncateToSchema(schema, strange)).toEqual(strange);
});

it('never splits a surrogate pair', () => {
  expect(truncate(`${'a'.repeat(8)}🦌b`, 10)).toBe(`${'a'.repeat(8)}…`);
  expect(truncate(`${'a'.repeat(7)}🦌bc`, 10)).toBe(`${'a'.repeat(7)}🦌…`);
});

it('produces a valid status from strings of any length', async () => {
  await fc.assert(
    fc.property(anyText, (message) => {
      const conditions = [
        { type: 'Replicated', status: 'False' as const, lastTransitionTime: time, reason: 'Why', message },
      ];
      const region = {
        message,
        observations: [
          { observer: 'a', sequence: 1, verdict: 'Failed' as const, controlPlaneReachable: false, message },
        ],
        conditions,
      };
      const steps = [
        { id: 'report', kind: 'Report' as const, phase: 'Failed' as const, message, notes: [message] },
      ];

      expect(drScenarioStatus.safeParse(truncateToSchema(drScenarioStatus, { conditions })).success).toBe(
        true,
      );
      expect(regionHealthStatus.safeParse(truncateToSchema(regionHealthStatus, region)).success).toBe(true);
      const execution = truncateToSchema(drExecutionStatus, { message, steps, conditions });
      expect(drExecutionStatus.safeParse(execution).success).toBe(true);
    }),
    { numRuns: 30 },
  );
});
