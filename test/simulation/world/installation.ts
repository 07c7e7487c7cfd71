/** What the chart and an administrator set up, and the specs that users write. */
import type { Fields } from '../../../src/api/fields.ts';
import { webhookReplication } from '../data/replicator.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { ALL_APPLICATIONS, APPLICATIONS, type Application, type Setup } from '../sequence.ts';
import { ADD_ON } from './add-on.ts';
import { TEAM_OF, TEAMS } from './applications.ts';
import { profileOf } from './database.ts';
import type { Surroundings } from './surroundings.ts';

export const OPERATOR_NAMESPACE = 'antipode-system';
export const MOVER_NAMESPACE = 'antipode-data';
export const AGENT_SECRET = 'antipode-fence-agent';
/** The administrators' scenarios and policies are here. */
export const ADMIN_NAMESPACE = 'dr';
export const STORE_URL = 's3://points';
export const RECEIVER_HOST = 'pager.invalid';
export const REPLICATOR_HOST = 'replicator.invalid';
export const SHARD = 'regions';

/** A copy from a cloud snapshot takes two minutes, and the RPO must cover two copies and the pause between them. */
const easyRpoSecondsOf = ({ storage, copies }: Setup): number =>
  storage === 'cloud' && copies === 'snapshots' ? 480 : 120;
export const rpoSecondsOf = (setup: Setup): number =>
  setup.rpo === 'easy' ? easyRpoSecondsOf(setup) : Number(setup.rpo);
export const maxDataLossSecondsOf = (setup: Setup): number =>
  setup.maxDataLoss === 'rpo' ? rpoSecondsOf(setup) : 3600;
export const HEALTH_INTERVAL_SECONDS = 5;
export const CHECK_PERIOD_SECONDS = 300;

export const hostnameOf = (application: Application): string => `${application}.example.com`;

export const kubeconfig = (name: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster: { server: `https://${name}.invalid` } }],
    users: [{ name, user: { token: 'simulated' } }],
  });

export const accessRules = (teams: readonly string[] = TEAMS): Fields[] => [
  { scenariosIn: [ADMIN_NAMESPACE], namespaces: ['*'], into: ['*'], hooks: true, patches: true },
  ...teams.map((team) => {
    const own = ALL_APPLICATIONS.filter((application) => TEAM_OF[application] === team);
    return {
      scenariosIn: [team],
      namespaces: own,
      into: own,
      hostnames: own.map(hostnameOf),
      replicators: true,
    };
  }),
];

/** The chart's objects in a region. */
export function installChart(api: ModelCluster['api'], setup: Setup): void {
  const account = { namespace: OPERATOR_NAMESPACE, name: 'antipode-region' };
  const mover = { namespace: MOVER_NAMESPACE, name: 'antipode-mover' };
  for (const metadata of [account, mover]) {
    api.create({ kind: 'Namespace', metadata: { name: metadata.namespace } });
    api.create({ kind: 'ServiceAccount', metadata });
  }
  const waiting = {
    waitingPriorityClassName: 'antipode-mover-waiting',
  };
  const labels = { 'app.kubernetes.io/name': 'antipode' };
  api.create({
    kind: 'PriorityClass',
    metadata: { name: waiting.waitingPriorityClassName, labels },
    value: -1000,
  });
  api.create({ kind: 'ConfigMap', metadata: mover, data: { image: 'mover', ...waiting } });
  api.create({
    kind: 'Secret',
    type: 'kubernetes.io/service-account-token',
    metadata: { ...account, annotations: { 'kubernetes.io/service-account.name': account.name } },
    stringData: { token: 'renewed' },
  });
  if (setup.agents === 'running')
    api.create({ kind: 'Secret', metadata: { namespace: MOVER_NAMESPACE, name: AGENT_SECRET } });
}

