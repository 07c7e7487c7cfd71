/** Finds a free loopback port for a program that may be killed and restarted on the same port. */
import { holdPort } from '../lab/processes/ports.ts';

/** The port is below the ephemeral range, so an outgoing connection cannot take it while the program is down. */
export async function freePort(): Promise<number> {
  const held = await holdPort();
  await held.release();
  return held.port;
}
