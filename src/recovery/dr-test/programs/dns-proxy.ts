/** Serves DNS over UDP and TCP, and asks the cluster's DNS over the protocol that the client used. */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { type EventEmitter, once } from 'node:events';
import { connect, createServer, isIPv6, type Socket } from 'node:net';
import { type DnsNames, type Protocol, renameQuery } from './rename-query.ts';

const TIMEOUT_MILLIS = 4000;
/** Over TCP, each message follows its length. */
const LENGTH_BYTES = 2;

interface ProxySettings extends DnsNames {
  readonly upstream: { readonly host: string; readonly port: number };
  readonly listen: { readonly host?: string; readonly port: number };
  /** Called for each query that gets no reply. */
  readonly report: (error: Error) => void;
}

export interface DnsProxy {
  readonly port: number;
  close(): void;
}

/** @throws if the port cannot be bound */
export async function serveDns({ upstream, listen, report, ...names }: ProxySettings): Promise<DnsProxy> {
  const answer = async (message: Buffer, protocol: Protocol): Promise<Buffer> => {
    const { query, replyFrom } = renameQuery(message, protocol, names);
    return replyFrom(await (protocol === 'tcp' ? askOverTcp : askOverUdp)(query, upstream));
  };
  const tcp = createServer((socket) => {
    socket.on('error', report).setTimeout(2 * TIMEOUT_MILLIS, () => socket.destroy());
    emitMessages(socket).on('message', (query: Buffer) => {
      answer(query, 'tcp')
        .then((reply) => socket.write(withLength(reply)))
        .catch(report);
    });
  });
  await once(tcp.listen(listen), 'listening');
  const bound = tcp.address();
  if (bound === null || typeof bound === 'string') throw new Error('the DNS proxy has no TCP address');

  const udp = udpSocket(bound.address);
  udp.on('message', (query, client) => {
    answer(query, 'udp')
      .then((reply) => udp.send(reply, client.port, client.address))
      .catch(report);
  });
  await once(udp.bind(bound.port, bound.address), 'listening');
  udp.on('error', report);
  return {
    port: bound.port,
    close() {
      tcp.close();
      udp.close();
    },
  };
}

function askOverTcp(query: Buffer, upstream: ProxySettings['upstream']): Promise<Buffer> {
  const socket = emitMessages(connect(upstream));
  socket.write(withLength(query));
  return nextMessage(socket).finally(() => socket.destroy());
}

function askOverUdp(query: Buffer, { host, port }: ProxySettings['upstream']): Promise<Buffer> {
  const socket = udpSocket(host);
  socket.send(query, port, host);
  return nextMessage(socket).finally(() => socket.close());
}

const udpSocket = (host: string): UdpSocket => createSocket(isIPv6(host) ? 'udp6' : 'udp4');

async function nextMessage(socket: EventEmitter): Promise<Buffer> {
  const [message] = await once(socket, 'message', { signal: AbortSignal.timeout(TIMEOUT_MILLIS) });
  return message;
}

function withLength(message: Buffer): Buffer {
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt16BE(message.length);
  return Buffer.concat([length, message]);
}

/** Makes a TCP socket emit each complete DNS message, as a UDP socket does. */
function emitMessages(socket: Socket): Socket {
  let rest = Buffer.alloc(0);
  return socket.on('data', (data: Buffer) => {
    rest = Buffer.concat([rest, data]);
    while (rest.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + rest.readUInt16BE();
      if (rest.length < end) return;
      socket.emit('message', rest.subarray(LENGTH_BYTES, end));
      rest = rest.subarray(end);
    }
  });
}
