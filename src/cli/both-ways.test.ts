/** Tests the commands for planned moves, and the output of other commands for a scenario that has moved. */
import { describe, expect, it } from 'vitest';
import {
  fileOf,
  published,
  region,
  run,
  scenario,
  secret,
  spec,
  status,
} from '../../test/support/cli/program.ts';
import {
  abortedMoveStatus,
  closable,
  fenced,
  plannedMove,
  reversedStatus,
} from '../../test/support/moves.ts';
import { anObject } from '../../test/support/objects.ts';
import { anEnded, plan } from '../../test/support/report/execution.ts';
import { drScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';

const inPrimary = scenario({ status: { ...status, conditions: [closable] } });
const acceptedSpec = drScenarioSpec.parse(spec);
const inRecovery = scenario({
  status: { ...status, ...reversedStatus(), acceptedSpec, conditions: [closable, fenced] },
});
const options = { course: [anEnded().status] };
const switchover = (more: object) =>
  anObject('DRExecution', 'dr/storm', {
    apiVersion: 'antipode.dev/v1alpha1',
    spec: { scenario: 'shop', kind: 'Switchover' },
    status: { phase: 'Running', plan: { ...plan, scenarioUid: 'u', move: plannedMove }, ...more },
  });

describe('antipode switchover and failback', () => {
  it.each([
    ['Switchover', 'from eu-west to eu-north', inPrimary],
    ['Failback', 'from eu-north to eu-west', inRecovery],
  ])('a %s %s warns of the downtime, and starts when the name is typed', async (kind, direction, current) => {
    const { code, stdout, objective } = await run([kind.toLowerCase(), 'shop'], {
      objective: [current],
      options,
      answer: 'shop',
    });

    expect(code).toBe(0);
    expect(stdout).toContain(`${kind} of shop ${direction}\n  the application is DOWN during the move`);
    expect(objective.created).toMatchObject([{ spec: { kind } }]);
  });

  it.each([
    ['failback shop --yes', 1, 'already its primary region', inPrimary],
    ['switchover shop --yes', 1, 'already runs in eu-north', inRecovery],
    ['switchover shop --yes --from eu-north', 1, 'runs in eu-west', inPrimary],
    [
      'switchover shop --yes',
      1,
      'must allow fencing',
      scenario({
        status: { ...status, conditions: [{ ...closable, status: 'False', reason: 'MayNotFence' }] },
      }),
    ],
    ['switchover shop', 2, 'pass --yes to switch over', inPrimary],
  ])('%s starts nothing, exits with %i and reports: %s', async (text, expected, why, current) => {
    const { code, stderr, objective } = await run(text.split(' '), { objective: [current], options });

    expect({ code, created: objective.created }).toEqual({ code: expected, created: [] });
    expect(stderr).toContain(why);
  });

  it.each(['failover', 'switchover'])('%s returns to the primary region with --from', async (command) => {
    const { stdout, objective } = await run([command, 'shop', '--yes', '--from', 'eu-north'], {
      objective: [inRecovery],
      options,
    });

    expect(stdout).toContain('from eu-north to eu-west');
    expect(objective.created).toMatchObject([{ spec: { from: 'eu-north' } }]);
  });

  it('a move that was rolled back exits with 1, and its report shows the rollback', async () => {
    const { code, stdout, stderr } = await run(['switchover', 'shop', '--yes', '-o', 'json'], {
      objective: [inPrimary],
      options: { course: [abortedMoveStatus()] },
    });

    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ outcome: { phase: 'Failed', wentBack: true } });
    expect(stderr).toContain('was rolled back: the last copy failed');
  });

  it.each([
    ['Succeeded', 'was rolled back: the application stays in its original region'],
    ['Failed', 'failed'],
  ] as const)('when the rollback has %s, the report states that the move %s', async (phase, text) => {
    const { stdout } = await run(['report', 'storm'], { objective: [switchover(abortedMoveStatus(phase))] });

    expect(stdout).toContain(`Switchover of shop ${text}\n`);
  });

  it('a move can be cancelled until a DNS record has been switched', async () => {
    const cancel = (phase: string) =>
      run(['cancel', 'shop'], { objective: [switchover({ steps: [{ id: 'dns/a', kind: 'DNS', phase }] })] });

    expect((await cancel('Pending')).stdout).toContain('storm rolls back to eu-west');
    expect(await cancel('Succeeded')).toMatchObject({ code: 1, objective: { patches: [] } });
  });
});

