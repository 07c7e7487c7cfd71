/** A real API server enforces the policy that freezes the labels of members that have not joined. */
import { expect, onTestFinished, test } from 'vitest';
import { installRegion } from '../../../hack/harness/install.ts';
import { PLACEHOLDER_LABEL } from '../../../src/api/ownership.ts';
import { getLab } from '../lab.ts';

const POD_NAME = 'statefulset.kubernetes.io/pod-name';
const TIMEOUT = { timeout: 60_000 };
const namespace = `joining-${Date.now().toString(36)}`;

const pod = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { [POD_NAME]: name } },
  spec: { schedulingGates: [{ name: 'example.com/never' }], containers: [{ name: 'db', image: 'db' }] },
});

const hold = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'antipode-joining-db', labels: { [PLACEHOLDER_LABEL]: 'hold' } },
  spec: { podSelector: { matchExpressions: [{ key: POD_NAME, operator: 'In', values: ['db-0'] }] } },
};

test('only a held member cannot be labelled, until its clients are admitted', async () => {
  const { recovery } = await getLab();
  await installRegion(recovery, 'recovery', []);
  await recovery.kubectl(['create', 'namespace', namespace]);
  onTestFinished(async () => {
    await recovery.kubectl(['delete', 'namespace', namespace, '--wait=false']);
  });
  const kubectl = (...args: string[]) => recovery.kubectl(['-n', namespace, ...args]).catch(String);
  const label = (name: string, change = 'role=master') =>
    kubectl('label', 'pod', name, change, '--dry-run=server');
  await expect.poll(() => kubectl('get', 'serviceaccount/default', '-oname'), TIMEOUT).toMatch(/^service/);
  const items = [pod('db-0'), pod('other-0'), hold];
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  await recovery.kubectl(['-n', namespace, 'create', '-f', '-'], { input });

  await expect.poll(() => label('db-0'), TIMEOUT).toContain('held by Antipode');
  expect(await label('other-0')).toContain('pod/other-0 labeled');
  expect(await label('db-0', `${POD_NAME}-`)).toContain('pod/db-0 unlabeled');
  expect(await kubectl('annotate', 'pod', 'db-0', 'note=any')).toContain('pod/db-0 annotated');

  const patch = { spec: { podSelector: { matchLabels: { [PLACEHOLDER_LABEL]: 'none' } } } };
  await kubectl('patch', 'networkpolicy', hold.metadata.name, '--type=merge', '-p', JSON.stringify(patch));
  await expect.poll(() => label('db-0'), TIMEOUT).toContain('pod/db-0 labeled');
});
