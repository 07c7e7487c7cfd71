/** The modelled outside world of one operator or CLI process. */
import { createPublicKey } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { millis } from '../../../src/domain/base/time.ts';
import type { Outside } from '../../../src/outside/outside.ts';
import { InspectError } from '../../../src/replication/inspect/error.ts';
import { keyFromSeed } from '../../../src/replication/points/record-file.ts';
import { retrying } from '../../../src/system/store/retry.ts';
import { StoreError } from '../../../src/system/store/store.ts';
import { bucketStore, type Send } from '../data/bucket.ts';
import { cheapKeyFor, openRepository, readSnapshot } from '../data/repository.ts';
import { connectionPool } from './api-connection.ts';
import { type Client, flakyFault, latency, socketError, TextBody } from './client.ts';
import { addressesOf } from './dns.ts';
import { RECEIVER_HOST, REPLICATOR_HOST } from './installation.ts';
import type { Surroundings } from './surroundings.ts';
import { issueToken } from './tokens.ts';

export function modelledOutside(world: Surroundings, client: Client): Outside {
  const { scheduler, listeners } = world;
  const send = storeConnection(world, client);
  return {
    openPool: (connection) => connectionPool(world, client, connection),
    openStore: ({ s3, filesystem }) => {
      if (s3 !== undefined) return bucketStore(world.bucket, s3, send);
      if (filesystem === undefined) return world.notModelled('Azure and Google stores');
      return bucketStore(
        world.operatorVolume,
        { bucket: 'volume', region: 'objective', forcePathStyle: false },
        send,
      );
    },
    issueToken: async ({ region }) => issueToken(world, region),
    openBucket: () => world.notModelled("an application's bucket"),
    awsCredentials: async () => world.notModelled('AWS profiles'),
    network: network(world, client),
    authority: world.dns,
    resolveHost: async (host) => world.notModelled(`resolving ${host}`),
    addressesOf: async () => world.notModelled('Alertmanager'),
    listen: async (_address, handle) => {
      const port = listeners.push({ handle, process: client.process });
      return { host: '127.0.0.1', port, close: async () => void (listeners[port - 1] = undefined) };
    },
    getLocal: async (port, path, signal) => {
      await client.clock.sleep(millis(latency(client)), signal);
      const listener = listeners[port - 1];
      if (listener === undefined || listener.process.isKilled || listener.process.frozenUntil > scheduler.now)
        throw socketError('ECONNREFUSED');
      const response = { status: 0, body: new PassThrough() };
      listener.handle(path, (status) => Object.assign(response, { status }).body);
      return response;
    },
    async *readSnapshot({ command, connection, snapshot, path }) {
      const files = world.bucket.isDown ? undefined : readSnapshot(world.bucket, connection, snapshot);
      if (files === undefined) throw new InspectError('restic failed: the snapshot cannot be read');
      if (command === 'dump') {
        const file = files.get(path.toString().slice(1));
        if (file === undefined)
          throw new InspectError(`restic failed: ${path.toString()} is not in the snapshot`);
        yield Buffer.from(file.content);
        return;
      }
      const nodes = [...files].map(([name, { bytes, modifiedAt }]) => ({
        name,
        type: 'file',
        size: bytes,
        mtime: new Date(modifiedAt),
      }));
      yield Buffer.from(JSON.stringify({ nodes }));
    },
    openRepository,
    cheapKeyFor,
    makeKeyPair: () => {
      const key = keyFromSeed(crypto.getRandomValues(new Uint8Array(32)));
      return {
        privateKey: key.export({ type: 'pkcs8', format: 'pem' }),
        publicKey: createPublicKey(key).export({ type: 'spki', format: 'pem' }),
      };
    },
  };
}

/** A fault at a chosen write outlasts the store's own retries, so that its caller has to handle it. */
function storeConnection({ faults, timeline, removalListeners }: Surroundings, client: Client): Send {
  const { clock, dice } = client;
  const isTransient = (error: unknown): boolean =>
    error instanceof StoreError && error.code === 'StoreUnavailable';
  const broken = (): Error => new StoreError('StoreUnavailable', 'the store closed the connection');
  const isCutOff = (): boolean =>
    faults.has(client.inside ? `no bucket in ${client.inside.region.name}` : 'no bucket outside the regions');
  return async ({ verb, key, isWrite }, work, signal) => {
    const write = isWrite ? `store:${verb}:${key.split('/')[1]}` : undefined;
    client.onSend?.(write);
    client.inside?.onRequest();
    await clock.sleep(millis(5 + latency(client)), signal);
    const lasting = write === undefined ? undefined : client.onArrival?.(write);
    const attempt = async (): Promise<ReturnType<typeof work>> => {
      const fault = lasting ?? (faults.has('flaky store') ? flakyFault(client) : undefined);
      if (isWrite) timeline.trace(key);
      timeline.note(
        isWrite ? 'writes' : 'requests',
        `${client.process.name}: store ${verb} ${key} ${fault ?? ''}`,
      );
      if (fault === 'reject' || isCutOff()) throw broken();
      const result = work();
      if (verb === 'remove' && client.onSend !== undefined)
        for (const listener of removalListeners) listener(key);
      await clock.sleep(millis(latency(client)), signal);
      if (fault === 'lose-response') throw broken();
      return result;
    };
    return retrying(attempt, isTransient, { clock, random: dice.next }, signal);
  };
}

/** A region's probe passes while it has power, even if its API server is cut off, unless all routes to it are. */
function network(world: Surroundings, client: Client): Outside['network'] {
  const travel = (signal: AbortSignal): Promise<void> => client.clock.sleep(millis(latency(client)), signal);
  const answer = ({ hostname }: URL, body: string): { status: number; body: string } => {
    if (hostname === REPLICATOR_HOST) return world.replicator.handle(body);
    const region = hostname === RECEIVER_HOST ? undefined : world.cluster(hostname.split('.')[0]);
    if (
      region !== undefined &&
      (region.isDown || world.faults.has(`partition of all routes to ${region.name}`))
    )
      throw socketError('ECONNREFUSED');
    return { status: 200, body: '' };
  };
  return {
    request: async ({ url, body = '' }, signal, read) => {
      await travel(signal);
      const response = answer(url, body);
      return read({ statusCode: response.status, headers: {}, body: new TextBody(response.body) });
    },
    connect: async ({ host }, signal) => {
      await travel(signal);
      const region =
        world.regions.find((one) => addressesOf(one).includes(host)) ??
        world.notModelled(`the address ${host}`);
      if (region.isDown || world.faults.has(`broken balancer in ${region.name}`))
        throw socketError('ECONNREFUSED');
    },
  };
}
