/** Entry point of the in-cluster web console. The request handling is in `cluster`. */
import { access } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { systemClock } from '../system/clock.ts';
import { unauthenticatedConnection } from '../system/kube/client/in-cluster.ts';
import { createConnectionPool } from '../system/kube/client/system-pool.ts';
import { createTransport } from '../system/kube/client/transport.ts';
import { unobservedClient } from '../system/kube/observers.ts';
import { getLocal } from '../system/probes/system-network.ts';
import { describeError } from '../system/runtime/log.ts';
import { parseListen } from '../system/server/listen.ts';
import { createClusterHandler } from './cluster/handler.ts';
import { pagesIn } from './pages.ts';
import { serveConsole } from './serve.ts';

const USAGE = `Antipode's in-cluster web console. Users sign in with their own Kubernetes token.

  --listen HOST:PORT              address to listen on (default :8080, all IPv4 and IPv6 addresses)
  --certificate-authority FILE    CA certificate of the API server
                                  (default /var/run/secrets/kubernetes.io/serviceaccount/ca.crt)

The API server address is read from KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT, which are set in every Pod.
`;

/** @returns an error message if the server cannot start */
async function main(): Promise<string | undefined> {
  const { values } = parseArgs({
    options: {
      listen: { type: 'string', default: ':8080' },
      'certificate-authority': {
        type: 'string',
        default: '/var/run/secrets/kubernetes.io/serviceaccount/ca.crt',
      },
      help: { type: 'boolean' },
    },
  });
  if (values.help === true) {
    process.stdout.write(USAGE);
    return undefined;
  }
  const listen = parseListen(values.listen);
  if (listen === undefined) return `--listen is "${values.listen}": write HOST:PORT, [IPV6]:PORT or :PORT`;
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  if (host === undefined || port === undefined)
    return 'KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set: this server must run in a Pod';
  const { 'certificate-authority': caFile } = values;
  // The file is read again for each request, so that it can be rotated. Fail now if it is missing.
  await access(caFile);
  const transport = createTransport(unauthenticatedConnection({ host, port }, caFile), {
    cluster: 'objective',
    clock: systemClock,
    random: Math.random,
    openPool: createConnectionPool,
    observer: unobservedClient,
  });
  // This file runs only as the bundle dist/console-server.js.
  const readPage = pagesIn(new URL('./console/', import.meta.url));
  const handler = createClusterHandler({ clock: systemClock, getLocal, transport, readPage });
  const running = await serveConsole(listen, () => handler);
  process.stdout.write(`the console is listening on port ${running.port}\n`);
  for (const signal of ['SIGTERM', 'SIGINT'] as const)
    process.once(signal, () => void running.close().then(() => transport.close()));
  return undefined;
}

const problem = await main().catch(describeError);
if (problem !== undefined) {
  process.stderr.write(`antipode: ${problem}; see --help\n`);
  process.exitCode = 2;
}
