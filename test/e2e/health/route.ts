/** A network route from one observer to one region. The lab's link to a cluster would cut off all observers at once. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

export interface Route {
  /** Replaces each lab address in the text with an address that goes through this route. */
  divert(text: string): Promise<string>;
  /** Closes open connections and blocks new ones. */
  cut(): void;
  heal(): void;
  close(): void;
}

const LOOPBACK = '127.0.0.1';
const ADDRESS = /127\.0\.0\.1:(\d+)/g;

/** @param whenCut whether new connections are reset or hang while the route is cut */
export function createRoute(whenCut: 'reset' | 'silence'): Route {
  const servers: Server[] = [];
  const sockets = new Set<Socket>();
  let isCut = false;
  const setCut = (cut: boolean): void => {
    if (cut || isCut) for (const socket of sockets) socket.destroy();
    isCut = cut;
  };
  const relay = async (port: number): Promise<string> => {
    const server = createServer((near) => {
      sockets.add(near.on('close', () => sockets.delete(near)).on('error', () => near.destroy()));
      if (!isCut) join(near, connect(port, LOOPBACK));
      else if (whenCut === 'reset') near.resetAndDestroy();
    });
    servers.push(server);
    await once(server.listen(0, LOOPBACK), 'listening');
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('the relay has no port');
    return `${LOOPBACK}:${address.port}`;
  };
  return {
    async divert(text) {
      const relays = new Map<string, string>();
      for (const [address, port] of text.matchAll(ADDRESS)) relays.set(address, await relay(Number(port)));
      return text.replaceAll(ADDRESS, (address) => relays.get(address) ?? address);
    },
    cut: () => setCut(true),
    heal: () => setCut(false),
    close() {
      setCut(true);
      for (const server of servers) server.close();
    },
  };
}

function join(near: Socket, far: Socket): void {
  near.on('close', () => far.destroy());
  far.on('error', () => near.destroy());
  near.pipe(far).pipe(near);
}
