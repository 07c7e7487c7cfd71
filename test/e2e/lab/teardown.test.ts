/**
 * Each teardown command removes only its own clusters, and kind's addresses stay confined. Every command runs in a new
 * network namespace with real routes (iproute2). kind, the container runtime and iptables are stubs.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { demoLabEnvironment, kindOwner, markKindAsDemo } from '../../../hack/demo/ownership.ts';
import { abandonDirectory, claimDirectory, labsDirectory } from '../../../hack/lab/directories.ts';
import { DEFAULT_LAB } from '../../../hack/lab/lab.ts';

const MAKE = 'make --old-file=node_modules/.installed';
/** Looks up the routes to a node, a Pod and a Service, without sending a packet. */
const ROUTES = 'for a in 10.89.77.2 10.244.0.5 10.96.0.1; do ip route get $a 2>&1 || true; done';
let home: string;
let env: NodeJS.ProcessEnv;

const stub = (name: string, script: string) =>
  writeFileSync(join(home, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o700 });

const run = (command: string): string =>
  execFileSync(
    'unshare',
    ['-rn', 'bash', '-ec', `ip link set lo up; ip route add default dev lo; ${command}`],
    {
      cwd: join(import.meta.dirname, '../../..'),
      env,
      encoding: 'utf8',
      stdio: 'pipe',
    },
  );

function aKilledLab(environment: NodeJS.ProcessEnv): string {
  const directory = claimDirectory(labsDirectory(environment), DEFAULT_LAB);
  abandonDirectory(directory);
  return directory;
}

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'antipode-teardown-'));
  env = {
    ...process.env,
    ANTIPODE_KIND: home,
    ANTIPODE_KIND_RUNTIME: 'runtime-stub',
    ANTIPODE_LAB_DIR: join(home, 'labs'),
  };
  for (const folder of ['bin', 'storage']) mkdirSync(join(home, folder));
  writeFileSync(join(home, 'eu-west.yaml'), '');
  for (const name of ['runtime-stub', 'kind', 'iptables', 'sysctl']) stub(name, `echo ${name} "$@"`);
});
afterEach(() => rmSync(home, { recursive: true }));

test.each([
  ['lab-down', 'demo', { lab: false, demoLab: true, kind: 'demo' }],
  ['lab-down', 'tests', { lab: false, demoLab: true, kind: 'other' }],
  ['demo-down', 'demo', { lab: true, demoLab: false, kind: 'none' }],
  ['demo-down', 'tests', { lab: true, demoLab: false, kind: 'other' }],
])('make %s removes only its own, with kind clusters of the %s', (target, creator, remaining) => {
  const [lab, demoLab] = [aKilledLab(env), aKilledLab(demoLabEnvironment(env))];
  if (creator === 'demo') markKindAsDemo(env);

  run(`${MAKE} ${target}`);

  expect({ lab: existsSync(lab), demoLab: existsSync(demoLab), kind: kindOwner(env) }).toEqual(remaining);
});

test('down.sh deletes only the clusters that were created from its directory', () => {
  expect(run('hack/kind/down.sh').match(/(?<=kind delete cluster --name )\S+/g)).toEqual(['eu-west']);
});

test("kind's addresses are unreachable during and after the teardown", () => {
  stub('kind', ROUTES);

  expect(run(ROUTES).match(/dev lo/g)).toHaveLength(3);
  expect(run(`hack/kind/down.sh; ${ROUTES}`).match(/No route to host/g)).toHaveLength(6);
});

test.each([
  ['is removed with the network', 'true', true],
  ['stays while the network is in use', '[ "$1 $2" != "network rm" ]', false],
])('the firewall rule %s', (_, runtime, isRemoved) => {
  stub('runtime-stub', runtime);

  expect(run('hack/kind/down.sh').includes('iptables -t mangle -D')).toBe(isRemoved);
});

test('down.sh fails and keeps its files if a cluster cannot be deleted', () => {
  stub('kind', 'echo the node is busy >&2; exit 1');

  expect(() => run('hack/kind/down.sh')).toThrow('the node is busy');
  expect(existsSync(join(home, 'eu-west.yaml'))).toBe(true);
});
