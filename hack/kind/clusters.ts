/** The clusters that the scripts beside this file make, as the demo and the tests hold them. */
import { join } from 'node:path';
import { runKubectl } from '../lab/kubectl.ts';
import type { Cluster, Clusters } from '../lab/types.ts';
import { bash, bashWithLibrary, kindDirectory } from './bash.ts';

const SCRIPTS = import.meta.dirname;
/** Of dns.yaml. */
const DNS = { zone: 'dr.test', port: 5353 };
/** Of app/shop.yaml. */
const SHOP_PORT = 30080;
/** Of s3.yaml. */
const S3_PORT = 30900;

/**
 * Clusters, storage, and a shop that nobody protects yet; what is there already is kept.
 * @param storage whether both regions see each other's volumes and snapshots
 * @throws Error with what the script that failed has printed
 */
export async function upClusters(
  say: (line: string) => void,
  storage: 'shared' | 'apart' = 'apart',
): Promise<Clusters> {
  await bash(`REGIONS_STORAGE=${storage} ${join(SCRIPTS, 'up.sh')}`, { say });
  const kubectl = await bashWithLibrary('command -v kubectl');
  return {
    source: clusterOf('eu-west', kubectl),
    recovery: clusterOf('eu-north', kubectl),
    objective: clusterOf('objective', kubectl),
    dns: { zone: DNS.zone, server: `${await addressOf('objective')}:${DNS.port}` },
  };
}

/** The zone, and external-dns in the objective cluster to write to it. */
export async function startDns(say: (line: string) => void): Promise<void> {
  await bash(join(SCRIPTS, 'dns.sh'), { say });
}

export async function downClusters(): Promise<void> {
  await bash(join(SCRIPTS, 'down.sh'));
}

function clusterOf(name: string, kubectl: string): Cluster {
  const home = kindDirectory(process.env);
  const kubeconfig = join(home, 'kubeconfig', name);
  return {
    name,
    kubeconfig,
    kubectl: (args, options) =>
      runKubectl(kubectl, [`--kubeconfig=${kubeconfig}`, `--cache-dir=${home}/kubectl`, ...args], options),
    kill: async () => {
      await bashWithLibrary(`"$RUNTIME" kill ${name}-control-plane`);
    },
  };
}

/** Of a cluster's node, as the other clusters and this machine reach it. */
export const addressOf = (name: string): Promise<string> => bashWithLibrary(`address ${name}`);

export const shopIn = async (name: string): Promise<string> =>
  `http://${await addressOf(name)}:${SHOP_PORT}/`;

export const s3Endpoint = async (): Promise<string> => `http://${await addressOf('objective')}:${S3_PORT}`;

/** Starts a killed node again. Docker gives it its old address; podman has to be told. */
export async function startNode(name: string, address: string): Promise<void> {
  const node = `${name}-control-plane`;
  await bashWithLibrary(`
    if [ "$RUNTIME" = podman ]; then
      podman network disconnect "$NETWORK" ${node}
      podman network connect --ip ${address} "$NETWORK" ${node}
    fi
    "$RUNTIME" start ${node}`);
}
