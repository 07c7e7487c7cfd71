/** Checks from the operator that a record's new addresses are serving. */

import { type Clock, seconds } from '../../domain/base/time.ts';
import type { AddressCheck, AddressRequest } from '../../domain/graph/dns/address-check.ts';
import { isReceiverUrlAllowed } from '../../domain/records/access/receivers.ts';
import { explainFailure } from '../../system/probes/failure.ts';
import type { Network } from '../../system/probes/network.ts';
import { DeadlineExceededError, withinDeadline } from '../../system/runtime/deadline.ts';

const TIMEOUT = seconds(3);

export interface CheckAddressesDeps {
  readonly clock: Clock;
  /** The URL prefixes that a scenario may call. Undefined allows any. */
  readonly allowedUrls: readonly string[] | undefined;
  readonly network: Network;
}

/** @returns why an address is not serving, or undefined if all are */
export async function checkAddresses(
  checks: readonly AddressCheck[],
  deps: CheckAddressesDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const problems = await Promise.all(
    checks.map(async ({ address, requests }) => {
      const failures = await Promise.all(requests.map((request) => send(request, deps, signal)));
      return failures.includes(undefined) ? undefined : `${address} is not serving (${failures.join('; ')})`;
    }),
  );
  return problems.find((problem) => problem !== undefined);
}

/** @returns why the request failed, if it did */
async function send(
  request: AddressRequest,
  { clock, allowedUrls, network }: CheckAddressesDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const what = request.kind === 'tcp' ? `port ${request.port}` : `GET ${request.url.href}`;
  if (request.kind === 'http' && !isReceiverUrlAllowed(request.url.href, allowedUrls))
    return `${what}: the chart value access.receivers does not allow it`;
  try {
    return await withinDeadline(clock, TIMEOUT, signal, async (bounded) => {
      if (request.kind === 'tcp') return network.connect(request, bounded).then(() => undefined);
      // The Host header also selects and verifies the TLS certificate.
      const headers = { 'user-agent': 'antipode-probe', host: request.host };
      return network.request({ url: request.url, method: 'GET', headers }, bounded, ({ statusCode }) =>
        statusCode < 400 ? undefined : `${what}: status ${statusCode}`,
      );
    });
  } catch (error) {
    signal.throwIfAborted();
    return `${what}: ${error instanceof DeadlineExceededError ? 'timed out' : explainFailure(error).message}`;
  }
}
