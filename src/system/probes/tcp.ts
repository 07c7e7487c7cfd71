/** Runs one TCP probe, which passes if the target accepts a connection. */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Clock } from '../../domain/base/time.ts';
import type { TcpProbe } from './network.ts';
import { resolveHost } from './resolve.ts';

/**
 * Resolves when the connection is established. The attempt is cancelled when `signal` aborts.
 * @throws ProbeFailure from name resolution, or what the socket threw
 */
export async function probeTcp(probe: TcpProbe, clock: Clock, signal: AbortSignal): Promise<void> {
  const address = await resolveHost(probe.host, clock, signal);
  const socket = connect({ host: address, port: probe.port, signal });
  try {
    await once(socket, 'connect');
  } finally {
    socket.destroy();
  }
}
