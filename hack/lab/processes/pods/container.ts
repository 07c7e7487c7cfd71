/**
 * Runs a container as a local process. It shares the machine's file system and, unless a NetworkPolicy
 * applies, its network. It does not inherit the lab's environment.
 */
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { LOOPBACK } from '../ports.ts';
import type { Container } from './pod.ts';

const execute = promisify(execFile);
const ALLOW_USER_NAMESPACES =
  'The lab needs unprivileged user namespaces. On Ubuntu 24.04 or later, run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0';

/** @throws Error if the container has no command, because the lab has no images */
export function commandOf(container: Container): readonly string[] {
  const [program, ...args] = [...container.command, ...container.args];
  if (program === undefined) throw new Error('the lab has no images, so a container needs a command');
  return [program === 'node' ? process.execPath : program, ...args];
}

/**
 * Returns the container's environment. `HOME` is unset unless the container sets it.
 * @throws Error if the container uses `valueFrom` or `envFrom`
 */
export function environmentOf(container: Container, apiPort: number): Record<string, string | undefined> {
  const indirect = container.env.find(({ valueFrom }) => valueFrom !== undefined);
  if (indirect !== undefined || container.envFrom.length > 0) {
    throw new Error(
      `the lab supports only literal environment values and cannot resolve ${indirect?.name ?? 'envFrom'}`,
    );
  }
  return {
    HOME: undefined,
    PATH: `${dirname(process.execPath)}:/usr/local/bin:/usr/bin:/bin`,
    KUBERNETES_SERVICE_HOST: LOOPBACK,
    KUBERNETES_SERVICE_PORT: String(apiPort),
    ...Object.fromEntries(container.env.map(({ name, value }) => [name, value])),
  };
}

/**
 * Wraps the command to run in its own network namespace, in which no interface is up.
 * @throws Error when this machine does not allow that
 */
export async function withoutNetwork(command: readonly string[]): Promise<readonly string[]> {
  try {
    // Use the absolute path, because the container's PATH may not include unshare.
    const { stdout } = await execute('sh', ['-c', 'command -v unshare && unshare -rn true']);
    return [stdout.trim(), '-rn', ...command];
  } catch (error) {
    const reason = error instanceof Error && 'stderr' in error ? String(error.stderr).trim() : '';
    throw new Error(
      `a NetworkPolicy applies, but this machine cannot isolate a process from the network: ${reason === '' ? 'unshare is not installed' : `${reason}. ${ALLOW_USER_NAMESPACES}`}`,
      { cause: error },
    );
  }
}
