/**
 * Identifies a process by PID and start time, because PIDs alone are reused. This detects stale locks and
 * state files from killed runs.
 */
import { readFileSync } from 'node:fs';
import { z } from 'zod';

export const processIdentitySchema = z.object({
  pid: z.number().int().positive(),
  /** The start time in clock ticks since boot on Linux. Empty on systems that do not expose it. */
  started: z.string(),
});
export type ProcessIdentity = z.infer<typeof processIdentitySchema>;

export function thisProcess(): ProcessIdentity {
  return { pid: process.pid, started: parseStat(readStat(process.pid)).started };
}

/** A zombie process counts as dead, because it holds no resources. */
export function isAlive(identity: ProcessIdentity): boolean {
  try {
    process.kill(identity.pid, 0);
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    if (!(error instanceof Error && 'code' in error && error.code === 'EPERM')) return false;
  }
  if (identity.started === '') return true;
  const stat = parseStat(readStat(identity.pid));
  return stat.started === identity.started && stat.state !== 'Z';
}

/** State and start time (fields 3 and 22 of /proc/PID/stat), counted after the command name, which may hold spaces. */
export function parseStat(stat: string): { readonly state: string; readonly started: string } {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return { state: fields[0] ?? '', started: fields[19] ?? '' };
}

function readStat(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    return ''; // no /proc on this system, or the process has just ended
  }
}
