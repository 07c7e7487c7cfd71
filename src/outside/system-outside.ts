/** The real sockets, stores, DNS servers and child processes. Only entry points and tests import it. */

import { proxyFromEnvironment } from '../domain/base/proxy.ts';
import type { Clock } from '../domain/base/time.ts';
import { resticReader } from '../replication/inspect/system-restic.ts';
import { cheapKeyFor, openRepository } from '../replication/points/restic-format.ts';
import { s3Bucket } from '../replication/replicators/bucket/s3-bucket.ts';
import { authority } from '../system/dns/authoritative.ts';
import { DNS_QUERY_TIMEOUT, hostAddresses, hostResolver } from '../system/dns/resolver.ts';
import { createConnectionPool } from '../system/kube/client/system-pool.ts';
import { tokenIssuer } from '../system/kube/regions/system-tokens.ts';
import { getLocal, systemNetwork } from '../system/probes/system-network.ts';
import type { Random } from '../system/runtime/backoff.ts';
import { listenHttp } from '../system/server/system-listener.ts';
import { makeKeyPair } from '../system/signing/system-keys.ts';
import { threadsFrom } from '../system/store/file-slots.ts';
import { awsCredentials } from '../system/store/s3.ts';
import { storeOpener } from '../system/store/system-stores.ts';
import type { Outside } from './outside.ts';

export function systemOutside(clock: Clock, random: Random, environment: NodeJS.ProcessEnv): Outside {
  const proxyFor = proxyFromEnvironment(environment);
  const threads = threadsFrom(environment['UV_THREADPOOL_SIZE']);
  const region = environment['AWS_REGION'];
  return {
    openPool: createConnectionPool,
    issueToken: tokenIssuer({ clock, proxyFor, aws: region ? { region } : {}, azure: {} }),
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
    // The CLI loads a module on its first use, and its help must not load this one's schemas.
    openRepository: (...args) => openRepository(...args),
    cheapKeyFor: (...args) => cheapKeyFor(...args),
    makeKeyPair,
  };
}
