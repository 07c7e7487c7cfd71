/**
 * Real databases under writes, protected by the built-in profiles alone. Each application runs by itself;
 * `ANTIPODE_APPLICATIONS=etcd,redis` runs only those, together.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash, bashWithLibrary } from '../../hack/kind/bash.ts';
import { addressOf, startNode } from '../../hack/kind/clusters.ts';
import type { Clusters } from '../../hack/lab/types.ts';
import type { DRExecutionStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import { findCondition } from '../../src/domain/base/conditions.ts';
import { APPLICATIONS, type Application } from './databases/applications.ts';
import { Deployment } from './databases/deployment.ts';
import { makeSite, type Site, untilSourceIs } from './site.ts';

const timeout = 1_800_000;
const chosen = process.env['ANTIPODE_APPLICATIONS']?.split(',');
const GROUPS =
  chosen === undefined
    ? APPLICATIONS.map((one) => [one])
    : [APPLICATIONS.filter(({ name }) => chosen.includes(name))];
const DAMAGE = [
  ['emptied', '/spec/template/spec/initContainers/0/command/2', 'rm -rf /data/*; chown 65534 /data'],
  ['hidden under another name', '/spec/template/spec/containers/0/env/0/value', '/data/other'],
];

let site: Site;
let clusters: Clusters;

beforeAll(async () => {
  site = await makeSite('apart');
  ({ clusters } = site);
  await bash(
    'hack/kind/local-path.sh && hack/kind/databases/up.sh && hack/kind/databases/stagger-snapshots.sh',
  );
  for (const section of ['1', '2']) await site.follow('quick-start', section);
  const soon = JSON.stringify({ spec: { failure: { recoverAfter: '20s' } } });
  await clusters.objective.kubectl(['patch', `rh/${clusters.source.name}`, '--type=merge', '-p', soon]);
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

const dr = (command: string) => site.run(`node dist/cli/main.js ${command} -n dr --context objective`);

async function isProtected(deployment: Deployment): Promise<void> {
  const { name, profile, replicas = 1, hasSnapshots, isCompared } = deployment.application;
  const { volumes = [] } = await deployment.untilProtectedIn(clusters.recovery);

  const own = volumes.filter(({ claim }) => claim.includes('/data-db-'));
  console.log(
    name,
    own.map(({ consistency, pausedMillis = 0 }) => `${consistency}, paused ${pausedMillis} ms`),
  );
  const locked = { warning: expect.stringContaining('no mariadb-backup') };
  const fallback = name === 'mysql-local' && locked;
  expect(own.map(({ database }) => database)).toEqual(
    Array.from({ length: replicas }, () => ({ profile, ...fallback })),
  );
  expect(own.some(({ pausedMillis = 0 }) => pausedMillis > 0)).toBe(name === 'mysql-local');
  const needsNothing = hasSnapshots && ['etcd', 'postgresql', 'rabbitmq', 'sqlite'].includes(profile);
  expect(new Set(own.map(({ consistency }) => consistency))).toEqual(
    new Set([needsNothing ? 'Crash' : 'Application']),
  );
  // Redis reports the time of its flush instead of its snapshot.
  if (!isCompared || profile === 'redis') return;
  const instants = own.map(({ instant = '' }) => Date.parse(instant));
  expect(Math.max(...instants) - Math.min(...instants)).toBeGreaterThanOrEqual(2000 * (replicas - 1));
}

function expectServed({ phase, message, conditions }: DRExecutionStatus, { isCompared }: Application): void {
  expect(phase, message).toBe('Succeeded');
  expect(findCondition(conditions, 'Serving')).toMatchObject(
    isCompared ? { reason: 'ApplicationServes' } : { status: 'True' },
  );
}

async function restoresInPlace(
  deployment: Deployment,
  { name, mistake = 'true' }: Application,
): Promise<void> {
  const [before, undisturbed] = [Date.now(), await deployment.disruptions()];
  await dr(`capture ${name}`);
  await isProtected(deployment);
  const point = new Date();
  expect(await deployment.disruptions()).toEqual(undisturbed);
  await deployment.inServer(mistake);
  const later = (await deployment.untilWritten(20)).slice(-20);
  const pvcs = deployment.members.map((pod) => `pvc/${name}/data-${pod}`).join(' ');

  const started = await dr(
    `restore ${name} ${pvcs} --at ${point.toISOString()} --in-place --yes --no-wait -o json`,
  );
  const { phase, message, steps = [] } = await deployment.untilFinished(JSON.parse(started).execution.name);

  expect(phase, message).toBe('Succeeded');
  expect(steps.find(({ kind }) => kind === 'Verify')?.phase).toBe('Succeeded');
  const missing = await deployment.missingIn(clusters.source);
  deployment.discard(missing);
  const startedAt = Date.parse(steps.find(({ kind }) => kind === 'Start')?.startedAt ?? '');
  expect(missing).toEqual(expect.arrayContaining(later));
  expect(missing.filter(({ at }) => !(at >= before && at < startedAt))).toEqual([]);
}

describe.each(GROUPS.map((group) => [group.map(({ name }) => name).join(', '), group] as const))(
  '%s',
  (_names, group) => {
    const compared = group.filter(({ isCompared }) => isCompared);
    // Once for each profile's own engine is enough.
    const damaged = group.filter(({ engine, profile }) => engine === profile);
    let deployments: readonly Deployment[] = [];

    /** Lets every application finish before a failure is thrown. */
    async function forEach(
      work: (deployment: Deployment, application: Application) => Promise<void>,
      among: readonly Application[] = group,
    ) {
      const results = await Promise.allSettled(
        deployments
          .filter(({ application }) => among.includes(application))
          .map((one) => work(one, one.application)),
      );
      for (const result of results) if (result.status === 'rejected') throw result.reason;
    }
    beforeAll(() => {
      deployments = group.map((one) => new Deployment(one, clusters));
      return forEach((deployment) => deployment.install());
    }, timeout);
    afterAll(() => forEach((deployment) => deployment.remove()), timeout);

    test('is recognised and protected', { timeout }, () => forEach(isProtected));

    test('a DR test reads the data of every member', { timeout }, () =>
      forEach(async (deployment, { name, replicas = 1 }) => {
        const { conditions, steps = [], message } = await deployment.execute('Test');

        const checks = steps.filter(({ kind }) => kind === 'Check');
        console.log(name, message, checks[0]?.message);
        expect(findCondition(conditions, 'Complete')?.reason).toBe('Proven');
        expect(checks).toHaveLength(replicas);
      }),
    );

    test.each(compared.length > 0 ? [{ among: compared }] : [])(
      'a capture disturbs no member, and its restore in place gives all the same records',
      { timeout },
      ({ among }) => forEach(restoresInPlace, among),
    );

    test.each(damaged.length > 0 ? DAMAGE : [])(
      'a DR test fails if the data is %s',
      { timeout },
      (_how, path, value) =>
        forEach(async (deployment, { name }) => {
          const transform = {
            name: 'damage',
            match: "object.kind == 'StatefulSet'",
            patch: [{ op: 'replace', path, value: JSON.stringify(value) }],
          };
          await deployment.patch({ replication: { transforms: [transform] } });

          const { steps = [] } = await deployment.execute('Test');

          await deployment.patch({ replication: { transforms: [] } });
          const failed = steps.filter(({ phase }) => phase === 'Failed');
          console.log(name, failed[0]?.message);
          // Empty members may not form a cluster, in which case their data is not read.
          expect(new Set(failed.map(({ kind }) => kind))).toBeOneOf([
            new Set(['Verify']),
            new Set(['Check']),
          ]);
        }, damaged),
    );

    test.each([
      ['Switchover', 'recovery'],
      ['Failback', 'source'],
    ] as const)('a %s loses nothing', { timeout }, (kind, target) =>
      forEach(async (deployment, application) => {
        await deployment.untilProtectedIn(clusters[target]);

        const status = await deployment.execute(kind);

        const { message, report } = status;
        console.log(application.name, message);
        expectServed(status, application);
        expect(await deployment.missingIn(clusters[target])).toEqual([]);
        expect(report?.warnings.filter((warning) => warning.includes('ms apart'))).toEqual([]);
      }),
    );

    test('a killed region loses no more than the report says', { timeout }, async ({ onTestFinished }) => {
      const { source, recovery } = clusters;
      const address = await addressOf(source.name);
      await forEach(isProtected);
      await source.kill();
      onTestFinished(async () => {
        await startNode(source.name, address);
        await untilSourceIs(clusters, 'Healthy');
      }, timeout);
      await untilSourceIs(clusters, 'Failed');

      await forEach(async (deployment, application) => {
        const status = await deployment.execute('Failover');

        const { report, plan } = status;
        expectServed(status, application);
        const missing = await deployment.missingIn(recovery);
        const actual = (missing.at(-1)?.at ?? 0) - (missing[0]?.at ?? 0);
        console.log(application.name, { actual, reported: report?.achievedRpoMillis, took: report?.took });
        expect(report?.achievedRpoMillis).toBeGreaterThanOrEqual(actual);
        expect(missing.filter(({ at }) => at < Date.parse(plan?.pointCapturedAt ?? ''))).toEqual([]);
      });
    });
  },
);

