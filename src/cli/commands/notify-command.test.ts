import { describe, expect, it } from 'vitest';
import { region, run, scenario } from '../../../test/support/cli/program.ts';
import { anObject } from '../../../test/support/objects.ts';
import { TEST_ANNOTATION, type TestAnswer } from '../../api/v1alpha1/notification-test.ts';

/** The request ID that the fixed clock and random source of `run` produce. */
const ID = `${Date.parse('2026-03-01T12:02:00Z').toString(36)}${(2 ** 31).toString(36)}`;
const chat = { receiver: 'chat', format: 'Slack', accepted: true, answer: 'responded with status 200' };
const pager = { receiver: 'pager', format: 'PagerDuty', accepted: false, answer: 'connection refused' };
const result = (where: string, answers: readonly TestAnswer[], id = ID) =>
  anObject('ConfigMap', where, { data: { result: JSON.stringify({ id, answers }) } });
const OF_SHOP = 'dr/antipode-notification-test-shop';
const annotation = (value: unknown) => ({ metadata: { annotations: { [TEST_ANNOTATION]: value } } });

describe('antipode notify test', () => {
  it('prints each answer, fails if a receiver did, and removes its request', async () => {
    const { code, stdout, objective } = await run(['notify', 'test', 'shop'], {
      objective: [scenario(), result(OF_SHOP, [chat, pager])],
    });
    expect(code).toBe(1);
    expect(stdout).toMatch(/chat +Slack +accepted .*\npager +PagerDuty +FAILED +connection refused/);
    expect(objective.patches).toEqual([annotation(expect.stringContaining(ID)), annotation(null)]);
  });

  it('tests a default receiver without a scenario', async () => {
    const { code, stdout, objective } = await run(['notify', 'test', '--receiver', 'chat', '-o', 'json'], {
      objective: [region('eu-west'), result('antipode-system/antipode-notification-test', [chat])],
    });
    expect([code, JSON.parse(stdout)]).toEqual([0, { answers: [chat] }]);
    expect(objective.patches[0]).toEqual(annotation(expect.stringContaining('"receiver":"chat"')));
  });

  it.each([
    ['only an earlier test has a result', [scenario(), result(OF_SHOP, [chat], 'old')], 'doctor'],
    ['there is no receiver', [scenario(), result(OF_SHOP, [])], 'spec.notify'],
    ['there is no scenario', [], 'no DRScenario dr/shop'],
  ])('fails when %s', async (_, objective, hint) => {
    expect(await run(['notify', 'test', 'shop'], { objective })).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining(hint),
    });
  });

  it('requests nothing if the user may not read the result', async () => {
    const { code, objective } = await run(['notify', 'test', 'shop'], {
      options: { forbidden: ['ConfigMap'] },
    });
    expect([code, objective.patches]).toEqual([1, []]);
  });
});