describe('antipode open', () => {
  it('explains its limits, and annotates the scenario with an epoch above all known ones', async () => {
    const { code, stdout, objective } = await run(['open', 'shop', 'eu-west'], {
      objective: [inRecovery, switchover(abortedMoveStatus())],
      answer: 'shop',
    });

    expect(code).toBe(0);
    expect(stdout).toMatch(/eu-north is fenced.*No data is copied.*DNS records are not switched/s);
    expect(objective.patches).toEqual([
      { metadata: { annotations: { 'antipode.dev/runs-in': 'eu-west@9' } } },
    ]);
  });

  it('uses the fences when there is no other record of a move', async () => {
    const objective = [scenario({ status: { gates: reversedStatus().gates } })];

    const { stdout } = await run(['open', 'shop', 'eu-west', '--yes', '-o', 'json'], { objective });

    expect(JSON.parse(stdout)).toMatchObject({ region: 'eu-west', epoch: 6 });
  });

  it.each([
    ['mars is not a region of shop', 'mars', [inRecovery]],
    ['shop has never changed regions', 'eu-west', [inPrimary]],
    ['Switchover storm is still running', 'eu-west', [inRecovery, switchover({})]],
    ['there is no DRScenario', 'eu-west', []],
    ['the answer was not shop', 'eu-west', [inRecovery]],
  ])('changes nothing when %s', async (why, wanted, objective) => {
    const ended = await run(['open', 'shop', wanted], { objective, answer: 'no' });

    expect(ended).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(why),
      objective: { patches: [] },
    });
  });

  it('offers shell completion for the regions of the scenario', async () => {
    expect((await run(['__complete', 'open', 'shop', ''])).stdout).toBe('eu-west\neu-north\n:4\n');
  });
});

describe('a scenario whose replication is reversed', () => {
  it('status shows the direction, the fence and the unreplicated changes', async () => {
    const { stdout } = await run(['status', 'shop'], { objective: [inRecovery] });

    expect(stdout).toContain(
      'Replication: from eu-north to eu-west (reversed)\nFenced: words of OtherRegionClosed',
    );
    expect(stdout).toMatch(
      /Unreplicated changes in eu-west since .*: 1 object.*data\.mode.*newer data: shop\/db/s,
    );
  });

  it('plan reads the active region', async () => {
    const objective = [inRecovery, region('eu-west'), region('eu-north'), secret];

    const { stderr } = await run(['plan', '-f', 'new.yaml'], { objective, files: fileOf({}) });

    expect(stderr).toMatch(/cannot be read from here: .*eu-north-kubeconfig/);
  });

  it('graph shows the direction', async () => {
    const { stderr } = await run(['graph', 'shop'], { objective: [inRecovery, await published()] });

    expect(stderr).toContain('replication is reversed: from eu-north to eu-west');
  });

  it('points shows the source region of each point', async () => {
    const objective = ['eu-west', 'eu-north'].map((sourceRegion, i) =>
      anObject('RecoveryPoint', `dr/p${i}`, {
        apiVersion: 'antipode.dev/v1alpha1',
        spec: { scenario: 'shop' },
        status: { sourceRegion },
      }),
    );

    expect((await run(['points', 'shop'], { objective })).stdout).toMatch(/POINT +FROM.*p1 +eu-north/s);
  });
});
