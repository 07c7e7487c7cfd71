/**
 * Serves the results of Inspect executions. The server has no authentication: it serves only what an execution has
 * requested, once, and encrypted for the key in that execution. Nothing passes through etcd.
 */

import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { DownloadAddress } from '../../api/v1alpha1/dr-execution-control.ts';
import { onAbort } from '../../system/runtime/deadline.ts';
import type { Listen } from '../../system/server/listen.ts';
import { encryptChunks } from '../../system/store/age.ts';

export interface Offer {
  /** Of the execution. It is the path of the download. */
  readonly uid: string;
  readonly recipient: string;
  /** For messages. */
  readonly what: string;
  readonly read: (signal: AbortSignal) => AsyncIterable<Uint8Array>;
}

export interface Delivery extends Offer {
  readonly state: 'offered' | 'sending' | 'sent' | 'failed';
  readonly problem?: string;
}

/** The keys are `namespace/name` of the executions. */
export interface Downloads {
  readonly address: DownloadAddress;
  get(key: string): Delivery | undefined;
  offer(key: string, offer: Offer): Delivery;
  /** Also stops a transfer. */
  withdraw(key: string): void;
}

const SERVICE_PORT = 8081;

/** Serves until `lifetime` aborts. @throws the system error if the port cannot be bound */
export async function serveDownloads(
  listen: Listen,
  service: DownloadAddress['service'],
  lifetime: AbortSignal,
): Promise<Downloads> {
  const deliveries = new Map<string, Delivery>();
  /** One at a time, which bounds the operator's memory. Clients retry. */
  let sending: { readonly key: string; readonly response: Writable } | undefined;
  const address =
    service === undefined ? { host: '127.0.0.1', port: 0 } : { host: undefined, port: SERVICE_PORT };
  const listener = await listen(address, (path, respond) => {
    const [key = '', delivery] =
      [...deliveries].find(([, { uid, state }]) => path === `/${uid}` && state === 'offered') ?? [];
    if (delivery === undefined) return void respond(404, 'text/plain').end('there is no such download');
    if (sending !== undefined) return void respond(429, 'text/plain').end('another download is running');
    const response = respond(200, 'application/octet-stream');
    sending = { key, response };
    deliveries.set(key, { ...delivery, state: 'sending' });
    void send(delivery, response).then((result) => {
      sending = undefined;
      return deliveries.get(key)?.uid === delivery.uid && deliveries.set(key, result);
    });
  });
  onAbort(lifetime, () => void listener.close());
  return {
    address: { ...(service && { service }), port: listener.port },
    get: (key) => deliveries.get(key),
    offer: (key, offer) => {
      const delivery = { ...offer, state: 'offered' } as const;
      deliveries.set(key, delivery);
      return delivery;
    },
    withdraw: (key) => {
      deliveries.delete(key);
      if (sending?.key === key) sending.response.destroy();
    },
  };
}

/** After an error the stream lacks its last block, so a client cannot take a part for the whole. */
async function send(offer: Offer, response: Writable): Promise<Delivery> {
  const closed = new AbortController();
  response.once('close', () => closed.abort());
  try {
    await pipeline(encryptChunks(offer.read(closed.signal), { id: offer.recipient }), response);
    return { ...offer, state: 'sent' };
  } catch (error) {
    return { ...offer, state: 'failed', problem: error instanceof Error ? error.message : String(error) };
  }
}
