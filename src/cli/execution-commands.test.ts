import { describe, expect, it } from 'vitest';
import { point, region, run, scenario, status, type World } from '../../test/support/cli/program.ts';
import { anEnded } from '../../test/support/report/execution.ts';

const { status: succeeded } = anEnded();
const step = { id: 'restore/Deployment.apps/shop/web', kind: 'Restore', phase: 'Running' } as const;
const tested = {
  ...succeeded,
  message: 'proven',
  report: { ...succeeded.report, warnings: ['Not tested: Ingress/shop/web; it would be reachable.'] },
};
const course = [
  {},
  { phase: 'Pending', message: 'the recovery point is being read' },
  'silent',
  { phase: 'Running', steps: [step] },
  tested,
] as const;

const verified = { ...point, verifiedAt: '2026-03-01T12:00:10Z' };
const claim = { claim: 'PersistentVolumeClaim/shop/db', strategy: 'Exclude', reason: 'no way' };
const lost = { verdict: 'Failed', failingSince: '2026-03-01T12:00:41Z' };
const world = (source: object = lost, more: World = {}): World => ({
  objective: [
    scenario({
      status: { ...status, recoveryPoint: verified, recoveryPoints: [verified], volumes: [claim] },
    }),
    { ...region('eu-west'), status: source },
  ],
  options: { course },
  ...more,
});

describe('antipode test', () => {
  it('follows the test to its end, and says what was found and what was not tested', async () => {
    const { code, stdout, stderr, objective } = await run(['test', 'shop', '--reason', 'audit'], world());

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(objective.created).toMatchObject([
      {
        kind: 'DRExecution',
        metadata: { namespace: 'dr', name: 'shop-0301120200' },
        spec: { scenario: 'shop', kind: 'Test', reason: 'audit' },
      },
    ]);
    expect(stdout).toMatchInlineSnapshot(`
      "Test shop-0301120200 of shop is requested
      the recovery point is being read
      No contact, it is tried again: objective: no answer
      12:00:01  preparing: done in 1s
      12:00:08  restoring Deployment.apps/shop/web: done in 7s

      Test of shop succeeded
        execution  dr/shop-0301120200, ended 2026-03-01 12:00:13 UTC
        asked by   ada
        why        audit
        result     proven
        would lose 41s (objective 5m: met)
        took       12s (objective 10s: missed)
        warnings   1 warning

      Checks
        Passed  Recovery point dr-shop-20260301115920 was compared with its source
        Passed  Users are served: shop.example.com is served

      Data of volumes
        HasData  PersistentVolumeClaim/shop/db  as of 11:59:20

      What took the time
        7s  restore/Deployment.apps/shop/web

      Not tested
        Ingress/shop/web; it would be reachable.
      "
    `);
  });

  it('exits with 1 when it fails, and with JSON says nothing else on stdout', async () => {
    const failed = { ...tested, phase: 'Failed', message: 'the shop does not answer' };

    const args = ['test', 'shop', '-o', 'json'];
    const { code, stdout, stderr } = await run(args, world({}, { options: { course: [failed] } }));

    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ outcome: { phase: 'Failed' } });
    expect(stderr).toContain('antipode: shop-0301120200 failed: the shop does not answer');
  });

  it('goes on when the user does not wait, or interrupts', async () => {
    const unwatched = await run(['test', 'shop', '--no-wait'], world());
    const left = await run(['test', 'shop'], world({}, { pauses: 2 }));

    expect(unwatched).toMatchObject({ code: 0, stdout: expect.stringContaining('report shop-0301120200') });
    expect(left).toMatchObject({ code: 1, stderr: expect.stringContaining('shop-0301120200 goes on') });
  });

  it('says which right is missing', async () => {
    const { code, stderr } = await run(
      ['test', 'shop'],
      world({}, { options: { forbidden: ['create DRExecution'] } }),
    );

    expect(code).toBe(1);
    expect(stderr).toContain('may not create DRExecution; ask an administrator');
  });
});

describe('antipode failover', () => {
  it('says what will be lost, and begins when the name is typed', async () => {
    const { code, stdout, stderr, objective } = await run(
      ['failover', 'shop', '--leave-out', 'Job/shop/a'],
      world(lost, { answer: 'shop' }),
    );

    expect(code).toBe(0);
    expect(stderr).toBe('Type shop to fail over: ');
    expect(stdout.split('\n').slice(0, 6)).toEqual([
      'Failover of shop from eu-west to eu-north',
      `  recovery point: ${point.name}`,
      '  lost: 41s',
      '  without data: 1 volume claim: shop/db',
      '  source: eu-west is lost',
      'Failover shop-0301120200 of shop is requested',
    ]);
    expect(objective.created).toMatchObject([{ spec: { kind: 'Failover', leaveOut: ['Job/shop/a'] } }]);
  });

  it('does nothing when anything else is typed, and says that the source still serves', async () => {
    const { code, stdout, objective } = await run(
      ['failover', 'shop'],
      world({ verdict: 'Healthy' }, { answer: 'yes' }),
    );

    expect(code).toBe(1);
    expect(stdout).toContain('eu-west still serves');
    expect(objective.writes).toEqual([]);
  });

  it('needs --yes where nobody can be asked', async () => {
    const refused = await run(['failover', 'shop'], world());
    const begun = await run(['failover', 'shop', '--yes', '--no-wait'], world());

    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining('pass --yes') });
    expect(refused.objective.writes).toEqual([]);
    expect(begun.objective.writes).toEqual(['create']);
  });

  it('exits with 1 for a scenario that is not there', async () => {
    expect(await run(['failover', 'nothing', '--yes'], world())).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('no DRScenario dr/nothing'),
    });
  });
});

describe('antipode restore', () => {
  it('puts objects back', async () => {
    const objects = ['ConfigMap/shop/a', 'Secret/shop/b'];

    const { code, objective } = await run(['restore', 'shop', ...objects, '--point', 'p1'], world());

    expect(code).toBe(0);
    expect(objective.created).toMatchObject([{ spec: { kind: 'Restore', objects, recoveryPoint: 'p1' } }]);
  });

  it('says what is wrong with an object before anything is sent', async () => {
    const { code, stderr, objective } = await run(['restore', 'shop', 'settings'], world());

    expect(code).toBe(1);
    expect(stderr).toContain('objects.0: ');
    expect(objective.writes).toEqual([]);
  });
});
