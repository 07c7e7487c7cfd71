/** DR tests when something goes wrong: the operator is killed, a check or the isolation fails, or a failover starts. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conditionIn, isProtected, untilScenario } from '../support/antipode.ts';
import {
  antipode,
  begin,
  drTestNamespaces,
  hasEnded,
  key,
  lab,
  setUp,
  tearDown,
  until,
  untilNothingIsLeft,
  web,
} from './shop.ts';

beforeAll(async () => {
  await setUp('faulty');
  await untilScenario(lab, antipode, key, 'protected', isProtected);
});
afterAll(tearDown);

describe('a DR test', () => {
  it('succeeds when the operator is killed during each kind of step', async () => {
    await begin('killed');
    for (const kind of ['Prepare', 'Restore', 'Check', 'Cleanup'] as const) {
      await until(
        'killed',
        ({ steps = [], finishedAt }) =>
          finishedAt !== undefined || steps.some((step) => step.kind === kind && step.phase === 'Running'),
      );
      await antipode.killAndRestart();
    }
    expect(await until('killed', hasEnded)).toMatchObject({ phase: 'Succeeded' });
    expect(await drTestNamespaces(lab.recovery)).toBe('');
  });

  it('reports why a broken application failed, and the scenario stays protected', async () => {
    web.closeAllConnections();
    await new Promise((resolve) => web.close(resolve));
    await begin('broken');
    const found = await until('broken', hasEnded);

    expect(found).toMatchObject({
      phase: 'Failed',
      message: expect.stringMatching(/The DR test of \S+ failed/),
    });
    expect(found.message).toContain('check/the shop answers');
    expect(await drTestNamespaces(lab.recovery)).toBe('');
    const seen = await untilScenario(
      lab,
      antipode,
      key,
      'Proven is False',
      (one) => conditionIn(one, 'Proven')?.status === 'False',
    );
    expect(isProtected(seen)).toBe(true);
  });

  it('restores nothing if the network does not isolate the application', async () => {
    const annotate = (value: string) =>
      lab.recovery.kubectl(['annotate', '--overwrite', 'namespace', 'kube-system', value]);
    await annotate('lab.antipode.dev/policies=ignored');
    await begin('open');
    const found = await until('open', hasEnded);
    await annotate('lab.antipode.dev/policies-');

    expect(found).toMatchObject({ phase: 'Failed', message: expect.stringContaining('withoutIsolation') });
    expect(found.steps?.some(({ kind, attempts }) => kind === 'Restore' && attempts !== undefined)).toBe(
      false,
    );
    await untilNothingIsLeft();
  });

  it('is aborted by a failover, which does not wait for it', async () => {
    await begin('interrupted');
    await until('interrupted', ({ steps = [] }) =>
      steps.some(({ kind, phase }) => kind === 'Restore' && phase === 'Running'),
    );
    await begin('failover', 'Failover');

    expect(await until('interrupted', hasEnded)).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('DRExecution failover is moving the application'),
    });
    expect(await until('failover', hasEnded)).toMatchObject({ phase: 'Succeeded' });
    await untilNothingIsLeft();
  });
});
