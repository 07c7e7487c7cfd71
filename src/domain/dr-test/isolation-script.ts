/** The Node.js program with which a Pod of a DR test waits until its NetworkPolicy is enforced. Pure. */
import { ALLOWED_PORT, FORBIDDEN_PORT, HELPER_ADDRESS } from './isolation-helper.ts';

export const EXIT_CODES = {
  /** The forbidden port was still reachable. */
  leak: 10,
  /** The allowed port was not reachable, so nothing was shown. */
  cutOff: 11,
  /** The Pod is isolated, but cannot resolve names. The last word of its output lists its DNS servers. */
  noDns: 12,
} as const;

export interface IsolationWait {
  /** How long the forbidden port may stay reachable. */
  readonly leakSeconds: number;
  /** How long the allowed port may stay unreachable. */
  readonly cutOffSeconds: number;
  /** A name that must then resolve within `seconds`. */
  readonly dns?: { readonly name: string; readonly seconds: number };
  readonly ports?: { readonly allowed: number; readonly forbidden: number };
}

/**
 * A round starts both connections at once. The forbidden one counts as blocked if it is refused, or still pending
 * half a second after the allowed one was accepted. Two such rounds in a row end the wait.
 */
const SCRIPT = `
const net = require('node:net');
const resolver = require('node:dns');
const { setTimeout: pause } = require('node:timers/promises');
const { leakSeconds, cutOffSeconds, dns, ports } = JSON.parse(process.argv[1]);
const host = process.env.${HELPER_ADDRESS};
const fail = (code, message) => { console.log(message); process.exit(code); };
const isPast = (since, seconds) => performance.now() - since > seconds * 1000;
const dial = (port) => {
  const socket = net.connect({ host, port });
  const result = new Promise((resolve) => socket.on('connect', () => resolve(true)).on('error', () => resolve(false)));
  return async (millis) => {
    const isConnected = await Promise.race([result, pause(millis, false)]);
    socket.destroy();
    return isConnected;
  };
};
const resolves = () => Promise.race([
  new Promise((resolve) => resolver.lookup(dns.name, (error) => resolve(!error))),
  pause(2000, false),
]);
(async () => {
  const began = performance.now();
  for (let blocked = 0; blocked < 2; await pause(100)) {
    const [allowed, forbidden] = [dial(ports.allowed), dial(ports.forbidden)];
    const isReached = await allowed(2000);
    const isLeaking = await forbidden(500);
    blocked = isReached && !isLeaking ? blocked + 1 : 0;
    if (isLeaking && isPast(began, leakSeconds))
      fail(${EXIT_CODES.leak}, host + ':' + ports.forbidden + " is reachable, although the DR test's NetworkPolicy forbids it");
    if (!isReached && isPast(began, cutOffSeconds))
      fail(${EXIT_CODES.cutOff}, host + ':' + ports.allowed + " is unreachable, although the DR test's NetworkPolicy allows it");
  }
  const isolated = performance.now();
  for (; dns && !(await resolves()); await pause(200))
    if (isPast(isolated, dns.seconds))
      fail(${EXIT_CODES.noDns}, dns.name + ' was not resolved by ' + resolver.getServers().join(','));
  process.exit(0);
})();
`;

/** The container also needs the helper's address in the variable HELPER_ADDRESS. */
export const isolationCommand = (wait: IsolationWait): readonly string[] => [
  'node',
  '-e',
  SCRIPT,
  JSON.stringify({ ports: { allowed: ALLOWED_PORT, forbidden: FORBIDDEN_PORT }, ...wait }),
];

/** Reads the DNS servers from the output of a Pod that exited with `noDns`. */
export const dnsServersIn = (output: string): readonly string[] =>
  (output.trim().split(/\s/).at(-1) ?? '')
    .split(',')
    .filter((address) => /^(\d{1,3}(\.\d{1,3}){3}|[0-9a-f]*:[0-9a-f:]+)$/i.test(address));
