/** Signals a container's processes from the host, where even its PID 1 can be suspended. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** A process can end at any moment, and may belong to another user. */
function ifAccessible<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if (error instanceof Error && /ENOENT|ESRCH|EACCES/.test(error.message)) return undefined;
    throw error;
  }
}

export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  ifAccessible(() => process.kill(pid, signal));
}

const isActive = (pid: number): boolean =>
  (ifAccessible(() => readdirSync(`/proc/${pid}/task`)) ?? []).some((thread) =>
    /^State:\s[RSD]/m.test(
      ifAccessible(() => readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8')) ?? '',
    ),
  );

/** `nsenter` stops itself when its child stops. A signal on top of that could stop it a second time, for good. */
const stopsWithChild = (pid: number): boolean =>
  ifAccessible(() => readFileSync(`/proc/${pid}/comm`, 'utf8')) === 'nsenter\n';

/** A parent in `vfork` cannot stop before its suspended child continues, so the wait is bounded. */
const MAX_ROUNDS = 100;

/** Suspends all processes that share the mounts of `init`, which includes each `nsenter`. */
export async function whileSuspended<T>(init: number, work: () => Promise<T>): Promise<T> {
  const mounts = readlinkSync(`/proc/${init}/ns/mnt`);
  const suspended = new Set<number>();
  try {
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const active = readdirSync('/proc')
        .map(Number)
        .filter((pid) => pid > 0 && ifAccessible(() => readlinkSync(`/proc/${pid}/ns/mnt`)) === mounts)
        .filter(isActive)
        .toSorted((a, b) => a - b);
      if (active.length === 0) break;
      for (const pid of active) {
        if (!stopsWithChild(pid)) signalProcess(pid, 'SIGSTOP');
        suspended.add(pid);
      }
      await sleep(10);
    }
    return await work();
  } finally {
    // Children continue first, so that no `nsenter` stops again.
    for (const pid of [...suspended].toReversed()) signalProcess(pid, 'SIGCONT');
  }
}
