/** A sample cluster in which every name has the maximum length and every message is hostile. */
import { execution, plan, step } from './sample-executions.ts';
import { ago, HOSTILE_TEXT } from './sample-object.ts';
import { region, scenario } from './samples.ts';

export const LONG = 'w'.repeat(58);
const [FROM, TO] = [`a-${LONG}`, `b-${LONG}`];
const CLAIM = `PersistentVolumeClaim/${LONG}/${LONG}`;

const asked = { scenario: LONG, kind: 'Failover', reason: HOSTILE_TEXT } as const;
const begun = {
  message: HOSTILE_TEXT,
  startedAt: ago(60),
  plan: { ...plan(60), sourceRegion: FROM, recoveryRegion: TO },
};
const steps = [
  step('prepare', 'Prepare', 60, 58, { notes: [HOSTILE_TEXT] }),
  step(`restore/StatefulSet.apps/${LONG}/${LONG}`, 'Restore', 58, 40, {
    needs: ['prepare'],
    notes: [HOSTILE_TEXT],
  }),
  { ...step(`check/${HOSTILE_TEXT}`, 'Check', 40, 30), phase: 'Failed' as const, message: HOSTILE_TEXT },
];

const runs = execution(
  'odd-runs',
  { ...asked, scenario: `${LONG}-2` },
  {
    ...begun,
    phase: 'Running',
    steps: [...steps, step(`dns/${LONG}.example.com`, 'DNS', 30, undefined, { message: HOSTILE_TEXT })],
  },
  ago(60),
);

const failed = execution(
  'odd-failed',
  asked,
  {
    ...begun,
    phase: 'Failed',
    finishedAt: ago(20),
    steps,
    report: {
      achievedRpoMillis: 16_000,
      achievedRtoMillis: 20_000,
      lost: '16s',
      took: '20s',
      objectsRestored: 12,
      serving: HOSTILE_TEXT,
      warnings: [HOSTILE_TEXT],
      claims: [{ claim: CLAIM, state: 'Empty', message: HOSTILE_TEXT }],
    },
    evidence: { state: 'Written', html: `antipode/reports/${LONG}.${LONG}/${LONG}.html` },
  },
  ago(60),
);

const denied = {
  type: 'AutomaticFailover',
  status: 'False',
  reason: 'FailoverDenied',
  message: HOSTILE_TEXT,
  lastTransitionTime: ago(30),
} as const;

export const odd = {
  regionhealths: [
    region(FROM, {
      verdict: 'Unreachable',
      message: HOSTILE_TEXT,
      quorum: {
        required: 2,
        available: 1,
        views: [
          { name: 'this cluster', standing: 'Counts', verdict: 'Unreachable', message: HOSTILE_TEXT },
          { name: 'us-east', standing: 'CutOff', message: 'it reaches no region at all' },
          { name: 'o'.repeat(63), standing: 'Unreadable', message: HOSTILE_TEXT },
        ],
      },
    }),
    region(TO),
  ],
  drscenarios: [
    scenario(LONG, {
      spec: { source: { region: FROM }, recovery: { region: TO } },
      status: { activeRegion: FROM, volumes: [{ claim: CLAIM, strategy: 'Exclude', reason: HOSTILE_TEXT }] },
      conditions: [denied],
    }),
  ],
  drexecutions: [runs, failed],
  recoverypoints: [],
};
