/**
 * Probes a target once, with a timeout. A failure of the target is returned as an outcome and not thrown, so that one
 * unreachable endpoint never disturbs the other probes.
 */

import { textAt } from '../../api/fields.ts';
import { between, type Clock, formatDuration, type Millis } from '../../domain/base/time.ts';
import type { ProbeOutcome } from '../../domain/executions/health/probe-history.ts';
import { ProxyError } from '../kube/client/proxy-error.ts';
import { DeadlineExceededError, withDeadline } from '../runtime/deadline.ts';
import { explainFailure, ProbeFailure } from './failure.ts';
import type { Network, TcpProbe } from './network.ts';

interface HttpProbe {
  readonly url: URL;
  /** Status codes that count as success. A redirect that is listed is not followed. */
  readonly expectedStatus: readonly number[];
}

const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
/** The same limit as for kubelet probes. */
const MAX_REQUESTS = 10;

/**
 * Runs one HTTP probe. Only the status and headers are read, so the size of the body does not matter.
 * Resolves if the endpoint returns an expected status. Like the kubelet, it follows redirects on the same host only,
 * because a response from another host says nothing about this one. Certificates are verified against Node's CAs
 * and those in NODE_EXTRA_CA_CERTS.
 * The request is cancelled when `signal` aborts.
 * @throws ProbeFailure, or what the socket, TLS or HTTP parser threw
 */
async function probeHttp(probe: HttpProbe, network: Network, signal: AbortSignal): Promise<void> {
  const headers = { 'user-agent': 'antipode-probe', accept: '*/*' };
  let { url } = probe;
  for (let requests = 0; requests < MAX_REQUESTS; requests += 1) {
    const { status, location } = await network.request(
      { url, method: 'GET', headers },
      signal,
      (response) => ({
        status: response.statusCode,
        location: textAt(response.headers, 'location'),
      }),
    );
    if (probe.expectedStatus.includes(status)) return;
    const description = `HTTP status ${status}`;
    if (!REDIRECTS.has(status) || location === undefined || !URL.canParse(location, url.href))
      throw new ProbeFailure(status >= 500 ? 'error' : 'status', description);
    const next = new URL(location, url);
    if (next.hostname !== probe.url.hostname || !/^https?:$/.test(next.protocol))
      throw new ProbeFailure('elsewhere', `${description}, a redirect to another host`);
    url = next;
  }
  throw new ProbeFailure('status', `stopped after ${MAX_REQUESTS} redirects`);
}

/** A probe's target as a discriminated union, instead of the API's optional sibling fields. */
export type ProbeTarget = ({ readonly kind: 'http' } & HttpProbe) | ({ readonly kind: 'tcp' } & TcpProbe);

/** @throws only the abort reason of `signal` */
export type Prober = (target: ProbeTarget, timeout: Millis, signal: AbortSignal) => Promise<ProbeOutcome>;

/** @param clock measures latency and ends probes that take longer than their timeout */
export function proberFor(clock: Clock, network: Network): Prober {
  return async (target, timeout, signal) => {
    const started = clock.tick();
    let deadline: AbortSignal | undefined;
    try {
      await withDeadline(clock, timeout, signal, (bounded) => {
        deadline = bounded;
        return target.kind === 'http'
          ? probeHttp(target, network, bounded)
          : network.connect(target, bounded);
      });
      return { kind: 'passed', latency: between(started, clock.tick()) };
    } catch (error) {
      signal.throwIfAborted();
      const latency = between(started, clock.tick());
      // A timeout of the resolver or the proxy is not a failure of the target.
      const isExplained = error instanceof ProbeFailure || error instanceof ProxyError;
      const timedOut = deadline?.reason instanceof DeadlineExceededError && !isExplained;
      // The timeout itself is reported instead of the error from the aborted socket.
      const late = { reason: 'timeout', message: `timed out after ${formatDuration(timeout)}` } as const;
      return { kind: 'failed', latency, ...(timedOut ? late : explainFailure(error)) };
    }
  };
}
