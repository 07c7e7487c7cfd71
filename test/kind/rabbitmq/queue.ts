/** A client of the quorum queue in `hack/kind/rabbitmq`. Each record is the time at which it was sent. */
import { setTimeout } from 'node:timers/promises';

/** Must match cluster.yaml. */
const PORT = 30672;
const WRITE_EVERY_MILLIS = 1000;
const BATCH = 200;

/** @param login `user:password` */
export function queueAt(address: string, login: string) {
  const ask = async (method: string, path: string, body: object, millis: number) => {
    const response = await fetch(`http://${address}:${PORT}/api/${path}`, {
      method,
      // A connection that is kept open would stay with a Pod that is shutting down.
      headers: {
        authorization: `Basic ${btoa(login)}`,
        'content-type': 'application/json',
        connection: 'close',
      },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(millis),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
    return text;
  };
  return {
    declare: () =>
      ask('PUT', 'queues/%2F/records', { durable: true, arguments: { 'x-queue-type': 'quorum' } }, 60_000),
    /** The API answers only after the queue has confirmed the message. */
    async write(record: number): Promise<void> {
      const message = {
        routing_key: 'records',
        payload: String(record),
        payload_encoding: 'string',
        properties: { delivery_mode: 2 },
      };
      const answer = await ask('POST', 'exchanges/%2F/amq.default/publish', message, 5000);
      if (JSON.parse(answer).routed !== true) throw new Error('the queue is missing');
    },
    /** Consumes all messages. */
    async drain(): Promise<number[]> {
      const records: number[] = [];
      for (let isFull = true; isFull;) {
        const request = { count: BATCH, ackmode: 'ack_requeue_false', encoding: 'auto' };
        const batch: { payload: string }[] = JSON.parse(
          await ask('POST', 'queues/%2F/records/get', request, 300_000),
        );
        records.push(...batch.map(({ payload }) => Number(payload)));
        isFull = batch.length === BATCH;
      }
      return records;
    },
  };
}

export type Queue = ReturnType<typeof queueAt>;

/** Writes to each of the queues once a second, as clients in both regions would, until `stop`. */
export function writeTo(queues: readonly Queue[]) {
  const confirmed: number[] = [];
  const stopped = new AbortController();
  let last = 0;
  const loops = queues.map(async (queue) => {
    while (!stopped.signal.aborted) {
      last = Math.max(Date.now(), last + 1);
      const record = last;
      const [result] = await Promise.allSettled([queue.write(record)]);
      if (result.status === 'fulfilled') confirmed.push(record);
      await setTimeout(WRITE_EVERY_MILLIS);
    }
  });
  return {
    confirmed,
    async stop(): Promise<void> {
      stopped.abort();
      await Promise.all(loops);
    },
  };
}
