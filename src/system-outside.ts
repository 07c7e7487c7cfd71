/** The real sockets, stores, DNS servers and child processes. Only entry points and tests import it. */
import { authority, DNS_QUERY_TIMEOUT } from './dns/authoritative.ts';
import { hostAddresses } from './dns/host-addresses.ts';
import { hostResolver } from './dns/resolve-host.ts';
import { proxyFromEnvironment } from './domain/proxy.ts';
import type { Clock } from './domain/time.ts';
import { resticReader } from './inspect/system-restic.ts';
import { createConnectionPool } from './kube/client/system-pool.ts';
import { tokenIssuer } from './kube/regions/system-tokens.ts';
import type { Outside } from './outside.ts';
import { getLocal, systemNetwork } from './probes/system-network.ts';
import { openRepository } from './replication/points/restic-format.ts';
import { s3Bucket } from './replicators/bucket/s3-bucket.ts';
import { makeKeyPair } from './report/system-keys.ts';
import type { Random } from './runtime/backoff.ts';
import { listenHttp } from './server/system-listener.ts';
import { threadsFrom } from './store/file-slots.ts';
import { awsCredentials } from './store/s3-access.ts';
import { storeOpener } from './store/system-stores.ts';

export function systemOutside(clock: Clock, random: Random, environment: NodeJS.ProcessEnv): Outside {
  const proxyFor = proxyFromEnvironment(environment);
  const threads = threadsFrom(environment['UV_THREADPOOL_SIZE']);
  const region = environment['AWS_REGION'];
  return {
    openPool: createConnectionPool,
    issueToken: tokenIssuer({ clock, proxyFor, aws: region ? { region } : {} }),
    openStore: storeOpener({ clock, random, proxyFor, threads }),
    openBucket: (location, secrets) => s3Bucket(location, { clock, random, proxyFor, secrets }),
    awsCredentials,
    network: systemNetwork(clock, proxyFor),
    authority: authority({ timeout: DNS_QUERY_TIMEOUT }),
    resolveHost: hostResolver({ timeout: DNS_QUERY_TIMEOUT }),
    addressesOf: hostAddresses(),
    listen: listenHttp,
    getLocal,
    readSnapshot: resticReader(environment),
    openRepository,
    makeKeyPair,
  };
}
