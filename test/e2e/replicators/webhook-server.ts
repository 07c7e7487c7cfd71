/** A system with a primary and a replica behind the replicator contract, which a test can make misbehave. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type ReplicatorRequest, replicatorContract } from '../../../src/api/replicator-contract.ts';

export interface System {
  readonly roles: Record<string, 'Primary' | 'Replica' | 'None'>;
  /** Every request except `status`. */
  readonly requests: ReplicatorRequest[];
  hadTwoPrimaries: boolean;
  /** The region that was promoted last, and has the newest writes. */
  newestPrimary: string;
  /** The regions that `prepare` overwrote while they were that primary. */
  readonly overwritten: string[];
  /** Returns true if it has handled the request. */
  fault?: ((request: ReplicatorRequest, response: ServerResponse) => boolean) | undefined;
}

export async function startWebhook(primary: string) {
  const systems = new Map<string, System>();
  const system = (name: string): System => {
    const found = systems.get(name) ?? {
      roles: { [primary]: 'Primary' },
      requests: [],
      hadTwoPrimaries: false,
      newestPrimary: primary,
      overwritten: [],
    };
    systems.set(name, found);
    return found;
  };
  const answer = async (body: Promise<string>, response: ServerResponse) => {
    const request = replicatorContract.shape.request.parse(JSON.parse(await body));
    const { verb, from, to, epoch } = request;
    const own = system(request.subject);
    if (verb !== 'status') own.requests.push(request);
    if (own.fault?.(request, response) === true) return;
    if (verb === 'prepare' && own.newestPrimary === to) own.overwritten.push(to);
    if (verb === 'promote') own.newestPrimary = to;
    if (verb === 'prepare') own.roles[to] = 'Replica';
    if (verb === 'demote') own.roles[from] = 'Replica';
    if (verb === 'promote') own.roles[to] = 'Primary';
    own.hadTwoPrimaries ||= own.roles[from] === 'Primary' && own.roles[to] === 'Primary';
    const role = own.roles[verb === 'demote' ? from : to] ?? 'None';
    response.end(JSON.stringify({ state: 'Done', role, lagSeconds: 2, token: `${from}-${epoch}` }));
  };
  const server = createServer((request, response) => void answer(text(request), response)).listen(
    0,
    '127.0.0.1',
  );
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    system,
    stop: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}
