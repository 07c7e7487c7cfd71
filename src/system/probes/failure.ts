/** Maps socket, TLS and undici errors to a probe failure reason and a short message. */

import { classifyNetworkError, type NetworkErrorCategory } from '../../domain/base/network-errors.ts';
import type { ProbeFailureReason } from '../../domain/executions/health/probe-history.ts';
import { ProxyError } from '../kube/client/proxy-error.ts';

/** Thrown only inside a probe. The prober converts it to a ProbeOutcome. */
export class ProbeFailure extends Error {
  override readonly name = 'ProbeFailure';
  readonly code = 'ProbeFailure';
  readonly reason: ProbeFailureReason;

  constructor(reason: ProbeFailureReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

const REASONS: Readonly<Record<NetworkErrorCategory, ProbeFailureReason>> = {
  refused: 'refused',
  reset: 'refused',
  unreachable: 'unreachable',
  timeout: 'timeout',
  'client-closed': 'protocol',
  'dns-not-found': 'dns',
  'dns-failure': 'resolver',
  'tls-handshake': 'tls',
  'certificate-validity': 'tls',
  'certificate-hostname': 'tls',
  'certificate-untrusted': 'tls',
  'certificate-invalid': 'tls',
  protocol: 'protocol',
};

/**
 * The message never contains a URL, header or body, which may hold secrets.
 * @param error anything that a socket, TLS or undici rejected with
 */
export function explainFailure(error: unknown): Pick<ProbeFailure, 'reason' | 'message'> {
  if (error instanceof ProbeFailure) return { reason: error.reason, message: error.message };
  if (error instanceof ProxyError)
    return { reason: error.failed === 'proxy' ? 'proxy' : 'unreachable', message: error.message };
  const code = codeOf(error);
  const known = classifyNetworkError(code);
  if (known === undefined) return { reason: 'protocol', message: `request failed with ${code}` };
  return { reason: REASONS[known.category], message: known.description };
}

/** Returns the code of the error or of its cause, falling back to the error's name. */
function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return 'unknown';
  if ('code' in error && typeof error.code === 'string') return error.code;
  return error.cause instanceof Error ? codeOf(error.cause) : error.name;
}
