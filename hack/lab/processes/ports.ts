/**
 * Reserves loopback ports for servers that must restart on the same port. The ports lie below the kernel's
 * ephemeral range, so an outgoing connection cannot take a killed server's port. A placeholder listener
 * holds each port until its server starts.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { LabError } from '../errors.ts';

const FIRST = 20_000;
/** The ephemeral range starts at 32768 on Linux and at 49152 elsewhere. */
const LAST = 32_000;
const ATTEMPTS = 200;
export const LOOPBACK = '127.0.0.1';

export interface HeldPort {
  readonly port: number;
  /** Releases the port. Call it just before starting the server. Idempotent. */
  release(): Promise<void>;
}

/** @throws LabError 'NoFreePort' */
export async function holdPort(): Promise<HeldPort> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const held = await tryHold(randomInt(FIRST, LAST));
    if (held !== undefined) return held;
  }
  throw new LabError('NoFreePort', `found no free port from ${FIRST} to ${LAST} on ${LOOPBACK}`);
}

/** Reserves `count` distinct ports. */
export async function holdPorts(count: number): Promise<readonly HeldPort[]> {
  const held: HeldPort[] = [];
  while (held.length < count) held.push(await holdPort());
  return held;
}

export async function releaseAll(ports: readonly HeldPort[]): Promise<void> {
  await Promise.all(ports.map((port) => port.release()));
}

/** Reserves the port for both TCP and UDP, because a DNS server needs both. */
async function tryHold(port: number): Promise<HeldPort | undefined> {
  const tcp = await listenTcp(port);
  if (tcp === undefined) return undefined;
  const udp = await listenUdp(port);
  if (udp === undefined) {
    await tcp();
    return undefined;
  }
  let released: Promise<unknown> | undefined;
  return {
    port,
    release: async () => {
      released ??= Promise.all([tcp(), udp()]);
      await released;
    },
  };
}

function listenTcp(port: number): Promise<(() => Promise<void>) | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', () => resolve(undefined));
    server.listen({ port, host: LOOPBACK, exclusive: true }, () => {
      server.unref();
      resolve(() => new Promise((done) => server.close(() => done())));
    });
  });
}

function listenUdp(port: number): Promise<(() => Promise<void>) | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => resolve(undefined));
    socket.bind({ port, address: LOOPBACK, exclusive: true }, () => {
      socket.unref();
      resolve(() => new Promise((done) => socket.close(() => done())));
    });
  });
}
