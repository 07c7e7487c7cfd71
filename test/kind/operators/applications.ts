/** The applications in `hack/kind/operators`, as their clients see them. Each record is the time at which it was sent. */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect } from 'vitest';
import { addressOf } from '../../../hack/kind/clusters.ts';
import type { Cluster } from '../../../hack/lab/types.ts';
import { POLLING } from '../store.ts';

export interface Records {
  /** Resolves only if the application has acknowledged the record. */
  write(record: number): Promise<unknown>;
  read(): Promise<number[]>;
}

export interface Application {
  /** The application's namespace, and its operator's if that is another. Each gets a scenario. */
  readonly namespaces: readonly [string, ...string[]];
  readonly recordsIn?: (region: Cluster) => Promise<Records>;
  /** How long it may keep an acknowledged record in a buffer, where reads and copies miss it. */
  readonly unsavedMillis?: number;
  /** The pause between two writes, where each costs much CPU time. */
  readonly pauseMillis?: number;
  /** How many database instances a default DR test must read. */
  readonly testedInstances?: number;
  /** Checks that the operator does new work. */
  readonly expectWorking?: (region: Cluster) => Promise<void>;
}

async function ask(url: string, request: RequestInit = {}, millis = 5000): Promise<string> {
  // A connection that is kept open would stay with a Pod that is shutting down.
  const headers = new Headers(request.headers);
  headers.set('connection', 'close');
  const response = await fetch(url, { ...request, headers, signal: AbortSignal.timeout(millis) });
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response.text();
}

const redis: Application = {
  namespaces: ['queue', 'ot-operators'],
  unsavedMillis: 1000,
  async recordsIn({ name }) {
    const host = await addressOf(name);
    const run = async (command: string, reply: RegExp) => {
      const socket = connect({ host, port: 30379, signal: AbortSignal.timeout(5000) });
      socket.write(`AUTH only-for-tests\r\n${command}\r\nQUIT\r\n`);
      const answer = await text(socket);
      if (!reply.test(answer)) throw new Error(answer);
      return answer;
    };
    return {
      write: (record) => run(`RPUSH records ${record}`, /^:\d+/m),
      read: async () => (await run('LRANGE records 0 -1', /^\*/m)).match(/^\d+/gm)?.map(Number) ?? [],
    };
  },
};

/** A remote write of one sample of `records`: Protocol Buffers, in a single Snappy literal. */
function remoteWrite(at: number): Uint8Array<ArrayBuffer> {
  const varint = (n: number): number[] => (n < 128 ? [n] : [(n % 128) + 128, ...varint(Math.floor(n / 128))]);
  const field = (tag: number, bytes: Iterable<number>) => [tag * 8 + 2, [...bytes].length, ...bytes];
  const label = [...field(1, Buffer.from('__name__')), ...field(2, Buffer.from('records'))];
  const message = field(1, [...field(1, label), ...field(2, [16, ...varint(at)])]);
  return Uint8Array.from([message.length, (message.length - 1) * 4, ...message]);
}

const prometheus: Application = {
  namespaces: ['monitoring'],
  async recordsIn({ name }) {
    const api = `http://${await addressOf(name)}:30090/api/v1`;
    return {
      write: (record) => ask(`${api}/write`, { method: 'POST', body: remoteWrite(record) }),
      async read() {
        const [series] = JSON.parse(await ask(`${api}/query?query=records[6h]`)).data.result;
        return (series?.values ?? []).map(([seconds]: [number]) => Math.round(seconds * 1000));
      },
    };
  },
  /** The operator looks for each CRD once, and logs those that it then ignores. */
  async expectWorking(region) {
    const log = await region.kubectl(['-n', 'monitoring', 'logs', 'deployment/prometheus-operator']);
    expect(log).not.toContain('not installed in the cluster');
  },
};

