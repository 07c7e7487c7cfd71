/** Tests a recovery region whose autoscaler has removed every node. The test adds the nodes in its place. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { getLab } from '../lab.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, apply, installOn } from '../support/antipode.ts';
import { type StartedCluster, startRegion } from '../support/extra-region.ts';
import { POLLING, smallApp } from '../support/small-app.ts';

const NAME = 'from-zero';
let lab: Lab;
let antipode: Antipode;
let region: StartedCluster;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  // The lab's own recovery region has the Pods of other test files.
  region = await startRegion(lab, 'eu-idle', [], { probes: [] });
});

afterAll(async () => {
  await antipode?.remove();
  await region?.stop();
  await removeFromRegions(lab, [NAME]);
});

test('a region without nodes takes over, and its capacity is Unknown beforehand', async () => {
  const app = smallApp(lab, antipode, NAME);
  const { items }: { items: KubeObject[] } = JSON.parse(await region.kubectl(['get', 'nodes', '-o', 'json']));
  await region.kubectl(['delete', 'nodes', '--all']);
  await app.deploy(lab.source);
  await app.declare({ recovery: { region: region.name }, failover: { mode: 'Automatic' } });
  expect(await app.untilReason('Feasible', 'CapacityUnknown')).toMatchObject({ status: 'Unknown' });
  await app.untilReason('AutomaticFailover', 'Armed');

  await lab.source.kill();

  await app.expectApps(region, ['web']);
  await apply(
    region,
    items.map(({ metadata: { name, labels, annotations }, ...node }) => ({
      ...node,
      metadata: { name, labels, annotations },
    })),
  );
  await expect
    .poll(async () => (await app.executions()).map(({ phase }) => phase), POLLING)
    .toEqual(['Succeeded']);
});
