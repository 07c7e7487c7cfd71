/** The commands that move a scenario on purpose, and what the others make of one that has moved. */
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

const home = scenario({ status: { ...status, conditions: [closable] } });
const acceptedSpec = drScenarioSpec.parse(spec);
const away = scenario({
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
    ['Switchover', 'from eu-west to eu-north', home],
    ['Failback', 'from eu-north to eu-west', away],
  ])(
    'a %s %s says that the application is down, and begins when the name is typed',
    async (kind, way, one) => {
      const { code, stdout, objective } = await run([kind.toLowerCase(), 'shop'], {
        objective: [one],
        options,
        answer: 'shop',
      });

      expect(code).toBe(0);
      expect(stdout).toContain(`${kind} of shop ${way}\n  the application is DOWN during the move`);
      expect(objective.created).toMatchObject([{ spec: { kind } }]);
    },
  );

  it.each([
    ['failback shop --yes', 1, 'which is its home', home],
    ['switchover shop --yes', 1, 'runs in eu-north already', away],
    ['switchover shop --yes --from eu-north', 1, 'not in eu-north', home],
    ['switchover shop --yes', 1, 'whether both regions can be closed', scenario()],
    ['switchover shop', 2, 'pass --yes to switch over', home],
  ])('%s starts nothing, exits with %i and says: %s', async (words, expected, why, one) => {
    const { code, stderr, objective } = await run(words.split(' '), { objective: [one], options });

    expect({ code, created: objective.created }).toEqual({ code: expected, created: [] });
    expect(stderr).toContain(why);
  });

  it.each(['failover', 'switchover'])('%s goes home with --from', async (command) => {
    const { stdout, objective } = await run([command, 'shop', '--yes', '--from', 'eu-north'], {
      objective: [away],
      options,
    });

    expect(stdout).toContain('from eu-north to eu-west');
    expect(objective.created).toMatchObject([{ spec: { from: 'eu-north' } }]);
  });

  it('one that went back exits with 1, and its report says so', async () => {
    const { code, stdout, stderr } = await run(['switchover', 'shop', '--yes', '-o', 'json'], {
      objective: [home],
      options: { course: [abortedMoveStatus()] },
    });

    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ outcome: { phase: 'Failed', wentBack: true } });
    expect(stderr).toContain('was given up: the last copy failed');
  });

  it.each([
    ['Succeeded', 'was given up: the application stays where it was'],
    ['Failed', 'failed'],
  ] as const)('when the way back has %s, the report says that the move %s', async (phase, words) => {
    const { stdout } = await run(['report', 'storm'], { objective: [switchover(abortedMoveStatus(phase))] });

    expect(stdout).toContain(`Switchover of shop ${words}\n`);
  });

  it('one can be cancelled until a name has moved', async () => {
    const cancel = (phase: string) =>
      run(['cancel', 'shop'], { objective: [switchover({ steps: [{ id: 'dns/a', kind: 'DNS', phase }] })] });

    expect((await cancel('Pending')).stdout).toContain('storm goes back to eu-west');
    expect(await cancel('Succeeded')).toMatchObject({ code: 1, objective: { patches: [] } });
  });
});

describe('antipode open', () => {
  it('says what it does not do, and annotates the scenario with an epoch after all that are known', async () => {
    const { code, stdout, objective } = await run(['open', 'shop', 'eu-west'], {
      objective: [away, switchover(abortedMoveStatus())],
      answer: 'shop',
    });

    expect(code).toBe(0);
    expect(stdout).toMatch(/eu-north is closed.*no data is copied, and no name is moved/s);
    expect(objective.patches).toEqual([
      { metadata: { annotations: { 'antipode.dev/runs-in': 'eu-west@9' } } },
    ]);
  });

  it('goes by the gates when nothing else tells of a move', async () => {
    const objective = [scenario({ status: { gates: reversedStatus().gates } })];

    const { stdout } = await run(['open', 'shop', 'eu-west', '--yes', '-o', 'json'], { objective });

    expect(JSON.parse(stdout)).toMatchObject({ region: 'eu-west', epoch: 6 });
  });

  it.each([
    ['mars is no region of shop', 'mars', [away]],
    ['no move of shop is known', 'eu-west', [home]],
    ['storm of shop is not over', 'eu-west', [away, switchover({})]],
    ['there is no DRScenario', 'eu-west', []],
    ['the answer was not shop', 'eu-west', [away]],
  ])('changes nothing when %s', async (why, wanted, objective) => {
    const ended = await run(['open', 'shop', wanted], { objective, answer: 'no' });

    expect(ended).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(why),
      objective: { patches: [] },
    });
  });

  it('is completed with the regions of the scenario', async () => {
    expect((await run(['__complete', 'open', 'shop', ''])).stdout).toBe('eu-west\neu-north\n:4\n');
  });
});

describe('of a scenario whose copying has turned round', () => {
  it('status says the direction, the fence and what the old region wrote', async () => {
    const { stdout } = await run(['status', 'shop'], { objective: [away] });

    expect(stdout).toContain(
      'Copied: from eu-north to eu-west, its home\nFenced: words of OtherRegionClosed',
    );
    expect(stdout).toMatch(/Changed only in eu-west since .*: 1 object.*data\.mode.*newer data: shop\/db/s);
  });

  it('plan reads the region where it runs', async () => {
    const objective = [away, region('eu-west'), region('eu-north'), secret];

    const { stderr } = await run(['plan', '-f', 'new.yaml'], { objective, files: fileOf({}) });

    expect(stderr).toMatch(/cannot be read from here: .*eu-north-kubeconfig/);
  });

  it('graph says the direction', async () => {
    const { stderr } = await run(['graph', 'shop'], { objective: [away, await published()] });

    expect(stderr).toContain('copied from eu-north to eu-west');
  });

  it('points says of which region each is', async () => {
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
