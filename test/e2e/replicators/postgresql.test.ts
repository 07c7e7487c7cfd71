/** Moves an application whose PostgreSQL servers are outside Kubernetes. The lab runs the example's Jobs as processes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadAll } from 'js-yaml';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { isFields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { aDeployment, BOTH_WAYS, removeFromRegions, type Scenario, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';
import { EXAMPLE, type Host, startHosts } from './postgresql-hosts.ts';

const [NAMESPACE, JOBS] = ['ledger', 'ledger-dr'];
const KEY = { namespace: 'ledger-scenario', name: 'ledger' };
let lab: Lab;
let antipode: Antipode;
let scenario: Scenario;
let west: Host;
let north: Host;

/** The lab runs only Pods with certain labels, with literal variables and with files below their working directory. */
async function installExample(region: Lab['source'], { jobEnvironment }: Host) {
  await apply(region, loadAll(readFileSync(join(EXAMPLE, 'template.yaml'), 'utf8')).filter(isFields));
  const container = {
    name: 'replicator',
    command: ['sh', '-c', 'replicator.sh >response'],
    workingDir: '/job',
    terminationMessagePath: '/job/response',
    envFrom: null,
    env: Object.entries(jobEnvironment).map(([name, value]) => ({ name, value })),
  };
  const template = {
    metadata: { labels: { 'antipode.dev/drill-probe': 'ledger' } },
    spec: { containers: [container] },
  };
  await region.kubectl(['-n', JOBS, 'patch', 'podtemplate/replicator', '-p', JSON.stringify({ template })]);
}

async function untilReplicating(region: Lab['source']) {
  await scenario.untilProtectedIn(region);
  await scenario.until('replicating', ({ replicators = [] }) =>
    replicators.some(({ state, primary }) => state === 'Replicating' && primary === region.name),
  );
}

/** The fence does not stop this client, so only the demotion does. */
async function expectLosslessMove(kind: 'Switchover' | 'Failback', name: string, from: Host, to: Host) {
  const acknowledged: string[] = [];
  const writing = waitFor({ what: 'the demotion', seconds: 180, every: 50 }, () => {
    const entry = `${name}-${acknowledged.length}`;
    return from.write(entry).then(() => void acknowledged.push(entry), String);
  });

  const status = await scenario.execute(name, { kind });

  expect(status, status.message).toMatchObject({ phase: 'Succeeded', report: { achievedRpoMillis: 0 } });
  await writing;
  expect(acknowledged.length).toBeGreaterThan(0);
  expect(await to.entries()).toEqual(expect.arrayContaining(acknowledged));
  await expect(from.write('refused')).rejects.toThrow('read-only');
  await to.write(`after-${name}`);
}

beforeAll(async () => {
  lab = await getLab();
  [west, north] = await startHosts();
  antipode = await installOn(lab, BOTH_WAYS);
  scenario = scenarioOn(lab, antipode, KEY);
  await installExample(lab.source, west);
  await installExample(lab.recovery, north);
  await apply(lab.source, [aNamespace(NAMESPACE), aDeployment(NAMESPACE, 'web')]);
  const spec = {
    objectives: { rpo: '1h', rto: '10m' },
    replication: { replicators: [{ name: 'ledger', job: { template: `${JOBS}/replicator` } }] },
  };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [NAMESPACE], spec }),
  ]);
  await untilReplicating(lab.source);
});

afterAll(async () => {
  try {
    await antipode?.remove();
    await removeFromRegions(lab, [NAMESPACE, JOBS]);
  } finally {
    await Promise.all([west?.remove(), north?.remove()]);
  }
});

test('a switchover and a failback lose no acknowledged write, and need no new copy', async () => {
  await expectLosslessMove('Switchover', 'over', west, north);
  await untilReplicating(lab.recovery);
  await expectLosslessMove('Failback', 'back', north, west);
  await untilReplicating(lab.source);

  expect([...west.replaced(), ...north.replaced()]).toEqual([]);
});

test('a failover from a killed primary reports at least the actual loss', async () => {
  await north.disconnect();
  await west.write('unreplicated');
  const writtenAt = Date.now();
  await Promise.all([west.kill(), lab.source.kill()]);
  const killedAt = Date.now();

  const { phase, message, plan, report } = await scenario.execute('lost', { kind: 'Failover' });

  expect(phase, message).toBe('Succeeded');
  expect(await north.entries()).toContain('after-over');
  expect(await north.entries()).not.toContain('unreplicated');
  expect(Date.parse(plan?.replicators?.[0]?.safeAsOf ?? '')).toBeLessThan(writtenAt);
  expect(report?.replicators?.[0]?.lostMillis).toBeGreaterThanOrEqual(killedAt - writtenAt);
  await north.write('after-lost');
});

test('the old primary is rebuilt, takes over again, and its unreplicated writes are kept', async () => {
  await west.start();
  await lab.source.start();
  await untilReplicating(lab.recovery);
  expect(await west.entries()).toEqual(await north.entries());

  await expectLosslessMove('Failback', 'return', north, west);

  expect(west.replaced()).toHaveLength(1);
  const query = 'echo "SELECT * FROM entries" | postgres --single -D data.replaced-* postgres';
  expect(await west.run('sh', '-c', query)).toContain('unreplicated');
});
