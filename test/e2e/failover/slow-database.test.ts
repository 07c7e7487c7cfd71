/** Tests a database that is slow to become ready: its dependents wait, and everything else is restored. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { untilExecuted } from '../../../hack/harness/executions.ts';
import { readOwn } from '../../../hack/harness/read.ts';
import { deployShop, loadShop, type Shop } from '../../../hack/harness/shop.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  installOn,
  isProtected,
  untilScenario,
} from '../support/antipode.ts';

const KEY = { namespace: 'slow-dr', scenario: 'shop' };
/** The database needs a node with this label. At first only the source has one. */
const DISK = 'test.example.com/disk';
let lab: Lab;
let antipode: Antipode;
let shop: Shop;

const label = (cluster: LabCluster, value: string) =>
  cluster.kubectl(['label', 'nodes', '--all', '--overwrite', value]);

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  shop = await loadShop('slow');
  await label(lab.source, `${DISK}=fast`);
  await deployShop(lab.source, shop);
  const [front, data] = shop.namespaces;
  const patch = { spec: { template: { spec: { nodeSelector: { [DISK]: 'fast' } } } } };
  await lab.source.kubectl(['-n', data, 'patch', 'statefulset', 'db', '-p', JSON.stringify(patch)]);
  await lab.source.kubectl(['-n', data, 'rollout', 'status', 'statefulset/db', '--timeout=180s']);
  const edges = [{ before: `StatefulSet/${data}/db`, after: `Deployment/${front}/orders` }];
  const scenario = aScenario(lab, {
    namespace: KEY.namespace,
    name: KEY.scenario,
    namespaces: shop.namespaces,
    spec: { dependencies: { edges }, replication: { volumes: { strategy: 'Exclude' } } },
  });
  await apply(lab.objective, [aNamespace(KEY.namespace), scenario]);
  await untilScenario(lab, antipode, { ...KEY, name: KEY.scenario }, 'Protected', isProtected);
}, 900_000);

afterAll(async () => {
  await label(lab.recovery, `${DISK}-`);
  await label(lab.source, `${DISK}-`);
  await antipode?.remove();
});

const namesIn = async (namespace: string): Promise<readonly string[]> =>
  (
    await lab.recovery.kubectl([
      '-n',
      namespace,
      'get',
      'deployments,statefulsets',
      '-o',
      'name',
      '--ignore-not-found',
    ])
  )
    .split('\n')
    .filter((name) => name !== '');

const control = (changes: object) => {
  const patch = JSON.stringify({ spec: { control: changes } });
  return lab.objective.kubectl(['-n', KEY.namespace, 'patch', 'drx', 'slow', '--type', 'merge', '-p', patch]);
};

async function execution(): Promise<DRExecutionStatus> {
  const text = await readOwn(lab.objective, 'drexecutions', KEY.namespace, 'slow');
  const { status: found = {} }: { status?: DRExecutionStatus } = JSON.parse(text);
  return found;
}

const phaseOf = ({ steps = [] }: DRExecutionStatus, id: string) =>
  steps.find((step) => step.id === id)?.phase;

describe('a database that is slow to become ready', () => {
  it('delays only its dependents, which a pause can delay further', async () => {
    const [front, data] = shop.namespaces;
    await apply(lab.objective, [
      {
        apiVersion: 'antipode.dev/v1alpha1',
        kind: 'DRExecution',
        metadata: { name: 'slow', namespace: KEY.namespace },
        spec: { scenario: KEY.scenario, kind: 'Failover' },
      },
    ]);
    // Units that do not depend on the database are fully recovered while it is still not ready.
    await waitFor(
      { what: 'the queue and redis to be ready, and the database to exist', seconds: 180 },
      async () => {
        if (!(await namesIn(data)).includes('statefulset.apps/db')) return undefined;
        await lab.recovery.kubectl(['-n', data, 'rollout', 'status', 'deployment/redis', '--timeout=1s']);
        return lab.recovery.kubectl(['-n', data, 'rollout', 'status', 'statefulset/queue', '--timeout=1s']);
      },
    );
    const early = await namesIn(front);
    // The shared ConfigMap names the database host, so all five services wait. `orders` also has an explicit edge.
    expect(early).not.toContain('deployment.apps/orders');

    // An administrator may want to inspect the database before anything writes to it.
    await control({ paused: true });
    await label(lab.recovery, `${DISK}=fast`);
    const held = await waitFor({ what: 'the database to be restored', seconds: 180 }, async () => {
      const seen = await execution();
      return phaseOf(seen, `restore/StatefulSet.apps/${data}/db`) === 'Succeeded' ? seen : undefined;
    });
    expect(held.message).toContain('paused on request');
    expect(phaseOf(held, `restore/Deployment.apps/${front}/orders`)).toBe('Pending');
    await control({ paused: false });
    const { status } = await untilExecuted(lab.objective, KEY, 180);
    expect(status.phase).toBe('Succeeded');
    const steps = new Map((status.steps ?? []).map((step) => [step.id, step]));
    const database = steps.get(`restore/StatefulSet.apps/${data}/db`);
    const orders = steps.get(`restore/Deployment.apps/${front}/orders`);
    expect(Date.parse(orders?.startedAt ?? '')).toBeGreaterThanOrEqual(
      Date.parse(database?.finishedAt ?? ''),
    );
    expect(await namesIn(front)).toContain('deployment.apps/orders');
  });
});
