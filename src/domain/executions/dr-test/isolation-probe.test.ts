import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { dnsServersIn, type IsolationWait, isolationCommand } from './isolation-probe.ts';
import { EXIT_CODES, HELPER_ADDRESS } from './program-contract.ts';

/** A listener that closes after `accepts` connections. */
async function listener(accepts: number) {
  const seen = { port: 0, connections: 0 };
  const server = createServer((socket) => {
    socket.destroy();
    seen.connections += 1;
    if (seen.connections >= accepts) server.close();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  seen.port = (server.address() as AddressInfo).port;
  if (accepts === 0) server.close();
  onTestFinished(() => void server.close());
  return seen;
}

async function run(allowedAccepts: number, forbiddenAccepts: number, wait: Partial<IsolationWait>) {
  const [allowed, forbidden] = await Promise.all([listener(allowedAccepts), listener(forbiddenAccepts)]);
  const ports = { allowed: allowed.port, forbidden: forbidden.port };
  const [, ...args] = isolationCommand({ leakSeconds: 60, cutOffSeconds: 60, ports, ...wait });
  const [code] = await once(
    execFile(process.execPath, args, { env: { [HELPER_ADDRESS]: '127.0.0.1' } }),
    'exit',
  );
  return { code, leaks: forbidden.connections };
}

it('waits for a policy that is enforced late', async () => {
  const dns = { name: 'localhost', seconds: 10 };
  expect(await run(Infinity, 5, { dns })).toEqual({ code: 0, leaks: 5 });
});

it('fails if the policy is never enforced', async () => {
  expect(await run(Infinity, Infinity, { leakSeconds: 0 })).toMatchObject({ code: EXIT_CODES.leak });
});

it('does not mistake a helper that is down for isolation', async () => {
  expect(await run(0, 0, { cutOffSeconds: 0.5 })).toMatchObject({ code: EXIT_CODES.cutOff });
});

it.each([
  ['a.svc was not resolved by 169.254.10.10,169.254.10.11\n', ['169.254.10.10', '169.254.10.11']],
  ['a.svc was not resolved by fd00::a', ['fd00::a']],
  ['a.svc was not resolved by 0.0.0.0/0', []],
  ['', []],
])('reads the DNS servers in %j', (output, servers) => {
  expect(dnsServersIn(output)).toEqual(servers);
});
