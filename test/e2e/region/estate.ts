/** A region of applications that share an identity service and a secrets service, protected by one policy. */
import { runCli } from '../../../hack/harness/mover.ts';
import { readOwn } from '../../../hack/harness/read.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { arrayAt, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { parsedScenarios } from '../../../src/controllers/region-order.ts';
import { moveObstacleOf } from '../../../src/domain/executions/admission/move-obstacle.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import type { RegionPlan } from '../../../src/domain/views/region/plan.ts';
import { aNamespace, apply } from '../support/antipode.ts';

export const TEAM = 'estate';
export const [SECRETS, IDENTITY] = ['app-secrets', 'app-identity'];

/** The host is in the environment, or in a Secret under its short name. */
export function anApplication(name: string, calls: readonly string[], labels = {}) {
  const [metadata, selector] = [{ namespace: name, name: 'web' }, { app: 'web' }];
  const env = calls
    .filter((other) => other !== SECRETS)
    .map((other, index) => ({ name: `URL_${index}`, value: `http://web.${other}.svc` }));
  const containers = [{ name: 'web', image: 'web', env, envFrom: [{ secretRef: { name: 'web' } }] }];
  return [
    { ...aNamespace(name), metadata: { name, labels } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      stringData: { VAULT_ADDR: calls.includes(SECRETS) ? `https://user:hunter2@web.${SECRETS}:80` : '' },
    },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector, ports: [{ port: 80 }] } },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        selector: { matchLabels: selector },
        template: { metadata: { labels: selector }, spec: { containers } },
      },
    },
  ];
}

export function estateOn(lab: Lab, count: number, store: object) {
  const calls = new Map<string, readonly string[]>([
    [SECRETS, []],
    [IDENTITY, [SECRETS]],
    ...Array.from(
      { length: count - 2 },
      (_, index) =>
        [`app-${index}`, [IDENTITY, SECRETS, ...(index % 10 === 1 ? [`app-${index - 1}`] : [])]] as const,
    ),
  ]);
  const kubectl = (...args: string[]) => lab.objective.kubectl(['-n', TEAM, ...args]);

  const wait = { seconds: 120 + 14 * count, every: 500 + 40 * count };
  const dr = (command: string, ...args: string[]) =>
    runCli(lab, 'region', command, lab.source.name, '-n', TEAM, ...args);
  const scenarios = async () =>
    parsedScenarios(JSON.parse(await readOwn(lab.objective, 'drscenarios', TEAM)).items);
  const untilAll = (what: string, accept: (scenario: ScenarioObject) => boolean) =>
    waitFor({ what, ...wait }, async () => {
      const all = await scenarios();
      const open = all.filter((scenario) => !accept(scenario));
      if (all.length < calls.size || open.length > 0)
        throw new Error(
          `${open.length} of ${all.length} are not, e.g. ${open[0]?.name}: ${JSON.stringify(open[0]?.status.conditions)}`,
        );
      return all;
    });
  const until = (name: string, accept = ({ finishedAt }: DRExecutionStatus) => finishedAt !== undefined) =>
    waitFor({ what: `DRExecution ${name}`, ...wait, every: 300 + 10 * count }, async () => {
      const { status }: { status: DRExecutionStatus } = JSON.parse(
        await readOwn(lab.objective, 'drexecutions', TEAM, name),
      );
      if (!accept(status))
        throw new Error(
          JSON.stringify([
            status.message,
            status.steps?.filter(({ phase }) => phase === 'Running').slice(0, 3),
          ]),
        );
      return status;
    });
  const policy = `apiVersion: antipode.dev/v1alpha1
kind: DRPolicy
metadata: { name: cluster, namespace: ${TEAM} }
spec:
  source: { region: ${lab.source.name} }
  recovery: { region: ${lab.recovery.name} }
  namespaces: { include: [app-*] }
  tiers:
    - { name: gold, matchLabels: { tier: gold }, objectives: { rpo: 15m, rto: 15m }, priority: 2 }
    - { name: silver, matchLabels: { tier: silver }, objectives: { rpo: 1h, rto: 1h }, priority: 1 }
    - { name: bronze, objectives: { rpo: 4h, rto: 8h } }
  template:
    replication: { store: ${JSON.stringify(store)} }
`;
  return {
    calls,
    kubectl,
    dr,
    scenarios,
    until,
    untilAll,
    async protect() {
      const tierOf = (index: number) => (index < 2 ? {} : { tier: ['silver', 'gold', 'bronze'][index % 3] });
      await apply(
        lab.source,
        [...calls].flatMap(([name, called], index) => anApplication(name, called, tierOf(index))),
      );
      await apply(lab.objective, [aNamespace(TEAM)]);
      await lab.objective.kubectl(['apply', '-f', '-'], { input: policy });
    },
    untilProtectedIn: (region: LabCluster) =>
      untilAll(
        `protection in ${region.name}`,
        ({ name, status }) =>
          status.phase === 'Protected' &&
          status.activeRegion === region.name &&
          moveObstacleOf(status, false) === undefined &&
          (status.calls ?? []).length === calls.get(name)?.length,
      ),
    plan: async (): Promise<RegionPlan> => JSON.parse(await dr('status', '-o', 'json')),
    begin: async (command: string, ...args: string[]): Promise<string> =>
      JSON.parse(await dr(command, ...args, '--no-wait', '-o', 'json')).execution.name,
    /** The applications whose Pod was created before that of a dependency was ready, by the region's own clock. */
    async startedEarly(region: LabCluster) {
      const { items }: { items: KubeObject[] } = JSON.parse(
        await region.kubectl(['get', 'pods', '-A', '-l', 'app=web', '-o', 'json']),
      );
      const podOf = (name: string) => items.find(({ metadata }) => metadata.namespace === name);
      const readyAt = (name: string) =>
        textAt(
          arrayAt(podOf(name), 'status', 'conditions').find(
            (one) => textAt(one, 'type') === 'Ready' && textAt(one, 'status') === 'True',
          ),
          'lastTransitionTime',
        ) ?? 'never';
      return [...calls].flatMap(([name, called]) =>
        called.some((other) => (podOf(name)?.metadata.creationTimestamp ?? '') < readyAt(other)) ? name : [],
      );
    },
  };
}
