import { describe, expect, it } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { instant, millis, minutes } from '../../base/time.ts';
import { planSteps } from '../../executions/plan.ts';
import type { Request } from './control.ts';
import { type Observation, outcomeOf, reduce } from './reducer.ts';

const limits = { step: minutes(5), dns: minutes(2), check: minutes(1) };
const done: Observation = { kind: 'done', message: 'ready' };
const failed: Observation = { kind: 'failed', message: 'no image' };

/** `web` depends on `db`, and the DNS record depends on all units. */
function planned(): readonly StepStatus[] {
  const found = planSteps(manifestOf({ units: ['db', 'web', 'mail'], edges: [['web', 'db']] }), [
    'shop.test',
  ]);
  if (found.kind !== 'planned') throw new Error('it can be planned');
  return found.steps;
}

const pass = (
  steps: readonly StepStatus[],
  request: Request = {},
  observations: Readonly<Record<string, Observation>> = {},
): readonly StepStatus[] =>
  reduce(steps, {
    observations: new Map(Object.entries(observations)),
    ages: new Map(steps.map(({ id }) => [id, millis(0)])),
    limits,
    request,
    now: instant(0),
  });

const phases = (steps: readonly StepStatus[]) =>
  steps.map(({ id, phase }) => `${id.replace('restore/', '')} ${phase}`).join(', ');

const prepared = (): readonly StepStatus[] => pass(pass(planned()), {}, { prepare: done });
const withFailedDb = (): readonly StepStatus[] =>
  pass(prepared(), {}, { 'restore/db': failed, 'restore/mail': done });

describe('an execution', () => {
  it('that is paused finishes running steps but starts no new ones until it is resumed', () => {
    const paused = pass(prepared(), { paused: true }, { 'restore/db': done });

    expect(phases(paused)).toBe(
      'prepare Succeeded, db Succeeded, web Pending, mail Running, dns/shop.test Pending, report Pending',
    );
    expect(phases(pass(paused))).toContain('web Running');
  });

  it('that is cancelled does nothing more, and has not succeeded', () => {
    const cancelled = pass(prepared(), { cancelled: true });

    expect(phases(cancelled)).toBe(
      'prepare Succeeded, db Failed, web Skipped, mail Failed, dns/shop.test Skipped, report Skipped',
    );
    expect(outcomeOf(cancelled)).toEqual({ kind: 'cancelled' });
  });

  it('continues without a step that the user skips, and records the comment', () => {
    const without = pass(withFailedDb(), { skip: [{ step: 'restore/db', comment: 'it has its own copy' }] });

    expect(without.find(({ id }) => id === 'restore/db')).toMatchObject({
      phase: 'Skipped',
      waived: 'it has its own copy',
    });
    expect(phases(without)).toContain('web Running');
    expect(phases(pass(without, { isRetry: true }))).toContain('db Skipped');
  });

  it('retries failed steps and their dependants after checking for conflicts again', () => {
    expect(phases(withFailedDb())).toBe(
      'prepare Succeeded, db Failed, web Skipped, mail Succeeded, dns/shop.test Skipped, report Skipped',
    );
    const again = pass(withFailedDb(), { isRetry: true });

    expect(phases(again)).toBe(
      'prepare Running, db Pending, web Pending, mail Succeeded, dns/shop.test Pending, report Pending',
    );
    expect(phases(pass(again, {}, { prepare: done }))).toContain('db Running');
  });

  it('does not switch DNS before the cutover is approved', () => {
    const ready = { 'restore/db': done, 'restore/mail': done };
    const held = pass(
      pass(prepared(), { isHoldingNames: true }, ready),
      { isHoldingNames: true },
      { 'restore/web': done },
    );

    expect(phases(held)).toContain('web Succeeded, mail Succeeded, dns/shop.test Pending');
    expect(phases(pass(held))).toContain('dns/shop.test Running');
  });

  it('does not allow the prepare step to be skipped', () => {
    expect(phases(pass(planned(), { skip: [{ step: 'prepare', comment: 'no' }] }))).toContain(
      'prepare Running',
    );
  });
});
