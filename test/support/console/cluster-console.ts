/** Starts an in-cluster console in front of a fake API server that the test controls. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClusterHandler } from '../../../src/console-server/cluster/handler.ts';
import type { ReadPage } from '../../../src/console-server/pages.ts';
import { serveConsole } from '../../../src/console-server/serve.ts';
import type { Clock } from '../../../src/domain/base/time.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { unauthenticatedConnection } from '../../../src/system/kube/client/in-cluster.ts';
import { createConnectionPool } from '../../../src/system/kube/client/system-pool.ts';
import { createTransport } from '../../../src/system/kube/client/transport.ts';
import { unobservedClient } from '../../../src/system/kube/observers.ts';
import { getLocal } from '../../../src/system/probes/system-network.ts';
import { startServer } from '../kube/api-server.ts';
import { SERVER_CERTIFICATE } from '../kube/certificates.ts';

interface Around {
  /** The handler of the fake API server. It receives the token of each request. */
  readonly answer: Parameters<typeof startServer>[0];
  readonly readPage: ReadPage;
  readonly clock: Clock;
}

export async function startClusterConsole({ answer, readPage, clock }: Around) {
  const api = await startServer(answer);
  const directory = await mkdtemp(join(tmpdir(), 'antipode-console-'));
  const caFile = join(directory, 'ca.crt');
  await writeFile(caFile, SERVER_CERTIFICATE);
  const transport = createTransport(
    unauthenticatedConnection({ host: '127.0.0.1', port: `${api.port}` }, caFile),
    {
      cluster: 'objective',
      clock,
      random: () => 0,
      openPool: createConnectionPool,
      observer: unobservedClient,
    },
  );
  const handler = createClusterHandler({
    clock: systemClock,
    getLocal,
    transport,
    readPage,
  });
  const running = await serveConsole({ host: '127.0.0.1', port: 0 }, () => handler);
  return {
    port: running.port,
    /** Stops the API server. */
    lose: () => api.close(),
    close: async (): Promise<void> => {
      await running.close();
      await transport.close();
      await api.close();
      await rm(directory, { recursive: true });
    },
  };
}
