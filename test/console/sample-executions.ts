/** Sample executions: one running, one succeeded and one failed. */
import type { z } from 'zod';
import type { KubeObject } from '../../src/api/object.ts';
import { drExecutionSpec, drExecutionStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import { ago, HOSTILE_TEXT, object } from './sample-object.ts';

type Step = z.input<typeof drExecutionStatus>['steps'] extends infer Steps | undefined
  ? Steps extends readonly (infer One)[]
    ? One
    : never
  : never;
export const step = (
  id: string,
  kind: Step['kind'],
  from: number,
  to: number | undefined,
  more: Partial<Step> = {},
): Step => ({
  id,
  kind,
  phase: to === undefined ? 'Running' : 'Succeeded',
  startedAt: ago(from),
  ...(to === undefined ? {} : { finishedAt: ago(to) }),
  ...more,
});

type Status = z.input<typeof drExecutionStatus>;
export function execution(
  name: string,
  spec: z.input<typeof drExecutionSpec>,
  status: Status,
  createdAt: string,
): KubeObject {
  return object('DRExecution', name, drExecutionSpec.parse(spec), drExecutionStatus.parse(status), createdAt);
}

export const plan = (startedAgo: number): NonNullable<Status['plan']> => ({
  scenarioUid: 'u',
  sourceRegion: 'eu-west',
  recoveryRegion: 'eu-north',
  recoveryPoint: 'dr-shop-0',
  pointDigest: 'sha256:00',
  pointCapturedAt: ago(startedAgo + 39),
  objectives: { rpo: '5m', rto: '10m' },
  stepTimeout: '5m',
  dnsTimeout: '5m',
});

const units = (start: number): Step[] => [
  step('prepare', 'Prepare', start, start - 2),
  step('restore/Namespace/shop', 'Restore', start - 2, start - 3, { needs: ['prepare'] }),
  step('restore/StatefulSet.apps/shop/db', 'Restore', start - 3, start - 20, {
    needs: ['restore/Namespace/shop'],
    appliedAt: ago(start - 4),
  }),
];

export const runningFailover = execution(
  'billing-auto-1',
  { scenario: 'billing', kind: 'Failover', reason: `region eu-west was judged Failed: ${HOSTILE_TEXT}` },
  {
    phase: 'Running',
    progress: '3/6',
    message: 'restoring Deployment.apps/shop/web',
    startedAt: ago(35),
    plan: { ...plan(35), verdictAt: ago(40), lostAt: ago(60) },
    steps: [
      ...units(35),
      step('restore/Deployment.apps/shop/web', 'Restore', 15, undefined, {
        needs: ['restore/StatefulSet.apps/shop/db'],
        message: '1 of 2 replicas available; Pod web-1: ImagePullBackOff',
        appliedAt: ago(14),
      }),
      {
        id: 'dns/shop.example.com',
        kind: 'DNS',
        phase: 'Pending',
        needs: ['restore/Deployment.apps/shop/web'],
      },
      { id: 'report', kind: 'Report', phase: 'Pending' },
    ],
  },
  ago(36),
);

export const passedTest = execution(
  'shop-test-1',
  { scenario: 'shop', kind: 'Test', reason: 'quarterly audit' },
  {
    phase: 'Succeeded',
    progress: '6/6',
    message: 'restored, and all checks passed',
    startedAt: ago(86_460),
    finishedAt: ago(86_400),
    plan: plan(86_460),
    steps: [
      ...units(86_460),
      step('check/order can be placed', 'Check', 86_440, 86_438, { message: 'GET /orders: 200 in 84ms' }),
      step('cleanup', 'Cleanup', 86_438, 86_420),
      step('report', 'Report', 86_420, 86_400),
    ],
    report: {
      achievedRpoMillis: 16_000,
      achievedRtoMillis: 20_000,
      lost: '16s, 1 claim',
      took: '20s',
      objectsRestored: 53,
      warnings: [HOSTILE_TEXT, 'thumbnails came back empty: replication.volumes excludes it'],
      claims: [
        {
          claim: 'PersistentVolumeClaim/shop/thumbnails',
          state: 'Empty',
          message: 'its data was not copied',
        },
        {
          claim: 'PersistentVolumeClaim/shop/data-db-0',
          state: 'HasData',
          message: 'as of the point',
          lost: '16s',
        },
      ],
      criticalPath: [
        { id: 'prepare', took: '2s' },
        { id: 'restore/StatefulSet.apps/shop/db', took: '17s' },
      ],
    },
  },
  ago(86_461),
);

export const failedTest = execution(
  'search-test-1',
  { scenario: 'search', kind: 'Test', reason: 'verification.every is 24h' },
  {
    phase: 'Failed',
    progress: '4/5',
    message: 'checking whether a query finds something failed',
    startedAt: ago(7200),
    finishedAt: ago(7100),
    plan: { ...plan(7200), objectives: { rpo: '10s', rto: '15s' } },
    steps: [
      ...units(7200),
      {
        ...step('check/a query finds something', 'Check', 7180, 7150),
        phase: 'Failed',
        message: `GET /search?q=shoe: 503 after 30s: ${HOSTILE_TEXT}`,
      },
      step('cleanup', 'Cleanup', 7150, 7120),
    ],
    report: {
      achievedRpoMillis: 16_000,
      achievedRtoMillis: 20_000,
      lost: '16s',
      took: '20s',
      objectsRestored: 12,
      warnings: [],
    },
    evidence: { state: 'Written', html: 'antipode/reports/search-test-1.html' },
  },
  ago(7201),
);
