/** Sets up what all sequences share: a lab with CSI storage, a bucket, a webhook receiver and Antipode. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundle } from '../../hack/bundle.ts';
import { addOnPrograms } from '../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../hack/harness/csi.ts';
import { ensureBucket } from '../../hack/harness/mover.ts';
import { freePort } from '../../hack/harness/ports.ts';
import type { LabS3 } from '../../hack/harness/s3.ts';
import { startLab } from '../../hack/lab/lab.ts';
import { type ApiClient, createApiClient } from '../../hack/lab/processes/api-client.ts';
import type { Lab, LabCluster } from '../../hack/lab/types.ts';
import type { Fields } from '../../src/api/fields.ts';
import type { S3StoreSpec } from '../../src/api/v1alpha1/dr-scenario-store.ts';
import { startWebhook } from '../e2e/replicators/webhook-server.ts';
import { allowedStore, setAccess } from '../e2e/support/access.ts';
import { type Antipode, installOn } from '../e2e/support/antipode.ts';
import { type ReceivedEvent, receiveOn } from '../e2e/support/receiver.ts';
import { type StoreProxy, startStoreProxy } from './store-proxy.ts';

export const REGION_VALUES: readonly string[] = [
  'bothWays=true',
  'recovery.tests=true',
  'mover.enabled=true',
];
/** Every sequence runs as a team that has only its own namespaces. */
export const ACCESS: readonly Fields[] = [
  { scenariosIn: ['dr'], namespaces: ['seed-*'], into: ['seed-*'], hostnames: ['seed-*'], replicators: true },
];
const BUCKET = 'faults';

export interface Site {
  readonly lab: Lab;
  readonly regions: readonly LabCluster[];
  readonly csi: LabCsi;
  readonly antipode: Antipode;
  readonly store: {
    readonly s3: LabS3;
    readonly spec: S3StoreSpec;
    readonly directory: string;
    readonly keyFile: string;
    readonly proxy: StoreProxy;
  };
  readonly replicator: Awaited<ReturnType<typeof startWebhook>>;
  readonly webhook: { readonly url: string; readonly events: readonly ReceivedEvent[] };
  /** Returns an administrator's client that shares neither code nor a network link with the operator. */
  api(cluster: LabCluster): ApiClient;
}

/** Runs `work` on a new lab, and removes the lab afterwards. */
export async function withSite<T>(work: (site: Site) => Promise<T>): Promise<T> {
  const progress = (line: string): void => console.log(`lab: ${line}`);
  await bundle();
  await addOnPrograms(['restic'], progress);
  const lab = await startLab({ name: `faults-${process.pid}`, progress });
  const cleanups: (() => unknown)[] = [() => lab.stop()];
  let cleaning: Promise<void> | undefined;
  const cleanUp = (): Promise<void> => (cleaning ??= inOrder(cleanups));
  try {
    const csi = await ensureCsi(lab, { backend: 'shared', progress });
    const { s3, store, keyFile } = await ensureBucket(lab, BUCKET);
    const proxy = await startStoreProxy(s3.endpoint);
    const port = await freePort();
    const receiver = await receiveOn(port, randomBytes(32));
    const replicator = await startWebhook(lab.source.name);
    const clients = new Map<LabCluster, ApiClient>();
    cleanups.unshift(() => {
      proxy.close();
      replicator.stop();
      for (const client of clients.values()) client.close();
      return receiver.close();
    });
    const antipode = await installOn(lab, { regionValues: REGION_VALUES }, [
      allowedStore({ ...store.s3, endpoint: proxy.endpoint }),
    ]);
    cleanups.unshift(() => antipode.operator().kill());
    await setAccess(lab, ACCESS);
    // The lab's programs exit with this process, but the operator would outlive it.
    for (const signal of ['SIGINT', 'SIGTERM'])
      process.once(signal, () => {
        console.log(`${signal}: removing the lab`);
        void cleanUp().finally(() => process.exit(1));
      });
    return await work({
      lab,
      regions: [lab.source, lab.recovery],
      csi,
      antipode,
      replicator,
      store: {
        s3,
        spec: { ...store.s3, endpoint: proxy.endpoint },
        directory: join(s3.directory, BUCKET),
        keyFile,
        proxy,
      },
      webhook: { url: `http://127.0.0.1:${port}/`, events: receiver.events },
      api: (cluster) => {
        const client = clients.get(cluster) ?? clientFor(cluster);
        clients.set(cluster, client);
        return client;
      },
    });
  } finally {
    await cleanUp();
  }
}

async function inOrder(cleanups: readonly (() => unknown)[]): Promise<void> {
  for (const cleanup of cleanups) await cleanup();
}

function clientFor({ kubeconfig, directory }: LabCluster): ApiClient {
  const port = /https:\/\/127\.0\.0\.1:(\d+)/.exec(readFileSync(kubeconfig, 'utf8'))?.[1];
  if (port === undefined) throw new Error(`${kubeconfig} has no loopback server`);
  return createApiClient(directory, Number(port));
}
