/** Runs the emulators of Azure Blob Storage (Azurite) and Google Cloud Storage (fake-gcs-server) on loopback. */
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { ContainerClient, StorageSharedKeyCredential } from '@azure/storage-blob';
import type { StoreSpec } from '../../src/api/v1alpha1/dr-scenario-store.ts';
import { LOOPBACK } from '../lab/processes/ports.ts';
import type { Lab } from '../lab/types.ts';
import { addOnPrograms, untilServing } from './add-on.ts';
import { freePort } from './ports.ts';

const READY_SECONDS = 120;
const ACCOUNT = 'antipode';
/** The name of the Secret in `store`. */
export const EMULATOR_SECRET = 'emulator';

export interface Emulator {
  /** It has an empty bucket or container. */
  readonly store: StoreSpec;
  /** The values of {@link EMULATOR_SECRET}. They are static, so that no SDK looks for a metadata service. */
  readonly credentials: Readonly<Record<string, string>>;
  readonly port: number;
  stop(): Promise<void>;
}

export async function startAzurite(lab: Lab, container: string): Promise<Emulator> {
  const [port, accountKey] = [await freePort(), randomBytes(32).toString('base64')];
  const name = `azurite-${port}`;
  const program = fileURLToPath(import.meta.resolve('azurite/dist/src/blob/main.js'));
  const flags = ['--inMemoryPersistence', '--disableTelemetry', '--skipApiVersionCheck', '--silent'];
  const command = [process.execPath, program, '--blobHost', LOOPBACK, '--blobPort', String(port), ...flags];
  const { logFile } = await lab.run(name, command, { AZURITE_ACCOUNTS: `${ACCOUNT}:${accountKey}` });
  const endpoint = `http://${LOOPBACK}:${port}/${ACCOUNT}`;
  const credential = new StorageSharedKeyCredential(ACCOUNT, accountKey);
  const client = new ContainerClient(`${endpoint}/${container}`, credential, {
    retryOptions: { maxTries: 1 },
  });
  await untilServing({ name, logFile, seconds: READY_SECONDS }, () => client.createIfNotExists());
  return {
    store: { azure: { account: ACCOUNT, container, endpoint, credentialsSecret: EMULATOR_SECRET } },
    credentials: { accountKey },
    port,
    stop: () => lab.program(name).kill(),
  };
}

export async function startFakeGcs(lab: Lab, bucket: string): Promise<Emulator> {
  const program = (await addOnPrograms(['fake-gcs-server']))('fake-gcs-server');
  const port = await freePort();
  const [name, host] = [`fake-gcs-${port}`, `${LOOPBACK}:${port}`];
  const endpoint = `http://${host}`;
  const address = ['-host', LOOPBACK, '-port', String(port), '-public-host', host, '-external-url', endpoint];
  const { logFile } = await lab.run(name, [program, '-scheme', 'http', '-backend', 'memory', ...address]);
  await untilServing({ name, logFile, seconds: READY_SECONDS }, async () => {
    const request = { method: 'POST', body: JSON.stringify({ name: bucket }) };
    return (await fetch(`${endpoint}/storage/v1/b`, request)).ok || undefined;
  });
  return {
    store: { gcs: { bucket, endpoint, credentialsSecret: EMULATOR_SECRET } },
    credentials: { accessToken: 'static' },
    port,
    stop: () => lab.program(name).kill(),
  };
}
