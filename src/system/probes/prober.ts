/**
 * Probes a target once, with a timeout. A failure of the target is returned as an outcome and not thrown, so that one
 * unreachable endpoint never disturbs the other probes.
 */

import { between, type Clock, formatDuration, type Millis } from '../../domain/base/time.ts';
import type { ProbeOutcome } from '../../domain/executions/health/probe-history.ts';
import { ProxyError } from '../kube/client/proxy-error.ts';
import { DeadlineExceededError, withDeadline } from '../runtime/deadline.ts';
import { explainFailure, type FailureText, ProbeFailure } from './failure.ts';
import { type HttpProbe, probeHttp } from './http.ts';
import type { Network, TcpProbe } from './network.ts';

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
      return { kind: 'failed', latency, ...(timedOut ? timeoutFailure(timeout) : explainFailure(error)) };
    }
  };
}

/** Reports the timeout itself instead of the error from the aborted socket. */
function timeoutFailure(timeout: Millis): FailureText {
  return { reason: 'timeout', message: `timed out after ${formatDuration(timeout)}` };
}
