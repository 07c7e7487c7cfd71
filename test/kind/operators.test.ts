/**
 * Other people's operators run in the source region only. With the smallest scenarios, their applications are tested,
 * moved, moved back and failed over under writes. The folder OPERATORS has a manifest for each operator to run.
 */
import { existsSync } from 'node:fs';
import { inspect } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { APPLICATIONS, type Application } from './operators/applications.ts';
import { writeTo } from './operators/writer.ts';
import { makeSite, type Site, untilSourceIs } from './site.ts';

const timeout = 2_400_000;
/** An application that could not be installed or moved is left out of the later tests. */
const remaining = new Map(
  Object.entries(APPLICATIONS).filter(([name]) => existsSync(`${process.env['OPERATORS']}/${name}.yaml`)),
);
const writers = new Map<Application, ReturnType<typeof writeTo>>();
let site: Site;
let uninstalled: readonly string[] = [];

/** Runs `work` for all applications at once, so that one's failure does not hide the others. @returns the failures */
async function forEach(
  work: (application: Application, name: string) => Promise<unknown>,
): Promise<string[]> {
  const failures = await Promise.all(
    [...remaining].map(([name, application]) =>
      work(application, name).then(
        () => [],
        (error: unknown) => [`${name}: ${inspect(error)}`],
      ),
    ),
  );
  for (const failure of failures.flat()) console.log(failure);
  return failures.flat();
}

/** Leaves the application out of the later tests if `work` fails. */
const essential = (name: string, work: Promise<unknown>) =>
  work.catch((error: unknown) => {
    remaining.delete(name);
    throw error;
  });

/** @returns the command's output. If it fails, so does the test, but only at its end. */
async function region(command: string): Promise<string> {
  const scenarios = [...remaining.values()].flatMap(({ namespaces }) => namespaces);
  if (scenarios.length === 0) throw new Error('No application is left.');
  const output = await site.run(
    `kubectl dr region ${command} -n dr --only ${scenarios.join(',')} 2>&1 || echo "exited with $?"`,
  );
  console.log(output);
  expect.soft(/^exited with \d+$/m.exec(output)?.[0], command).toBeUndefined();
  return output;
}

async function until({ namespaces }: Application, ...states: string[]): Promise<void> {
  for (const state of states)
    await site.run(`kubectl -n dr wait --timeout=10m --for=${state} drs ${namespaces.join(' ')}`);
  console.log(new Date().toISOString(), namespaces[0], states.join(' '));
}
const PROTECTED = ['condition=Ready', 'condition=Feasible'];

async function newest(kind: string, scenario: string) {
  const { items } = JSON.parse(
    await site.run('kubectl -n dr get drx --sort-by=.metadata.creationTimestamp -o json'),
  );
  return items.findLast(
    ({ spec }: { spec: Record<string, string> }) => spec['scenario'] === scenario && spec['kind'] === kind,
  ).status;
}

async function expectActiveIn({ name }: Cluster, { namespaces }: Application): Promise<void> {
  const state = `jsonpath={.status.activeRegion}=${name}`;
  await site.run(`kubectl -n dr wait --timeout=1m --for=${state} drs ${namespaces.join(' ')}`);
}

/** @returns the application's running Pods, each with its restarts */
async function podsIn(cluster: Cluster, { namespaces }: Application): Promise<string[]> {
  const lines = await cluster.kubectl([
    ...`-n ${namespaces[0]} get pods --no-headers --field-selector=status.phase=Running`.split(' '),
    '-o=custom-columns=NAME:.metadata.name,UID:.metadata.uid,RESTARTS:.status.containerStatuses[*].restartCount',
  ]);
  const pods = lines.split('\n').map((line) => line.replaceAll(/ +/g, ' '));
  return pods.filter((pod) => !pod.startsWith('antipode-'));
}

async function untilWorkingIn(cluster: Cluster, application: Application, seconds = 240): Promise<void> {
  const { acknowledged } = writers.get(application) ?? {};
  if (acknowledged !== undefined) {
    const enough = acknowledged.length + 8;
    await waitFor({ what: 'acknowledged writes', seconds }, async () => acknowledged[enough]);
  }
  await application.expectWorking?.(cluster);
}

const counted = new Map<Application, Set<number>>();

