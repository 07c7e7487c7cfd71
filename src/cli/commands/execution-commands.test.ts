import { describe, expect, it } from 'vitest';
import { point, region, run, scenario, status, type World } from '../../../test/support/cli/program.ts';
import { anEnded } from '../../../test/support/report/execution.ts';

const { status: succeeded } = anEnded();
const step = { id: 'restore/Deployment.apps/shop/web', kind: 'Restore', phase: 'Running' } as const;
const tested = {
  ...succeeded,
  message: 'proven',
  report: { ...succeeded.report, warnings: ['Not tested: Ingress/shop/web; it would be reachable.'] },
};
const statuses = [
  {},
  { phase: 'Pending', message: 'the recovery point is being read' },
  'silent',
  { phase: 'Running', steps: [step] },
  tested,
] as const;

const verified = { ...point, verifiedAt: '2026-03-01T12:00:10Z' };
const claim = { claim: 'PersistentVolumeClaim/shop/db', strategy: 'Exclude', reason: 'no way' };
const failedRegion = { verdict: 'Failed', failingSince: '2026-03-01T12:00:41Z' };
const world = (source: object = failedRegion, more: World = {}, gates: object[] = []): World => ({
  objective: [
    scenario({
      status: { ...status, recoveryPoint: verified, recoveryPoints: [verified], volumes: [claim], gates },
    }),
    { ...region('eu-west'), status: source },
  ],
  options: { course: statuses },
  ...more,
});

