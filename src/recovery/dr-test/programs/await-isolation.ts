/** The program with which a Pod waits until its NetworkPolicy is enforced. Argument: IsolationCheck as JSON. */
import { getServers, lookup } from 'node:dns';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import {
  EXIT_CODES,
  HELPER_ADDRESS,
  type IsolationCheck,
} from '../../../domain/executions/dr-test/program-contract.ts';

const { leakSeconds, cutOffSeconds, dns, ports }: IsolationCheck = JSON.parse(process.argv[1] ?? '');
const host = process.env[HELPER_ADDRESS];

function fail(code: number, message: string): never {
  console.log(message);
  process.exit(code);
}

const isPast = (since: number, seconds: number): boolean => performance.now() - since > seconds * 1000;

/** Starts a connection. @returns a function that waits for it, closes it, and tells whether it was accepted */
function dial(port: number): (millis: number) => Promise<boolean> {
  const socket = connect({ host, port });
  const result = new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true)).on('error', () => resolve(false));
  });
  return (millis) => Promise.race([result, pause(millis, false)]).finally(() => socket.destroy());
}

/**
 * A round starts both connections at once. The forbidden one counts as blocked if it is refused, or still pending
 * half a second after the allowed one was accepted. Two such rounds in a row end the wait.
 */
async function awaitIsolation(): Promise<void> {
  const began = performance.now();
  let blockedRounds = 0;
  while (blockedRounds < 2) {
    const [allowed, forbidden] = [dial(ports.allowed), dial(ports.forbidden)];
    const isReached = await allowed(2000);
    const isLeaking = await forbidden(500);
    blockedRounds = isReached && !isLeaking ? blockedRounds + 1 : 0;
    if (isLeaking && isPast(began, leakSeconds))
      fail(
        EXIT_CODES.leak,
        `${host}:${ports.forbidden} is reachable, although the DR test's NetworkPolicy forbids it`,
      );
    if (!isReached && isPast(began, cutOffSeconds))
      fail(
        EXIT_CODES.cutOff,
        `${host}:${ports.allowed} is unreachable, although the DR test's NetworkPolicy allows it`,
      );
    await pause(100);
  }
}

const resolves = (name: string): Promise<boolean> =>
  Promise.race([
    new Promise<boolean>((resolve) => lookup(name, (error) => resolve(!error))),
    pause(2000, false),
  ]);

async function awaitDns(name: string, seconds: number): Promise<void> {
  const began = performance.now();
  while (!(await resolves(name))) {
    if (isPast(began, seconds))
      fail(EXIT_CODES.noDns, `${name} was not resolved by ${getServers().join(',')}`);
    await pause(200);
  }
}

async function main(): Promise<void> {
  await awaitIsolation();
  if (dns !== undefined) await awaitDns(dns.name, dns.seconds);
  process.exit(0);
}

void main();
