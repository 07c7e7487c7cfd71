/** Tests `region add` with real API servers and a running operator, from a KUBECONFIG with one file per cluster. */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { startProxy } from '../../support/kube/proxy.ts';
import { getLab } from '../lab.ts';
import { type Antipode, conditionIn, installOn } from '../support/antipode.ts';
import { addRegion, deleteRegionTokens } from '../support/region-add.ts';

const IN_NAMESPACE = ['-n', OPERATOR_NAMESPACE];
let lab: Lab;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);

  await lab.objective.kubectl(['delete', 'rh', '--all']);
  const secrets = [lab.source, lab.recovery].map(({ name }) => `${name}-kubeconfig`);
  await lab.objective.kubectl([...IN_NAMESPACE, 'delete', 'secret', ...secrets]);
});

afterAll(async () => {
  await antipode?.remove();
  await deleteRegionTokens(lab);
});

const add = (region: LabCluster, ...options: readonly string[]) => addRegion(lab, region, ...options);

const regionHealth = async ({ name }: LabCluster) =>
  JSON.parse(await lab.objective.kubectl(['get', 'rh', name, '-o', 'json']));

test('a region becomes Healthy with a token that does not expire, and a second run changes nothing', async () => {
  const probe = `${lab.source.zones[0]?.name}=${lab.source.zones[0]?.probeUrl}`;
  const options = ['--probe', probe, '--scenarios-in', 'dr', '--failure-for', '30s'];

  const first = await add(lab.source, ...options);

  expect(first, first.stderr).toMatchObject({ code: 0 });
  const { spec, status } = await regionHealth(lab.source);
  expect([spec.region, status.verdict]).toEqual([lab.source.region, 'Healthy']);
  expect(conditionIn(status, 'CredentialsCurrent')?.message).toContain('no known expiry');
  expect((await add(lab.source, ...options)).stdout.match(/ (created|updated|unchanged)/g)).toEqual([
    ' unchanged',
    ' unchanged',
  ]);
});

test('the manifests of a dry run can be applied, and equal what the command would write', async () => {
  await add(lab.recovery, '--no-wait');
  await lab.objective.kubectl(['delete', 'rh', lab.recovery.name]);

  const { stdout: input } = await add(lab.recovery, '--scenarios-in', 'dr', '--dry-run', '-o', 'yaml');
  await lab.objective.kubectl(['apply', '-f', '-'], { input });

  const again = await add(lab.recovery, '--scenarios-in', 'dr');
  expect(again.code, again.stderr).toBe(0);
  expect(again.stdout).not.toMatch(/created|updated/);
});

test('the operator uses --proxy-url, and a proxy that refuses it fails the check', async () => {
  const [working, refusing] = [await startProxy(), await startProxy(407)];

  expect(await add(lab.recovery, '--proxy-url', working.url)).toMatchObject({ code: 0 });
  expect(working.targets).not.toEqual([]);
  expect(await add(lab.recovery, '--proxy-url', refusing.url)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('HTTP status 407'),
  });
  expect(await add(lab.recovery, '--proxy-url', '')).toMatchObject({ code: 0 });
});

test('--as and --as-group decide which RBAC permissions apply', async () => {
  const groups = ['--as-group', 'on-call', '--as-group', 'system:masters'];

  expect(await add(lab.source, '--dry-run', '--as', 'ada')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('User "ada" cannot'),
  });
  expect(await add(lab.source, '--dry-run', '--as', 'ada', ...groups)).toMatchObject({ code: 0 });
});