describe('antipode test', () => {
  it('follows the DR test to its end, and reports the results and the untested objects', async () => {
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
      "Started Test shop-0301120200 of shop
      the recovery point is being read
      Cannot reach the API server, retrying: objective: no answer
        for emergency recovery without the objective cluster, see antipode recover --help
      12:00:01  preparing: done in 1s
      12:00:08  restoring Deployment.apps/shop/web: done in 7s

      Test of shop succeeded
        execution  dr/shop-0301120200, ended 2026-03-01 12:00:13 UTC
        requester  ada
        reason     audit
        result     proven
        would lose 41s (objective 5m: met)
        took       12s (objective 10s: missed)
        warnings   1 warning

      Checks
        Passed  Recovery point dr-shop-20260301115920 was compared with its source
        Passed  Pods are ready: shop.example.com is served

      Volume data
        HasData  PersistentVolumeClaim/shop/db  as of 11:59:20

      Critical path
        7s  restore/Deployment.apps/shop/web

      Warnings
        Not tested: Ingress/shop/web; it would be reachable.
      "
    `);
  });

  it('exits with 3 when it is incomplete', async () => {
    const conditions = [
      {
        type: 'Complete',
        status: 'True',
        reason: 'DataNotVerified',
        message: '',
        lastTransitionTime: tested.finishedAt,
      },
    ];

    const { code, stdout } = await run(['test', 'shop', '-o', 'json'], {
      ...world(),
      options: { course: [{ ...tested, conditions }] },
    });

    expect([code, JSON.parse(stdout).outcome]).toMatchObject([3, { phase: 'Succeeded', incomplete: true }]);
  });

  it('exits with 1 when it fails, and with -o json prints only JSON to stdout', async () => {
    const failed = { ...tested, phase: 'Failed', message: 'the shop does not answer' };

    const args = ['test', 'shop', '-o', 'json'];
    const { code, stdout, stderr } = await run(args, world({}, { options: { course: [failed] } }));

    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ outcome: { phase: 'Failed' } });
    expect(stderr).toContain('antipode: shop-0301120200 failed: the shop does not answer');
  });

  it('leaves the execution running with --no-wait or after an interrupt', async () => {
    const unwatched = await run(['test', 'shop', '--no-wait'], world());
    const interrupted = await run(['test', 'shop'], world({}, { pauses: 2 }));

    expect(unwatched).toMatchObject({ code: 0, stdout: expect.stringContaining('report shop-0301120200') });
    expect(interrupted).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('shop-0301120200; the execution continues'),
    });
  });

  it('reports the missing RBAC permission', async () => {
    const { code, stderr } = await run(
      ['test', 'shop'],
      world({}, { options: { forbidden: ['create DRExecution'] } }),
    );

    expect(code).toBe(1);
    expect(stderr).toContain('may not create DRExecution; ask a cluster administrator');
  });
});

describe('antipode failover', () => {
  const ACCEPT_EMPTY = ['--accept-empty', 'shop/db'];

  it('starts no PVC empty that was not named, and gives the command', async () => {
    const { code, stderr, objective } = await run(['failover', 'shop', '--yes'], world(failedRegion));

    expect(code).toBe(1);
    expect(stderr).toContain('kubectl dr failover shop -n dr --accept-empty shop/db');
    expect(objective.writes).toEqual([]);
  });

  it('shows the expected data loss, and starts when the name is typed', async () => {
    const { code, stdout, stderr, objective } = await run(
      ['failover', 'shop', '--leave-out', 'Job/shop/a'],
      world(failedRegion, { answer: 'shop' }, [{ region: 'eu-west', closable: false }]),
    );

    expect(code).toBe(0);
    expect(stderr).toBe('Type shop to fail over: ');
    expect(stdout.split('\n').slice(0, 7)).toEqual([
      'Failover of shop from eu-west to eu-north',
      `  recovery point: ${point.name}`,
      '  data loss: everything in 1 volume (shop/db)',
      '  prediction: uncertain (the preflight checks have not run yet)',
      '  warning: eu-west may not be fenced',
      '  source: eu-west is down. It will NOT be fenced until Antipode has the permission, so both regions can run the application, and new writes in eu-west are lost (split-brain risk)',
      'Started Failover shop-0301120200 of shop',
    ]);
    expect(objective.created).toMatchObject([{ spec: { kind: 'Failover', leaveOut: ['Job/shop/a'] } }]);
  });

  it('announces the fence of a source whose permissions were never read', async () => {
    const unread = world(failedRegion, {}, [{ region: 'eu-west' }]);

    const { stdout } = await run(['failover', 'shop', '--yes', ...ACCEPT_EMPTY], unread);

    expect(stdout).toContain('Otherwise it is fenced as soon as it is reachable, or reads its order');
  });

  it('does nothing when anything else is typed, and warns that the source is still serving', async () => {
    const { code, stdout, objective } = await run(
      ['failover', 'shop', ...ACCEPT_EMPTY],
      world({ verdict: 'Healthy' }, { answer: 'yes' }),
    );

    expect(code).toBe(1);
    expect(stdout).toContain('eu-west is still serving');
    expect(objective.writes).toEqual([]);
  });

  it('requires --yes without a terminal', async () => {
    const refused = await run(['failover', 'shop', ...ACCEPT_EMPTY], world());
    const started = await run(['failover', 'shop', '--yes', '--no-wait', ...ACCEPT_EMPTY], world());

    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining('pass --yes') });
    expect(refused.objective.writes).toEqual([]);
    expect(started.objective.writes).toEqual(['create']);
  });

  it('exits with 1 for a scenario that does not exist', async () => {
    expect(await run(['failover', 'nothing', '--yes'], world())).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('no DRScenario dr/nothing'),
    });
  });
});

describe('antipode restore', () => {
  it('creates a Restore for the given objects', async () => {
    const objects = ['ConfigMap/shop/a', 'Secret/shop/b'];

    const { code, objective } = await run(['restore', 'shop', ...objects, '--point', 'p1'], world());

    expect(code).toBe(0);
    expect(objective.created).toMatchObject([{ spec: { kind: 'Restore', objects, recoveryPoint: 'p1' } }]);
  });

  it('rejects an invalid object name before sending anything', async () => {
    const { code, stderr, objective } = await run(['restore', 'shop', 'settings'], world());

    expect(code).toBe(1);
    expect(stderr).toContain('objects.0: ');
    expect(objective.writes).toEqual([]);
  });
});
