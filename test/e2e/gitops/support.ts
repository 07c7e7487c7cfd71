/** Manifests and reads that the GitOps tests share. */

import { readFileSync } from 'node:fs';
import { load } from 'js-yaml';
import { expect } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { type Fields, fieldsAt } from '../../../src/api/fields.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { POLLING, type SmallApp } from '../support/small-app.ts';

/** Returns the spec of a file in examples/gitops. */
export const exampleSpec = (path: string): Fields => fieldsAt(example(path), 'spec') ?? {};

export const example = (path: string): unknown =>
  load(readFileSync(new URL(`../../../examples/gitops/${path}.yaml`, import.meta.url), 'utf8'));

export function aWorkload(
  namespace: string,
  name: string,
  { image = name, replicas = 1, metadata = {}, pod = {} } = {},
): Fields {
  const template = { metadata: { labels: { app: name } }, spec: { containers: [{ name, image }], ...pod } };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name, ...metadata },
    spec: { replicas, selector: { matchLabels: { app: name } }, template },
  };
}

export const aJob = (namespace: string, name: string): Fields => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { namespace, name },
  spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'job', image: 'job' }] } } },
});

export const fieldOf = (
  cluster: LabCluster,
  namespace: string,
  object: string,
  path: string,
): Promise<string> =>
  cluster.kubectl(['-n', namespace, 'get', object, '--ignore-not-found', '-o', `jsonpath={${path}}`]);

export const jobPodsIn = (cluster: LabCluster, namespace: string, job: string): Promise<string> =>
  cluster.kubectl(['-n', namespace, 'get', 'pods', '-l', `job-name=${job}`, '-o', 'name']);

export const notesOf = ({ steps = [] }: DRExecutionStatus): string =>
  steps.flatMap(({ notes = [] }) => notes).join('\n');

/** Waits until everything that the active region has now is in a recovery point. */
export function untilCaptured(app: Pick<SmallApp, 'until'>) {
  const now = Date.now();
  return app.until(
    'has a current point',
    ({ recoveryPoint }) => Date.parse(recoveryPoint?.confirmedAt ?? '') > now,
  );
}

/** Applies objects under a deployer's field manager. */
export const applyAs = (manager: string, cluster: LabCluster, items: readonly object[]): Promise<string> =>
  cluster.kubectl(['apply', '--server-side', '--force-conflicts', `--field-manager=${manager}`, '-f', '-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  });

export const asYaml = (objects: readonly object[]) =>
  objects.map((object) => `---\n${JSON.stringify(object)}\n`).join('');

export async function expectSuccess(one: SmallApp, kind: string) {
  const status = await one.execute(`${one.name}-${kind.toLowerCase()}`, { kind });
  expect(status.phase, `${one.name}: ${status.message}`).toBe('Succeeded');
  return status;
}

/** Requests a reconciliation, so that Flux has had the chance to undo whatever happened before. */
export async function untilReconciled(cluster: LabCluster, namespace: string, object: string, revision = '') {
  const token = `${Date.now()}`;
  await cluster.kubectl([
    '-n',
    namespace,
    'annotate',
    '--overwrite',
    object,
    `reconcile.fluxcd.io/requestedAt=${token}`,
  ]);
  const state =
    '.status.lastHandledReconcileAt} {.status.conditions[?(@.type=="Ready")].status} {.status.conditions[?(@.type=="Ready")].message';
  await expect
    .poll(() => fieldOf(cluster, namespace, object, state), POLLING)
    .toMatch(new RegExp(`^${token} True .*${revision}`));
}

export const setManagementCluster = (lab: Lab, { name }: LabCluster, managementCluster: Fields) =>
  lab.objective.kubectl([
    'patch',
    'rh',
    name,
    '--type=merge',
    '-p',
    JSON.stringify({ spec: { managementCluster } }),
  ]);

/** @returns the reason of the finding whose remedy names the setting */
export async function untilFinding(app: Pick<SmallApp, 'until'>, setting: string) {
  const find = ({ feasibility }: DRScenarioStatus) =>
    feasibility?.findings.find(({ remedy }) => remedy.includes(setting));
  return find(await app.until(`asks for ${setting}`, (status) => find(status) !== undefined))?.reason;
}
