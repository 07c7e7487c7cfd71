/** POSTs one message. Redirects are not followed, so a message reaches only the allowed URL. */

import { type Clock, seconds } from '../../domain/base/time.ts';
import { explainFailure } from '../../system/probes/failure.ts';
import type { Network, SingleRequest } from '../../system/probes/network.ts';
import { DeadlineExceededError, withinDeadline } from '../../system/runtime/deadline.ts';
import { readLimited } from '../../system/runtime/read-limited.ts';

const TIMEOUT = seconds(10);
/** How much of a response body is logged. */
const MAX_EXCERPT_LENGTH = 200;

export interface Message extends Omit<SingleRequest, 'url' | 'method'> {
  readonly url: string;
  readonly body: string;
}

export type Posted =
  | { readonly kind: 'taken'; readonly status: number }
  /** The receiver rejected this message. `excerpt` is the start of the response body, for the log only. */
  | { readonly kind: 'refused'; readonly message: string; readonly excerpt: string }
  /** The receiver is unreachable or temporarily unavailable. */
  | { readonly kind: 'away'; readonly message: string };

export type Post = (message: Message, signal: AbortSignal) => Promise<Posted>;

/** @returns a function that throws only the reason of its signal */
export function poster(clock: Clock, network: Network): Post {
  return async (message, signal) => {
    try {
      return await withinDeadline(clock, TIMEOUT, signal, (bounded) => send(message, network, bounded));
    } catch (error) {
      signal.throwIfAborted();
      const isLate = error instanceof DeadlineExceededError;
      return { kind: 'away', message: isLate ? error.message : explainFailure(error).message };
    }
  };
}

function send({ url, headers, ...rest }: Message, network: Network, signal: AbortSignal): Promise<Posted> {
  const request = {
    url: new URL(url),
    method: 'POST',
    headers: { 'user-agent': 'antipode', ...headers },
    ...rest,
  } as const;
  return network.request(request, signal, async (response) => {
    const { statusCode: status } = response;
    if (status >= 200 && status < 300) return { kind: 'taken', status };
    const message = `responded with status ${status}`;
    if (status >= 500 || status === 429) return { kind: 'away', message };
    const { bytes } = await readLimited(response.body, MAX_EXCERPT_LENGTH);
    return { kind: 'refused', message, excerpt: bytes.toString() };
  });
}