export function install({ objective, regions, laptop, setup }: Surroundings): void {
  for (const name of [OPERATOR_NAMESPACE, ADMIN_NAMESPACE, ...TEAMS])
    objective.api.create({ kind: 'Namespace', metadata: { name } });
  for (const { name } of [objective, ...regions]) laptop.set(name, kubeconfig(name));
  for (const { name, api } of regions) {
    installChart(api, setup);
    const isStored = setup.credentials === 'stored';
    if (isStored)
      objective.api.create({
        kind: 'Secret',
        metadata: { namespace: OPERATOR_NAMESPACE, name },
        stringData: { kubeconfig: kubeconfig(name) },
      });
    objective.api.create({
      kind: 'RegionHealth',
      metadata: { name, ...(setup.operators === 'sharded' && { labels: { 'antipode.dev/shard': SHARD } }) },
      spec: {
        region: name,
        clusterRef: isStored ? { secretName: name } : { endpoint: { server: `https://${name}.invalid` } },
        interval: `${HEALTH_INTERVAL_SECONDS}s`,
        failure: { for: '20s', recoverAfter: '20s' },
        probes: [{ name: 'edge', http: { url: `https://${name}.invalid/` } }],
        access: accessRules().map((rule) => ({
          ...rule,
          ...(setup.database === 'cluster' && { hooks: true, testEgress: ['default/kubernetes'] }),
        })),
      },
    });
  }
}

const REGIONS = { source: { region: 'west' }, recovery: { region: 'north' } };
export const objectivesOf = (setup: Setup): Fields => ({ rpo: `${rpoSecondsOf(setup)}s`, rto: '20m' });

const template = (
  setup: Setup,
  applications: readonly Application[],
): Record<'replication' | 'failover', Fields> => ({
  replication: {
    keep: 2,
    ...(setup.database === 'cluster' && { databases: { profiles: [profileOf(setup)] } }),
    volumes: {
      ...(setup.storage === 'local' && { drivers: [{ name: '*', thickSnapshots: true }] }),
      mover: {
        ...(setup.database === 'none' && {
          allowLiveCopy: applications.map((application) => `${application}/*`),
        }),
        checkPeriod: `${CHECK_PERIOD_SECONDS}s`,
        pruneInterval: '5m',
      },
    },
  },
  failover: {
    mode: setup.failover,
    maxDataLoss: `${maxDataLossSecondsOf(setup)}s`,
    stepTimeout: setup.storage === 'cloud' ? '300s' : '90s',
  },
});

export function scenarioSpec(setup: Setup, application: Application): Fields {
  const { replication, failover } = template(setup, [application]);
  const service = { namespace: application, name: 'web' };
  const replicators = webhookReplication(`https://${REPLICATOR_HOST}/`);
  return {
    ...REGIONS,
    objectives: objectivesOf(setup),
    resources: {
      namespaces: [application],
      ...(setup.selection === 'partial' && { excludeKinds: ['CronJob.batch'] }),
    },
    replication: {
      ...replication,
      ...(setup.replicator === 'webhook' && application === 'shop' && replicators),
    },
    failover,
    ...(setup.queueInTests === 'listed' && { verification: { customResources: ['Queue.queues.example'] } }),
    dns: {
      moment: setup.cutover,
      records: [
        {
          hostname: hostnameOf(application),
          source: { service },
          recovery: { service },
          ...(application !== 'blog' && { check: { protocol: 'TCP' } }),
        },
      ],
    },
  };
}

/** For the ConfigMaps of an application only. */
export const partialScenarioSpec = (setup: Setup, application: Application): Fields => ({
  ...REGIONS,
  ...template(setup, [application]),
  objectives: objectivesOf(setup),
  resources: { namespaces: [application], includeKinds: ['ConfigMap'] },
});

/** Like the scenario that a policy generates for `objects.include`. */
export const includingScenarioSpec = (setup: Setup, include: readonly string[]): Fields => ({
  ...REGIONS,
  ...template(setup, []),
  objectives: objectivesOf(setup),
  resources: { namespaces: ['kube-system'], includeKinds: ['Namespace'], include },
});

export const policySpec = (setup: Setup): Fields => ({
  ...REGIONS,
  tiers: [{ name: 'all', objectives: objectivesOf(setup) }],
  template: template(setup, APPLICATIONS),
  ...(setup.addOn === 'missing' && { namespaces: { ignore: [ADD_ON] } }),
});

export const addOnScenarioSpec = (setup: Setup): Fields => ({
  ...REGIONS,
  ...template(setup, []),
  objectives: objectivesOf(setup),
  resources: { namespaces: [ADD_ON] },
});
