import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { verification } from '../../../api/v1alpha1/dr-scenario-verification.ts';
import { checkStep } from '../../executions/plan.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { withStoppedDatabases } from './guarantee.ts';
import { type CoverageFacts, coverageGaps, planCoverage } from './test-coverage.ts';

const uploads: PointVolume = { claim: 'PersistentVolumeClaim/shop/data', strategy: 'Mover', reason: '' };
const database = {
  ...uploads,
  databases: [{ profile: 'mysql', pod: 'db-0', container: 'db', mounts: [], paths: [], fingerprint: [] }],
};
const specWith = (checks: readonly object[] = []) => ({
  verification: verification.parse({ checks }),
});
const plan = (facts: Partial<CoverageFacts>) =>
  planCoverage({
    volumes: [database],
    omitted: [],
    renamed: [],
    isStarted: () => true,
    spec: specWith(),
    ...facts,
  });
const custom = (spec: object) => ({
  ...anObject('Pod', 'shop/x', { spec }),
  apiVersion: 'example.com/v1',
  kind: 'Thing',
});
const mounting = (claimName: string) =>
  anObject('Pod', 'shop/db-0', {
    metadata: { labels: { app: 'db' } },
    spec: { volumes: [{ persistentVolumeClaim: { claimName } }] },
  });
const execIn = (app: string) =>
  specWith([{ name: 'a', exec: { namespace: 'shop', podSelector: { app }, command: ['true'] } }]);

test.each<[string, Partial<CoverageFacts>, number, number]>([
  ['a database', {}, 1, 0],
  ['a database on two PVCs', { volumes: [database, { ...database, claim: `${uploads.claim}-wal` }] }, 1, 0],
  ['plain files', { volumes: [uploads] }, 0, 0],
  ['a database that was stopped', { volumes: [withStoppedDatabases(uploads, [database])] }, 0, 1],
  ['a database that nothing starts', { isStarted: () => false }, 0, 1],
  ['a renamed workload whose database is read', { renamed: [mounting('data')] }, 1, 0],
  ['a renamed workload beside that database', { renamed: [mounting('other')] }, 1, 1],
  ['a renamed workload with a check of its own', { renamed: [mounting('other')], spec: execIn('db') }, 1, 0],
  ['a renamed workload with a check of another', { renamed: [mounting('other')], spec: execIn('web') }, 1, 1],
  [
    'an omitted Pod on a file server',
    { omitted: [anObject('Pod', 'shop/x', { spec: { volumes: [{ nfs: {} }] } })] },
    1,
    1,
  ],
  ['an omitted custom resource with storage', { omitted: [custom({ nodes: [{ storage: {} }] })] }, 1, 1],
  ['an omitted custom resource without', { omitted: [custom({ secretName: 'tls' })] }, 1, 0],
])('plans the checks and gaps for %s', (_what, facts, checks, gaps) => {
  expect([plan(facts)?.checks.length, plan(facts)?.gaps.length]).toEqual([checks, gaps]);
});

test.each([
  ['Succeeded', 0],
  ['Skipped', 1],
] as const)('a check that is %s leaves %i gaps', (phase, gaps) => {
  const data = plan({});

  expect(coverageGaps({ data }, [{ ...checkStep(data?.checks[0] ?? ''), phase }])).toHaveLength(gaps);
});
