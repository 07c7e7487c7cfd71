/** One of several objective clusters, with the chart, a running operator and its own routes to the regions. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { probesOf } from '../../../hack/demo/protection.ts';
import { installRegion, kubeconfigOf, OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { type Operator, startOperator } from '../../../hack/harness/operator.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { regionHealthStatus } from '../../../src/api/v1alpha1/region-health.ts';
import { REGIONS } from '../../../src/system/kube/resource-types.ts';
import { connect } from '../connect.ts';
import { aNamespace, apply } from '../support/antipode.ts';
import { createRoute, type Route } from './route.ts';

const never = new AbortController().signal;
const QUORUM = {
  required: 2,
  observers: ['us-east', 'ap-south'].map((name) => ({ name, secretName: `observer-${name}` })),
};

export type Site = Awaited<ReturnType<typeof siteOn>>;

/** @param directory contains the store that all sites share */
export async function siteOn(cluster: LabCluster, lab: Lab, directory: string) {
  const routes = {
    source: createRoute('reset'),
    recovery: createRoute('reset'),
    observers: createRoute('silence'),
  };
  const regions = [
    [lab.source, routes.source],
    [lab.recovery, routes.recovery],
  ] as const;
  const putKubeconfig = async (name: string, of: LabCluster, account: string, route: Route) => {
    const kubeconfig = await route.divert(await kubeconfigOf(of, OPERATOR_NAMESPACE, account));
    const metadata = { name, namespace: OPERATOR_NAMESPACE };
    await apply(cluster, [{ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { kubeconfig } }]);
  };
  const client = await connect(cluster);
  let running: Operator | undefined;
  return {
    cluster,
    routes,
    /** Creates kubeconfig Secrets for both regions, which must be running. */
    async admitAs(account: 'antipode-nodes' | 'antipode-region'): Promise<void> {
      await apply(cluster, [aNamespace(OPERATOR_NAMESPACE)]);
      for (const [region, route] of regions)
        await putKubeconfig(`quorum-${region.name}`, region, account, route);
    },
    /** Installs or upgrades the chart and starts the program. */
    async run(part: 'operator' | 'observer', clockAheadMillis = 0): Promise<void> {
      await running?.stop();
      const kubeconfig = join(directory, `${cluster.name}.kubeconfig`);
      await writeFile(kubeconfig, await installRegion(cluster, part, []), { mode: 0o600 });
      running = await startOperator({
        kubeconfig,
        namespace: OPERATOR_NAMESPACE,
        storeDir: join(directory, 'points'),
        logFile: join(directory, `${cluster.name}.log`),
        identity: 'e2e',
        port: await freePort(),
        isObserver: part === 'observer',
        clockAheadMillis,
      });
    },
    declareRegions: async () =>
      apply(
        cluster,
        await Promise.all(regions.map(([region, route]) => manifestOf(region, route, region === lab.source))),
      ),
    listenTo: (name: string, observer: LabCluster) =>
      putKubeconfig(`observer-${name}`, observer, 'antipode-reader', routes.observers),
    /** The status of the source region. */
    async status() {
      const region = await client.get(REGIONS, { name: lab.source.name }, never);
      return regionHealthStatus.parse(region?.['status']);
    },
    async close(): Promise<void> {
      await running?.stop();
      await client.close();
      for (const route of Object.values(routes)) route.close();
    },
    stop: async () => running?.stop(),
    kill: async () => running?.kill(),
  };
}

/** Builds a RegionHealth that is the same at every site, except for the ports of the route. */
async function manifestOf(region: LabCluster, route: Route, hasQuorum: boolean): Promise<object> {
  const probes: unknown = JSON.parse(await route.divert(JSON.stringify(probesOf(region))));
  const spec = {
    region: region.region,
    clusterRef: { secretName: `quorum-${region.name}` },
    probes,
    interval: '1s',
    // Long enough that a busy machine does not make two sites report an outage.
    probeTimeout: '4s',
    failure: { zones: 2, for: '5s', recoverAfter: '1s' },
    ...(hasQuorum ? { quorum: QUORUM } : {}),
  };
  return { apiVersion: API_VERSION, kind: 'RegionHealth', metadata: { name: region.name }, spec };
}
