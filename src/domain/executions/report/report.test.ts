import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { aCondition, plannedMove } from '../../../../test/support/moves.ts';
import type { Condition } from '../../../api/v1alpha1/common.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import { fromRfc3339, instant } from '../../base/time.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import type { ExecutionPlan } from '../../records/journal/plan-kind.ts';
import { regionFactsOf } from '../admission/admission-facts.ts';
import { measuredDurations } from '../feasibility/durations.ts';
import { reportOf, rollbackReport } from './report.ts';

const plan: ExecutionPlan = {
  scenarioUid: 'uid-1',
  sourceRegion: 'eu-west',
  recoveryRegion: 'eu-north',
  recoveryPoint: 'point-1',
  pointDigest: 'sha256:00',
  pointCapturedAt: '2026-01-01T00:00:00Z',
  store: { filesystem: { path: '/points' } },
  verdictAt: '2026-01-01T00:00:41Z',
  sourceVerdict: 'Failed',
  stepTimeout: '5m',
  dnsTimeout: '2m',
};
const moment = (text: string) => fromRfc3339(text) ?? instant(0);
const step = (id: string, kind: StepStatus['kind'], finishedAt: string, objects = 0): StepStatus => ({
  id,
  kind,
  phase: 'Succeeded',
  finishedAt,
  objects,
});
const steps = [
  step('restore/web', 'Restore', '2026-01-01T00:00:50Z', 3),
  step('restore/db', 'Restore', '2026-01-01T00:00:48Z', 4),
  step('dns/shop.test', 'DNS', '2026-01-01T00:00:53Z'),
  step('report', 'Report', '2026-01-01T00:00:59Z'),
];
const facts = {
  plan,
  manifest: manifestOf(),
  steps,
  startedAt: moment('2026-01-01T00:00:45Z'),
  now: moment('2026-01-01T00:01:00Z'),
};