/** @returns the acknowledged records that the region lacks, without those that an earlier operation has lost */
async function lostIn(cluster: Cluster, application: Application): Promise<number[]> {
  const readable = Date.now() - (application.unsavedMillis ?? 0);
  const acknowledged = (writers.get(application)?.acknowledged ?? []).filter((record) => record < readable);
  const kept = new Set(await (await application.recordsIn?.(cluster))?.read());
  const earlier = counted.get(application) ?? new Set();
  const lost = acknowledged.filter((record) => !kept.has(record) && !earlier.has(record));
  counted.set(application, new Set([...earlier, ...lost]));
  const counts = { acknowledged: acknowledged.length, lost: lost.length };
  console.log(application.namespaces[0], counts, lost.length === 0 ? '' : [lost[0], lost.at(-1)]);
  return lost;
}

async function expectPlannedMove(command: string, target: Cluster): Promise<void> {
  const output = await region(`${command} eu-west --yes`);

  expect.soft(/^ +lost +(.*)$/m.exec(output)?.[1], 'the reported loss').toBe('nothing');
  const failures = await forEach(async (application, name) => {
    await essential(name, expectActiveIn(target, application));
    const pods = await podsIn(target, application);
    await untilWorkingIn(target, application);
    try {
      // The next move needs this, and a late restart or loss has time to happen.
      await until(application, 'condition=Fenced', ...PROTECTED);
    } finally {
      expect.soft(await podsIn(target, application), `${name}: Pods`).toEqual(pods);
      expect.soft(await lostIn(target, application), `${name}: lost records`).toEqual([]);
    }
  });
  expect(failures).toEqual([]);
}

beforeAll(async () => {
  if (remaining.size === 0) throw new Error('Set OPERATORS to a folder with a manifest such as redis.yaml.');
  site = await makeSite('apart');
  await bash('hack/kind/share-cpu.sh');
  [uninstalled] = await Promise.all([
    forEach((_, name) => essential(name, bash(`hack/kind/operators/up.sh ${name}`))),
    site.follow('quick-start', '1'),
  ]);
  await site.follow('quick-start', '2');
  const { source, recovery } = site.clusters;
  for (const application of remaining.values()) {
    const { recordsIn, pauseMillis } = application;
    if (recordsIn)
      writers.set(application, writeTo(await Promise.all([source, recovery].map(recordsIn)), pauseMillis));
  }
}, 5_400_000);
afterAll(async () => {
  await Promise.all([...writers.values()].map((writer) => writer.stop()));
  await site?.remove();
}, 300_000);

async function protect(application: Application): Promise<void> {
  for (const name of application.namespaces) {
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
}

test('the smallest scenarios protect them', { timeout }, async () => {
  const { source } = site.clusters;
  const broken = await forEach((application, name) =>
    essential(name, untilWorkingIn(source, application, 600)),
  );

  const undeclared = await forEach((application, name) => essential(name, protect(application)));
  const unprotected = await forEach(async (application, name) => {
    await essential(name, until(application, ...PROTECTED));
    await until(application, 'jsonpath={.status.phase}=Protected');
  });

  expect([...uninstalled, ...broken, ...undeclared, ...unprotected]).toEqual([]);
});

test('their DR tests pass, and leave nothing', { timeout }, async () => {
  await region('test eu-west');

  const failures = await forEach(async ({ namespaces, testedInstances }) => {
    for (const name of namespaces) expect.soft((await newest('Test', name)).phase, name).toBe('Succeeded');
    if (testedInstances === undefined) return;
    expect((await newest('Test', namespaces[0])).conditions).toContainEqual(
      expect.objectContaining({
        reason: 'Proven',
        message: expect.stringContaining(`the data of ${testedInstances} database instances was read`),
      }),
    );
  });
  expect.soft(failures).toEqual([]);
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

  const failures = await forEach(async (application, name) => {
    const pods = await podsIn(recovery, application);
    await untilWorkingIn(recovery, application);
    const lost = await lostIn(recovery, application);
    const { achievedRpoMillis } = (await newest('Failover', application.namespaces[0])).report;
    const late = lost.filter((record) => record > killed);
    expect.soft(late, `${name}: records lost after the kill`).toEqual([]);
    // The kill returns up to a second after the last acknowledged write.
    expect
      .soft(Math.max(...lost) - Math.min(...lost), `${name}: actual loss`)
      .toBeLessThanOrEqual(achievedRpoMillis + (application.unsavedMillis ?? 0));
    expect.soft(await podsIn(recovery, application), `${name}: Pods`).toEqual(pods);
  });
  expect(failures).toEqual([]);
});
