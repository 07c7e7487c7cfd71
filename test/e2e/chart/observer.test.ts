/** Tests the ServiceAccounts that the chart creates for a quorum. health/quorum.test.ts shows that they suffice. */
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { notes, RELEASE, remove, render } from './helm.ts';
import { expectPermissions } from './permissions.ts';

const NAME = 'quorum-test';
let lab: Lab;

beforeAll(async () => {
  lab = await getLab();
});

/** Applies only cluster-scoped RBAC, because the release namespace may still be terminating after another test file. */
async function grant(cluster: LabCluster, values: readonly string[]): Promise<void> {
  const manifests = (await render([...values, `fullnameOverride=${NAME}`])).split(/^---$/m);
  const input = manifests.filter((text) => /^kind: ClusterRole/m.test(text)).join('---');
  await cluster.kubectl(['apply', '-f', '-'], { input });
  onTestFinished(() => remove(cluster, input));
}

it('An observer runs with --observer, and its replicas need no store', async () => {
  expect(await render(['part=observer', 'replicas=2'])).toContain('- --observer');
  expect(await render([])).not.toContain('--observer');
  expect(await notes(['part=observer'])).toContain(`get secret ${RELEASE}-antipode-reader`);
});

it('An observer cannot start executions, and its reader may only read RegionHealths', async () => {
  await grant(lab.objective, ['part=observer']);

  const status = 'patch regionhealths.antipode.dev/status';
  const denied = [
    'list secrets',
    'get drscenarios.antipode.dev',
    'create drexecutions.antipode.dev',
    'create services',
    'patch regionhealths.antipode.dev',
  ];
  await expectPermissions(lab.objective, NAME, { allowed: [status], denied });
  await expectPermissions(lab.objective, `${NAME}-reader`, {
    allowed: ['get regionhealths.antipode.dev'],
    denied: [...denied, status, 'list nodes'],
  });
});

it('A region lets observers read only its nodes, and only with observers.enabled', async () => {
  await grant(lab.source, ['part=source', 'observers.enabled=true']);

  await expectPermissions(lab.source, `${NAME}-nodes`, {
    allowed: ['list nodes', 'watch nodes'],
    denied: ['list secrets', 'list pods', 'patch nodes', 'get nodes/proxy'],
  });
  expect(await render(['part=source'])).not.toContain('-nodes');
});