describe('reportOf', () => {
  test('counts the loss up to the verdict, and the time from the verdict to the last DNS step', () => {
    expect(reportOf(facts)).toMatchObject({
      achievedRpoMillis: 41_000,
      achievedRtoMillis: 12_000,
      lost: '41s',
      took: '12s',
      objectsRestored: 7,
    });
  });

  test('the time in which a planned move compared its volumes is neither reported nor predicted as downtime', () => {
    const prepare = {
      ...step('prepare', 'Prepare', '2026-01-01T00:00:47Z'),
      startedAt: '2026-01-01T00:00:45Z',
    };
    const moved = { plan: { ...plan, move: plannedMove }, steps: [prepare, ...steps] };
    expect(reportOf({ ...facts, ...moved }).achievedRtoMillis).toBe(6000);
    expect(measuredDurations([moved], 'eu-north').prepare).toEqual([]);
  });

  test('counts the loss from when the source was last found to be the same as the point', () => {
    const confirmed = { ...plan, pointConfirmedAt: '2026-01-01T00:00:30Z' };
    expect(reportOf({ ...facts, plan: confirmed })).toMatchObject({ achievedRpoMillis: 11_000, lost: '11s' });
  });

  test("reports the age of each PVC's data, which may be older than the objects", () => {
    const copied = { strategy: 'SnapshotHandle', reason: 'read' } as const;
    const volumes = [
      { claim: 'db', ...copied, instant: '2025-12-31T23:59:50Z' },
      { claim: 'ahead', ...copied, instant: '2026-01-02T00:00:00Z' },
      { claim: 'cache', strategy: 'Exclude', reason: 'no snapshot' } as const,
    ];
    const seen = new Map([
      ['db', { kind: 'proven' } as const],
      ['ahead', { kind: 'proven' } as const],
    ]);
    const { claims = [] } = reportOf({ ...facts, manifest: manifestOf({ volumes }), claims: seen });

    expect(Object.fromEntries(claims.map(({ claim, lost }) => [claim, lost]))).toEqual({
      db: '51s',
      ahead: 'an unknown amount',
      cache: undefined,
    });
  });

  test('counts empty PVCs as lost, except those that the spec excludes', () => {
    const volumesWithoutData = ['PersistentVolumeClaim/shop/db', 'PersistentVolumeClaim/shop/cache'];
    const manifest = { ...manifestOf(), volumesWithoutData };
    const claims = [{ claim: 'shop/cache', strategy: 'Exclude' as const }];
    const volumes = { strategy: 'Auto' as const, claims, snapshotTimeout: '5m' };
    expect(reportOf({ ...facts, manifest }).lost).toBe('everything in 2 volumes');
    const { lost, achievedRpoMillis } = reportOf({ ...facts, manifest, volumes });
    expect([lost, achievedRpoMillis]).toEqual(['everything in 1 volume', undefined]);
  });

  describe('with a fence agent in a source that was last seen after 20 s', () => {
    const appliedAt = '2026-01-01T00:00:46Z';
    const confirmed = step('self-fence', 'SelfFence', '2026-01-01T00:00:47Z');
    const omitted: StepStatus = { ...confirmed, phase: 'Skipped', reason: 'Omitted' };
    const sourceWith = (agent: Condition['status']) =>
      regionFactsOf(
        {
          verdict: 'Failed',
          outage: { downSince: '2026-01-01T00:00:20Z', validUntil: '2026-01-01T00:02:00Z' },
          conditions: [aCondition('Reachable', 'False', 'NoAnswer'), aCondition('SelfFencing', agent, 'Any')],
        },
        undefined,
      );

    test.each<[string, StepStatus, Condition['status'], number, boolean]>([
      ['until its confirmation', confirmed, 'True', 47_000, false],
      ['until its confirmation, even if it is silent since', confirmed, 'False', 47_000, false],
      ['on if it accepted the order, but did not confirm', { ...omitted, appliedAt }, 'False', 60_000, true],
      ['on if it answers only pings', omitted, 'True', 60_000, true],
      ['until the outage if it never answered', omitted, 'False', 20_000, false],
      ['until the outage if it could not be checked', omitted, 'Unknown', 20_000, false],
    ])('the loss counts %s', (_, selfFence, agent, achievedRpoMillis, lossIsGrowing) => {
      const report = reportOf({ ...facts, source: sourceWith(agent), steps: [selfFence, ...steps] });

      expect(report).toMatchObject({ achievedRpoMillis, lossIsGrowing, lossless: false });
      expect(report.warnings.some((one) => one.includes('fenced itself'))).toBe(selfFence === confirmed);
    });

    test('the agent gets no credit for the fence of the step close', () => {
      const closed = [step('close', 'Close', appliedAt), confirmed, ...steps];

      const report = reportOf({ ...facts, source: sourceWith('True'), steps: closed });

      expect(report.achievedRpoMillis).toBe(46_000);
      expect(report.warnings.join()).not.toContain('fenced itself');
    });
  });

  describe('after the source was stopped', () => {
    const close = step('close', 'Close', '2026-01-01T00:00:46Z');
    const capture = step('capture', 'Capture', '2026-01-01T00:00:47Z');
    const lostWith = (last: StepStatus, manifest = manifestOf()): string =>
      reportOf({
        ...facts,
        manifest,
        source: undefined,
        plan: { ...plan, sourceVerdict: 'Healthy' },
        steps: [close, last, ...steps],
      }).lost;

    test('nothing is lost only with a final capture', () => {
      expect(lostWith(capture)).toBe('nothing');
      expect(lostWith({ ...capture, phase: 'Skipped' })).toBe('46s');
    });

    test('a final capture that trusted timestamps is as certain as the point before it', () => {
      expect(lostWith({ ...capture, token: '2025-12-31T23:59:46Z' })).toBe('1m');
    });

    test("the loss is unknown if Pods passed the source's fence, or the target's before a rollback", () => {
      const moved = { ...facts, steps: [close, capture, ...steps] };
      const rolledBack = { ...facts, steps: [close, step('reopen', 'Reopen', '2026-01-01T00:01:00Z')] };

      expect(reportOf({ ...moved, passedFences: ['from'] }).lost).toBe('an unknown amount');
      expect(reportOf({ ...moved, passedFences: ['to'] }).lost).toBe('nothing');
      expect(rollbackReport({ ...rolledBack, passedFences: ['to'] })?.lost).toBe('an unknown amount');
      expect(rollbackReport({ ...rolledBack, passedFences: ['from'] })).toBeUndefined();
    });

    test.each([
      ['Skipped', 'replica', 'an unknown amount'],
      ['Skipped', 'primary', 'nothing'],
      ['Succeeded', 'replica', 'nothing'],
    ] as const)('if verify is %s and a database has a %s, the loss is %s', (phase, role, lost) => {
      const database = {
        profile: 'redis',
        pod: 'db-0',
        container: 'db',
        paths: [],
        health: { role, isHealthy: true },
      };
      const volume = { claim: 'PersistentVolumeClaim/shop/data', strategy: 'Mover', databases: [database] };
      const manifest = { ...manifestOf(), volumes: [volume as unknown as PointVolume] };
      const verify = { ...step('verify', 'Verify', '2026-01-01T00:00:52Z'), phase };

      expect(reportOf({ ...facts, manifest, steps: [close, capture, ...steps, verify] }).lost).toBe(lost);
    });

    test('the loss is unknown if verify is skipped and the recovery point cannot be read', () => {
      const verify = { ...step('verify', 'Verify', '2026-01-01T00:00:52Z'), phase: 'Skipped' } as const;
      const moved = { ...facts, plan: { ...plan, move: plannedMove }, manifest: undefined };

      expect(reportOf({ ...moved, steps: [close, capture, ...steps] }).lost).toBe('nothing');
      expect(reportOf({ ...moved, steps: [close, capture, ...steps, verify] }).lost).toBe(
        'an unknown amount',
      );
    });

    test('the loss of a rollback is unknown if a database has discarded writes', () => {
      const rolledBack = { ...facts, steps: [close, step('reopen', 'Reopen', '2026-01-01T00:01:00Z')] };
      const report = rollbackReport({ ...rolledBack, mayLackWrites: true, dataNotes: ['writes are lost'] });

      expect(report?.lost).toBe('an unknown amount');
    });

    test('a final capture hides neither a carried nor a missing volume', () => {
      const carried = {
        claim: 'db',
        strategy: 'Mover',
        reason: '',
        carriedFrom: 'point-0',
        instant: '2025-12-31T23:59:46Z',
      } as const;
      const volumesWithoutData = ['PersistentVolumeClaim/shop/db'];
      expect(lostWith(capture, manifestOf({ volumes: [carried] }))).toBe('1m');
      expect(lostWith(capture, { ...manifestOf(), volumesWithoutData })).toBe('everything in 1 volume');
    });
  });

  test('counts the outage from when the source last served, and omits it if that is unknown', () => {
    const lastServedAt = '2026-01-01T00:00:03Z';
    expect(reportOf({ ...facts, plan: { ...plan, lastServedAt } })).toMatchObject({
      took: '12s',
      outage: '50s',
    });
    expect(reportOf(facts).outage).toBeUndefined();
  });

  test('counts from its own start when the source was not marked Failed', () => {
    const { verdictAt: _, ...byHand } = plan;
    expect(reportOf({ ...facts, plan: byHand })).toMatchObject({
      achievedRpoMillis: 45_000,
      achievedRtoMillis: 8000,
    });
  });

  describe('counts the loss until the source was seen to end', () => {
    const begun = moment('2026-01-01T00:00:45Z');
    const seen = (verdict: Verdict, lastServed?: string) => ({
      verdict,
      since: begun,
      failingSince: verdict === 'Failed' ? moment('2026-01-01T00:00:40Z') : undefined,
      lastServed: lastServed === undefined ? undefined : moment(lastServed),
      message: '',
    });
    test.each([
      ['when its failure was first seen', seen('Failed'), '40s'],
      ['when it served last, if that was later', seen('Failed', '2026-01-01T00:00:42Z'), '42s'],
      ['and reports that it grows while the source serves', seen('Healthy'), 'over 1m, growing'],
      [
        'and reports that it grows while the source may serve',
        seen('Unreachable', '2026-01-01T00:00:20Z'),
        'over 1m, growing',
      ],
      [
        'and never that nothing was lost while it may serve',
        seen('Unreachable', plan.pointCapturedAt),
        'over 1m, growing',
      ],
    ])('%s', (_what, source, lost) => {
      expect(reportOf({ ...facts, source }).lost).toBe(lost);
    });
  });

  test.each([
    ['has returned', { recoversAt: '2026-01-01T00:05:00Z' }, 60_000],
    ['has served since', { lastServedAt: '2026-01-01T00:00:55Z' }, 60_000],
  ])('reports a growing loss if the source is marked Failed but %s', (_what, seen, achievedRpoMillis) => {
    const failed = {
      verdict: 'Failed',
      failingSince: '2026-01-01T00:00:40Z',
      verdictSince: '2026-01-01T00:00:45Z',
    } as const;

    const report = reportOf({ ...facts, source: regionFactsOf({ ...failed, ...seen }, undefined) });

    expect(report).toMatchObject({ achievedRpoMillis, lossIsGrowing: true });
    expect(report.warnings).toContainEqual(expect.stringContaining('will be lost'));
  });

  test('reports which hostnames are switched, and since when', () => {
    const { serving } = reportOf({
      ...facts,
      steps: [...steps, { ...step('restore/a', 'Restore', ''), phase: 'Failed' }],
    });
    expect(serving).toMatch(/^Pods are ready in eu-north .*shop.test since 2026-01-01T00:00:53Z/);
  });

  test("includes the recovery point's warnings", () => {
    const manifest = manifestOf({ warnings: ['shop/web needs a webhook that is not protected'] });
    expect(reportOf({ ...facts, manifest }).warnings).toContain(
      'shop/web needs a webhook that is not protected',
    );
  });

  test('omits cut cycles', () => {
    const manifest = manifestOf({ orderWarnings: ['a cycle'] });
    expect(reportOf({ ...facts, manifest })).toEqual(reportOf(facts));
  });

  test('never reports a negative loss or time', () => {
    const later = { ...plan, pointCapturedAt: '2026-01-01T00:00:50Z', verdictAt: '2026-01-01T01:00:00Z' };
    const earlier = { ...later, lostAt: '2026-01-01T00:00:45Z' };
    expect(reportOf({ ...facts, plan: earlier })).toMatchObject({
      achievedRpoMillis: 0,
      achievedRtoMillis: 0,
    });
  });

  test("reports an unknown loss when the point's timestamp is in the future", () => {
    const { achievedRpoMillis, lost, warnings } = reportOf({
      ...facts,
      plan: { ...plan, pointCapturedAt: '2026-01-01T00:30:00Z' },
    });
    expect([achievedRpoMillis, lost]).toEqual([undefined, 'an unknown amount']);
    expect(warnings[0]).toContain('The data loss is unknown: the timestamp of recovery point point-1');
  });

  test('reports that two regions may be active when the source still served', () => {
    const [warning] = reportOf({ ...facts, plan: { ...plan, sourceVerdict: 'Healthy' } }).warnings;
    expect(warning).toContain('eu-west was still Healthy and has NOT been fenced');
    expect(warning).toContain('active in eu-west and eu-north at once');
  });

  test('warns about PVCs that were restored empty, and notes objects that were omitted on purpose', () => {
    const manifest = manifestOf({
      volumesWithoutData: ['PersistentVolumeClaim/shop/data-db-0'],
      leftOut: [
        { key: 'Job.batch/shop/migrate', reason: 'Completed' },
        { key: 'Pod/shop/web-1', reason: 'GeneratedByController' },
      ],
    });
    const warnings = reportOf({ ...facts, manifest }).warnings.join('\n');
    expect(warnings).toMatch(/NOT restored\. Empty or out of date: PersistentVolumeClaim\/shop\/data-db-0/);
    expect(warnings).not.toMatch(/migrate|web-1/);
    expect(reportOf({ ...facts, manifest }).notes).toEqual([
      expect.stringContaining('Job.batch/shop/migrate'),
    ]);
  });

  test('reports objects that were restored with differences', () => {
    const notes = ['Service/shop/web: its node port is 31000 and no longer 30080'];
    const { warnings } = reportOf({
      ...facts,
      steps: [{ ...step('restore/web', 'Restore', '2026-01-01T00:00:50Z', 3), notes }, ...steps.slice(1)],
    });
    expect(warnings.join()).toContain('its node port is 31000 and no longer 30080');
  });

  test('names objects that were not ready in the source either, or that differ from their spec', () => {
    const object = { apiVersion: 'apps/v1', digest: '', resourceVersion: '', bytes: 0 };
    const manifest = manifestOf({
      objects: [
        { ...object, key: 'Deployment.apps/shop/trial', stood: { message: '0 of 1 replicas available' } },
        {
          ...object,
          key: 'Deployment.apps/shop/web',
          ran: { template: {}, note: 'runs by an older template' },
        },
      ],
    });
    const warnings = reportOf({ ...facts, manifest }).warnings.join('\n');
    expect(warnings).toContain('1 object not ready in the source either');
    expect(warnings).toContain('Deployment.apps/shop/trial (0 of 1 replicas available)');
    expect(warnings).toContain('Deployment.apps/shop/web runs by an older template.');
  });

  test('warns when the omitted objects cannot be listed', () => {
    const { warnings, lost } = reportOf({ ...facts, manifest: undefined });

    expect(warnings.at(-1)).toContain('could not be read again');
    expect(lost).toBe('an unknown amount');
  });
});