describe.each(GROUPS.flat().filter(({ name }) => name === 'mysql-local'))(
  'the lock of $name',
  (application) => {
    const DEADLINE_SECONDS = 30;
    const signalOperator = (signal: string) =>
      bashWithLibrary(
        `"$RUNTIME" exec objective-control-plane pkill -${signal} -f '^/usr/local/bin/node .*dist/main.js'`,
      );
    let deployment: Deployment;

    beforeAll(async () => {
      deployment = new Deployment(
        { ...application, name: `${application.name}-lock`, nodePort: application.nodePort + 20 },
        clusters,
      );
      await deployment.install();
      const profiles = [{ name: application.profile, maxHold: `${DEADLINE_SECONDS}s` }];
      await deployment.patch({ objectives: { rpo: '1m' }, replication: { databases: { profiles } } });
      await deployment.untilProtectedIn(clusters.recovery);
    }, timeout);
    afterAll(() => deployment.remove(), timeout);

    // A stopped process keeps its connection open, like an operator that is cut off.
    test.each([
      ['KILL', 0, DEADLINE_SECONDS / 2],
      ['STOP', DEADLINE_SECONDS / 2, DEADLINE_SECONDS + 2],
    ])('ends when the operator gets SIG%s', { timeout }, async (signal, least, most) => {
      // `held` runs cat while it waits.
      await waitFor({ what: 'the lock', seconds: 600, every: 200 }, () =>
        deployment.inServer('grep -qsx cat /proc/[0-9]*/comm'),
      );
      await signalOperator(signal);
      const since = Date.now();

      const written = await deployment.untilWritten(1);

      if (signal === 'STOP') await signalOperator('CONT');
      const paused = ((written.find(({ at }) => at > since)?.at ?? 0) - since) / 1000;
      console.log(application.name, signal, { paused });
      expect(paused).toBeGreaterThan(least);
      expect(paused).toBeLessThan(most);
    });
  },
);
