/** Reads non-resource data from an API server: the text at a path such as `/readyz`, and the server's time. */
import { type Instant, instant } from '../domain/time.ts';
import { KubeError } from './errors.ts';
import type { Transport } from './transport.ts';

/** @throws KubeError */
export async function raw(
  transport: Transport,
  path: string,
  signal: AbortSignal,
  options: { readonly attempts?: number } = {},
): Promise<string> {
  const answer = await transport.call(
    { verb: 'get', method: 'GET', path, kind: path, accept: '*/*', repeat: 'repeatable', ...options },
    signal,
  );
  if (answer.kind === 'ok') return answer.text;
  const { cluster } = transport;
  throw new KubeError('NotFound', `${cluster}: cannot get ${path}: no such object`, { cluster, status: 404 });
}

/** Reads the Date header, which every response has whatever its status. @throws KubeError if there is no response */
export async function serverTime(transport: Transport, signal: AbortSignal): Promise<Instant | undefined> {
  const path = '/version';
  const request = { verb: 'get', method: 'GET', path, kind: path, repeat: 'once' } as const;
  const { date = '' } = await transport.pass(request, 1, signal);
  const moment = Date.parse(date);
  return Number.isNaN(moment) ? undefined : instant(moment);
}
