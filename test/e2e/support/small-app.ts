/** A small application with its own scenario, for tests in which several scenarios share one fault. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { readOwn } from '../../../hack/harness/read.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { aDeployment, appsIn, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, isProtected } from './antipode.ts';

export const POLLING = { timeout: 120_000, interval: 500 };
/** The namespace of the scenarios in the objective cluster. */
export const SCENARIOS = 'small-apps';
const CLI = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));

/** @param name of the scenario and of the application's namespace */
export function smallApp(lab: Lab, antipode: Antipode, name: string) {
  const key = { namespace: SCENARIOS, name };
  const scenario = scenarioOn(lab, antipode, key);
  const metadata = (object: string) => ({ namespace: name, name: object });
  const data = (value: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: metadata('data'),
    data: { value },
  });
  const declare = (spec: Fields = {}) =>
    apply(lab.objective, [aNamespace(SCENARIOS), aScenario(lab, { ...key, namespaces: [name], spec })]);
  const deploy = (cluster: LabCluster, more: readonly object[] = []) =>
    apply(cluster, [
      aNamespace(name),
      aDeployment(name, 'web'),
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: metadata('web'),
        spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
      },
      { apiVersion: 'v1', kind: 'Secret', metadata: metadata('password'), stringData: { password: 'test' } },
      data('1'),
      ...more,
    ]);
  const newestPoint = async () =>
    (await scenario.until('has a point', ({ recoveryPoint }) => recoveryPoint !== undefined)).recoveryPoint
      ?.name ?? '';
  return {
    ...scenario,
    name,
    declare,
    deploy,
    newestPoint,
    async protect(spec: Fields = {}, more: readonly object[] = []) {
      await deploy(lab.source, more);
      await declare(spec);
      await scenario.untilProtectedIn(lab.source);
    },
    /** Unlike `untilProtectedIn`, this does not wait for the previous region to be fenced. */
    untilReplicatedFrom: ({ name: region }: LabCluster) =>
      scenario.until(
        `replicates from ${region}`,
        (status) => status.activeRegion === region && isProtected(status),
      ),
    /** Changes the application's data. @returns the name of the recovery point that has the change */
    async write(cluster: LabCluster, value: string) {
      const before = await newestPoint();
      await apply(cluster, [data(value)]);
      await scenario.until(
        'has a new point',
        ({ recoveryPoint }) => (recoveryPoint?.name ?? before) !== before,
      );
      return newestPoint();
    },
    read: (cluster: LabCluster) =>
      cluster.kubectl(['-n', name, 'get', 'configmap', 'data', '-o', 'jsonpath={.data.value}']),
    expectApps: (cluster: LabCluster, apps: readonly string[]) =>
      expect.poll(() => appsIn(cluster, name), POLLING).toEqual(apps),
    untilReason: async (type: string, reason: string) =>
      conditionIn(
        await scenario.until(
          `${type} is ${reason}`,
          (status) => conditionIn(status, type)?.reason === reason,
        ),
        type,
      ),
    /** Returns the statuses of the scenario's executions, ordered by name. */
    async executions(): Promise<readonly DRExecutionStatus[]> {
      const { items }: { items: { spec: Fields; status?: DRExecutionStatus }[] } = JSON.parse(
        await readOwn(lab.objective, 'drexecutions', SCENARIOS),
      );
      return items.filter(({ spec }) => spec['scenario'] === name).map(({ status = {} }) => status);
    },
    /** Runs `kubectl dr COMMAND SCENARIO`, with its output piped. */
    async dr(command: string, ...args: string[]): Promise<{ code: number; output: string }> {
      const all = [CLI, command, name, ...args, '-n', SCENARIOS, '--kubeconfig', lab.objective.kubeconfig];
      const {
        code = 0,
        stdout,
        stderr,
      }: { code?: number; stdout: string; stderr: string } = await promisify(execFile)(
        process.execPath,
        all,
      ).catch((error) => error);
      return { code, output: stdout + stderr };
    },
  };
}
export type SmallApp = ReturnType<typeof smallApp>;