const victoriametrics: Application = {
  namespaces: ['metrics', 'vm'],
  // A sample waits up to two periods of 2 s to enter a part in memory, and that part two of 5 s to reach the disk.
  unsavedMillis: 15_000,
  async recordsIn({ name }) {
    const server = `http://${await addressOf(name)}:30428`;
    return {
      write: (record) =>
        ask(`${server}/api/v1/import/prometheus`, { method: 'POST', body: `records 0 ${record}\n` }),
      async read() {
        await ask(`${server}/internal/force_flush`);
        const lines = (await ask(`${server}/api/v1/export?match[]=records`)).split('\n').filter(Boolean);
        return lines.flatMap((line) => JSON.parse(line).timestamps);
      },
    };
  },
};

function certManager(): Application {
  let firstRoot: string | undefined;
  return {
    namespaces: ['certificates', 'cert-manager'],
    /** A new certificate is issued, and by the root that the source had at first. */
    async expectWorking(region) {
      const name = `leaf-${Date.now()}`;
      const spec = { commonName: name, secretName: name, issuerRef: { name: 'root' } };
      const leaf = { apiVersion: 'cert-manager.io/v1', kind: 'Certificate', metadata: { name }, spec };
      await region.kubectl(['-n', 'certificates', 'create', '-f', '-'], { input: JSON.stringify(leaf) });
      const root = () =>
        region.kubectl(['-n', 'certificates', 'get', 'secret', name, '-o', 'jsonpath={.data.ca\\.crt}']);
      await expect.poll(root, POLLING).not.toBe('');
      firstRoot ??= await root();
      expect(await root()).toBe(firstRoot);
    },
  };
}

const BATCH = 50;
/** Reading takes a message off its queue, so each operation is checked with those sent since the one before. */
const received: number[] = [];

const rabbitmq: Application = {
  namespaces: ['rabbit', 'rabbitmq-system'],
  pauseMillis: 1000,
  async recordsIn(region) {
    const api = `http://${await addressOf(region.name)}:30672/api`;
    const headers = { authorization: `Basic ${btoa('test:only-for-tests')}` };
    const send = async (method: string, path: string, body: object, millis?: number) =>
      JSON.parse(
        (await ask(`${api}/${path}`, { method, headers, body: JSON.stringify(body) }, millis)) || '{}',
      );
    return {
      /** The API answers only after the quorum queue has confirmed the message. */
      async write(record) {
        const message = { routing_key: 'records', payload: String(record), payload_encoding: 'string' };
        const body = { ...message, properties: { delivery_mode: 2 } };
        if ((await send('POST', 'exchanges/%2F/amq.default/publish', body)).routed === true) return;
        await send('PUT', 'queues/%2F/records', { durable: true, arguments: { 'x-queue-type': 'quorum' } });
        throw new Error('the queue was missing');
      },
      /** The server closes a connection that waits for a minute, as one request for the whole queue would. */
      async read() {
        const request = { count: BATCH, ackmode: 'ack_requeue_false', encoding: 'auto' };
        for (;;) {
          const messages: { payload: string }[] = await send(
            'POST',
            'queues/%2F/records/get',
            request,
            60_000,
          );
          received.push(...messages.map(({ payload }) => Number(payload)));
          if (messages.length < BATCH) return received;
        }
      },
    };
  },
};

const cloudNativePg: Application = {
  namespaces: ['ledger', 'cnpg-system'],
  testedInstances: 2,
  pauseMillis: 1000,
  async recordsIn(region) {
    const psql = ['exec', 'service/ledger-rw', '-c', 'postgres', '--', 'psql', 'app', '-Atc'];
    const sql = (statement: string) =>
      region.kubectl(['--request-timeout=10s', '-n', 'ledger', ...psql, statement]);
    return {
      write: (record) => sql(`INSERT INTO records VALUES (${record})`),
      read: async () => (await sql('SELECT at FROM records')).split('\n').map(Number),
    };
  },
};

/** RabbitMQ's operator needs cert-manager. */
export const APPLICATIONS: Readonly<Record<string, Application>> = {
  'cert-manager': certManager(),
  redis,
  prometheus,
  victoriametrics,
  rabbitmq,
  'cloudnative-pg': cloudNativePg,
};
