/**
 * Other people's operators run in the source region only. With the smallest scenarios, their applications are tested,
 * moved, moved back and failed over under writes. The folder OPERATORS has a manifest for each operator to run.
 */
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { APPLICATIONS, type Application } from './operators/applications.ts';
import { writeTo } from './operators/writer.ts';
import { makeSite, type Site, untilSourceIs } from './site.ts';
import { POLLING } from './store.ts';

const timeout = 1_800_000;
const chosen = Object.entries(APPLICATIONS).filter(([name]) =>
  existsSync(`${process.env['OPERATORS']}/${name}.yaml`),
);
const applications = chosen.map(([, application]) => application);
const scenarios = applications.flatMap(({ namespaces }) => namespaces);
const writers = new Map<Application, ReturnType<typeof writeTo>>();
let site: Site;

const region = async (command: string) =>
  console.log(await site.run(`kubectl dr region ${command} -n dr --only ${scenarios.join(',')} 2>&1`));
const until = async (...conditions: string[]) => {
  for (const condition of conditions)
    await waitFor({ what: `the scenarios to be ${condition}`, seconds: 900, every: 3000 }, () =>
      site.run(`kubectl -n dr wait --for=condition=${condition} drs ${scenarios.join(' ')}`),
    );
};
const newest = async (kind: string, scenario: string) => {
  const { items } = JSON.parse(
    await site.run('kubectl -n dr get drx --sort-by=.metadata.creationTimestamp -o json'),
  );
  return items.findLast(
    ({ spec }: { spec: Record<string, string> }) => spec['scenario'] === scenario && spec['kind'] === kind,
  ).status;
};

/** @returns the applications' running Pods, each with its restarts */
async function podsIn(cluster: Cluster): Promise<string[]> {
  const columns =
    '.metadata.namespace,.metadata.name,.metadata.uid,.status.containerStatuses[*].restartCount';
  const lines = await cluster.kubectl([
    ...'get pods -A --no-headers --field-selector=status.phase=Running'.split(' '),
    `-o=custom-columns=${columns.replaceAll(/^|,/g, '$&X:')}`,
  ]);
  const pods = lines.split('\n').map((line) => line.replaceAll(/ +/g, ' '));
  return pods.filter(
    (pod) =>
      applications.some(({ namespaces }) => pod.startsWith(`${namespaces[0]} `)) &&
      !pod.includes(' antipode-'),
  );
}

async function untilWorkingIn(cluster: Cluster): Promise<void> {
  for (const { acknowledged } of writers.values()) {
    const enough = acknowledged.length + 8;
    await expect.poll(() => acknowledged.length, POLLING).toBeGreaterThan(enough);
  }
  for (const { expectWorking } of applications) await expectWorking?.(cluster);
}

/** @returns the acknowledged records that the region lacks */
async function lostIn(cluster: Cluster, application: Application): Promise<number[]> {
  const readable = Date.now() - (application.unsavedMillis ?? 0);
  const acknowledged = (writers.get(application)?.acknowledged ?? []).filter((record) => record < readable);
  const kept = new Set(await (await application.recordsIn?.(cluster))?.read());
  const lost = acknowledged.filter((record) => !kept.has(record));
  console.log(application.namespaces[0], { acknowledged: acknowledged.length, lost: lost.length });
  return lost;
}

async function expectPlannedMove(command: string, target: Cluster): Promise<void> {
  await region(`${command} eu-west --yes`);
  const pods = await podsIn(target);

  await untilWorkingIn(target);
  await until('Fenced', 'Ready', 'Feasible');
  for (const application of applications) expect.soft(await lostIn(target, application)).toEqual([]);
  expect(await podsIn(target)).toEqual(pods);
}

beforeAll(async () => {
  if (chosen.length === 0) throw new Error('Set OPERATORS to a folder with a manifest such as redis.yaml.');
  site = await makeSite('apart');
  for (const [name] of chosen) await bash(`hack/kind/operators/up.sh ${name}`);
  for (const section of ['1', '2']) await site.follow('quick-start', section);
  const { source, recovery } = site.clusters;
  for (const application of applications)
    if (application.recordsIn)
      writers.set(application, writeTo(await Promise.all([source, recovery].map(application.recordsIn))));
}, 5_400_000);
afterAll(async () => {
  for (const writer of writers.values()) await writer.stop();
  await site?.remove();
}, 300_000);

test('the smallest scenarios protect them', { timeout }, async () => {
  await untilWorkingIn(site.clusters.source);
  for (const name of scenarios) {
    const spec = {
      source: { region: 'eu-west' },
      recovery: { region: 'eu-north' },
      objectives: { rpo: '15m', rto: '15m' },
      resources: { namespaces: [name] },
    };
    const scenario = { apiVersion: 'antipode.dev/v1alpha1', kind: 'DRScenario', metadata: { name }, spec };
    await site.clusters.objective.kubectl(['-n', 'dr', 'apply', '-f', '-'], {
      input: JSON.stringify(scenario),
    });
  }

  await until('Ready', 'Feasible');
  const phases = await site.run('kubectl -n dr get drs -o jsonpath={.items[*].status.phase}');
  expect(phases.split(' ')).toEqual(scenarios.map(() => 'Protected'));
});

test('their DR tests pass, and leave nothing', { timeout }, async () => {
  await region('test eu-west');

  for (const name of scenarios) expect.soft((await newest('Test', name)).phase, name).toBe('Succeeded');
  expect(await site.run('kubectl --context eu-north get ns -o name')).not.toMatch(/drill-/);
});

test('a switchover keeps every acknowledged write, and no Pod restarts afterwards', { timeout }, () =>
  expectPlannedMove('switchover', site.clusters.recovery),
);

test('so does the failback', { timeout }, () => expectPlannedMove('failback', site.clusters.source));

test('a failover loses no more than it reports', { timeout }, async () => {
  const { source, recovery } = site.clusters;
  await source.kill();
  const killed = Date.now();
  await untilSourceIs(site.clusters, 'Failed');

  await region('failover eu-west --yes');
  const pods = await podsIn(recovery);

  await untilWorkingIn(recovery);
  for (const application of applications) {
    const lost = await lostIn(recovery, application);
    const { achievedRpoMillis } = (await newest('Failover', application.namespaces[0])).report;
    expect.soft(lost.filter((record) => record > killed)).toEqual([]);
    expect
      .soft(killed - Math.min(killed, ...lost))
      .toBeLessThanOrEqual(achievedRpoMillis + (application.unsavedMillis ?? 0));
  }
  expect(await podsIn(recovery)).toEqual(pods);
});
