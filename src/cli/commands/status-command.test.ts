import { describe, expect, it } from 'vitest';
import { region, run, scenario, status } from '../../../test/support/cli/program.ts';
import { anObject } from '../../../test/support/objects.ts';

const falseCondition = (type: string, reason: string, message: string) => ({
  type,
  status: 'False',
  reason,
  message,
  lastTransitionTime: '2026-03-01T12:00:00Z',
});

const slow = falseCondition('Feasible', 'RTOTooShort', 'predicted 12m\u001b[2J\nFine');
const manual = falseCondition('AutomaticFailover', 'ManualMode', 'failover.mode is Manual');
const proven = { at: '2026-03-01T09:02:00Z', execution: 'audit', recoveryPoint: 'later' };
const objective = [
  scenario({ status: { ...status, proven, conditions: [manual] } }),
  scenario({
    metadata: { name: 'blog' },
    status: { ...status, proven, rto: { predictedP95Millis: 720_000 }, conditions: [slow] },
  }),
  anObject('DRScenario', 'other/wiki', { spec: {}, status: {} }),
  // A draft that the console created to preview a source region.
  scenario({ metadata: { name: 'antipode-draft-x7k2p' } }),
  region('eu-west'),
  anObject('DRExecution', 'dr/audit', {
    apiVersion: 'antipode.dev/v1alpha1',
    spec: { scenario: 'shop', kind: 'Test' },
    status: { phase: 'Succeeded', message: 'proven', finishedAt: proven.at },
  }),
];

describe('antipode status', () => {
  it('shows regions, then scenarios with the most urgent first', async () => {
    const { code, stdout, stderr, objective: cluster } = await run(['status'], { objective });

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatchInlineSnapshot(`
      "REGION   VERDICT  SINCE  ZONES
      eu-west  Unknown  -      -

      SCENARIO  REGION   STATE                    LOSS / RPO  P95 TIME / RTO  PROVEN
      blog      eu-west  Preflight checks failed  2m / 5m     12m / 10m       3h
        why:   predicted 12m�[2J Fine
        next:  see status.feasibility
      shop      eu-west  Protected                2m / 5m     - / 10m         3h
      "
    `);
    expect(cluster).toMatchObject({ writes: [], closed: true });
  });

  it('shows one scenario with its unhealthy conditions and its last DR test', async () => {
    const blog = await run(['status', 'blog'], { objective });
    const shop = await run(['status', 'shop'], { objective });

    expect(blog.stdout).toContain('Preflight checks failed');
    expect(blog.stdout.match(/predicted 12m/g)).toHaveLength(1);
    expect(blog.stdout).not.toContain('All conditions are healthy.');
    expect(shop.stdout).toContain('All conditions are healthy.');
    expect(shop.stdout).toContain('Last DR test: audit succeeded 3h ago: proven');
  });

  it('prints JSON without terminal control characters', async () => {
    const { stdout } = await run(['status', '-o', 'json'], { objective });

    expect(JSON.parse(stdout)).toMatchObject({
      regions: [{ name: 'eu-west', verdict: 'Unknown' }],
      scenarios: [{ name: 'blog', urgency: 'Broken', recoveryMillis: 720_000 }, { name: 'shop' }],
    });
    expect(stdout).not.toContain('\u001b');
  });

  it('has the displayed state in JSON', async () => {
    const list = JSON.parse((await run(['status', '-o', 'json'], { objective })).stdout);
    const detail = JSON.parse((await run(['status', 'blog', '-o', 'json'], { objective })).stdout);

    const blog = { name: 'blog', state: 'Preflight checks failed', label: 'Preflight checks failed' };
    expect(list.scenarios).toMatchObject([blog, { name: 'shop', state: 'Protected', label: 'Protected' }]);
    expect(detail.scenario).toMatchObject(blog);
  });

  it('prints a note for objects that it cannot read, and continues', async () => {
    const all = await run(['status', '-A'], { objective });
    const team = await run(['status'], { objective, options: { forbidden: ['RegionHealth'] } });

    expect(all).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^note: other\/wiki cannot be read/),
    });
    expect(team).toMatchObject({ code: 0, stderr: expect.stringContaining('may not read regionhealths') });
  });

  it('exits with 1 for a scenario that does not exist, also with --watch', async () => {
    for (const args of [[], ['--watch']])
      expect(await run(['status', 'nothing', ...args], { objective })).toMatchObject({
        code: 1,
        stdout: '',
        stderr: expect.stringContaining('no DRScenario dr/nothing'),
      });
  });

  it('with --watch, redraws on a terminal and otherwise prints only changed output', async () => {
    const watched = ['status', '--watch'];
    const terminal = await run(watched, { objective, isTerminal: true, pauses: 3 });
    const file = await run(watched, { objective, pauses: 3 });

    expect(terminal.code).toBe(0);
    expect(terminal.stdout.split('\u001b[H')).toHaveLength(4);
    expect(terminal.stdout.endsWith('\u001b[?7h')).toBe(true);
    expect(file.stdout).toBe((await run(['status'], { objective })).stdout);
  });
});
