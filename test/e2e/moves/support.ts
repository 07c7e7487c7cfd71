/** Helpers to drive and observe one scenario as a user would, in a lab where Antipode may fence both regions. */
import { readOwn, readPath } from '../../../hack/harness/read.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { type Fields, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { type DRScenarioStatus, drScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import {
  type Antipode,
  apply,
  conditionIn,
  isProtected,
  removeFences,
  untilScenario,
} from '../support/antipode.ts';

export const BOTH_WAYS = { regionValues: ['bothWays=true'] };

export function scenarioOn(
  lab: Lab,
  antipode: Antipode,
  key: { readonly namespace: string; readonly name: string },
) {
  const kubectl = (...args: string[]) => lab.objective.kubectl(['-n', key.namespace, ...args]);
  const until = async (what: string, accept: (status: DRScenarioStatus) => boolean) =>
    drScenarioStatus.parse(
      await untilScenario(lab, antipode, key, what, (status) => accept(drScenarioStatus.parse(status))),
    );
  const start = (name: string, spec: Fields) =>
    apply(lab.objective, [
      {
        apiVersion: 'antipode.dev/v1alpha1',
        kind: 'DRExecution',
        metadata: { namespace: key.namespace, name },
        spec: { scenario: key.name, ...spec },
      },
    ]);
  const untilExecution = async (
    name: string,
    accept = (status: DRExecutionStatus) => status.finishedAt !== undefined,
  ) => {
    try {
      return await waitFor({ what: `DRExecution ${name}`, seconds: 180, every: 400 }, async () => {
        const { status = {} }: { status?: DRExecutionStatus } = JSON.parse(
          await readOwn(lab.objective, 'drexecutions', key.namespace, name),
        );
        return accept(status) ? status : undefined;
      });
    } catch (error) {
      console.log(await kubectl('get', 'drx', name, '-o', 'yaml'), (await antipode.log()).slice(-6000));
      throw error;
    }
  };
  return {
    kubectl,
    until,
    start,
    untilExecution,
    execute: (name: string, spec: Fields) => start(name, spec).then(() => untilExecution(name)),
    /** Waits until the scenario is protected in the region and ready for a move. */
    untilProtectedIn: ({ name }: LabCluster) =>
      until(
        `protected in ${name}`,
        (status) =>
          status.activeRegion === name &&
          status.phase !== 'FailingOver' &&
          status.phase !== 'Moving' &&
          isProtected(status) &&
          conditionIn(status, 'Closable')?.status === 'True' &&
          conditionIn(status, 'Fenced')?.status !== 'False',
      ),
  };
}
export type Scenario = ReturnType<typeof scenarioOn>;

export async function objectsIn(
  cluster: LabCluster,
  kinds: string,
  namespaces: readonly string[],
): Promise<readonly KubeObject[]> {
  const lists = await Promise.all(
    namespaces.map((namespace) => cluster.kubectl(['-n', namespace, 'get', kinds, '-o', 'json'])),
  );
  return lists.flatMap((text) => (JSON.parse(text) as { items: KubeObject[] }).items);
}

/** Returns the `app` label of each Pod that has not terminated. */
export async function appsIn(cluster: LabCluster, ...namespaces: string[]): Promise<readonly string[]> {
  const lists = await Promise.all(
    namespaces.map((name) => readPath(cluster, `/api/v1/namespaces/${name}/pods`)),
  );
  const pods = lists.flatMap((text) => (JSON.parse(text) as { items: KubeObject[] }).items);
  const live = pods.filter((pod) => !['Succeeded', 'Failed'].includes(textAt(pod, 'status', 'phase') ?? ''));
  return live.map(({ metadata }) => metadata.labels?.['app'] ?? metadata.name).toSorted();
}

export function aDeployment(namespace: string, name: string, labels: Fields = {}): Fields {
  const template = { metadata: { labels: { app: name } }, spec: { containers: [{ name, image: name }] } };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace, name, labels },
    spec: { selector: { matchLabels: { app: name } }, template },
  };
}

/** No node matches this selector, so the Pods stay Pending as they would with a wrong image. */
export const NEVER_STARTS = { nodeSelector: { disk: 'none' } };

/** A Deployment whose image is `name:version`. */
export function aRelease(namespace: string, name: string, version: number, pod: Fields = {}): Fields {
  const spec = { containers: [{ name, image: `${name}:${version}` }], ...pod };
  const template = { metadata: { labels: { app: name } }, spec };
  return { ...aDeployment(namespace, name), spec: { selector: { matchLabels: { app: name } }, template } };
}

/** Stops or resumes the scheduling of Pods on all nodes of the recovery region. */
export const recoveryNodes = (lab: Lab, verb: 'cordon' | 'uncordon'): Promise<string> =>
  lab.recovery.kubectl([verb, '-l', 'topology.kubernetes.io/zone']);

/** Removes all fences and deletes the namespaces in both regions, so that later tests are not affected. */
export async function removeFromRegions(lab: Lab, namespaces: readonly string[]): Promise<void> {
  for (const cluster of [lab.source, lab.recovery]) {
    await cluster.start();
    await cluster.kubectl(['delete', 'namespace', '--ignore-not-found', '--wait=false', ...namespaces]);
    await removeFences(cluster);
  }
}
