/**
 * Shared code for the lab's add-ons. Their programs are built on first use. A state file in the lab's directory lets
 * one process find an add-on that another started. Startup errors include the server's log, because the log is
 * deleted with the lab.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ZodType } from 'zod';
import type { BinaryName } from '../lab/binaries.ts';
import { provideBinaries } from '../lab/build/ensure.ts';
import { logTail } from '../lab/processes/component.ts';
import { waitFor } from './wait.ts';

/** Timeout for a hook that starts add-ons. Their first build takes about 15 minutes on two cores. */
export const ADD_ON_TIMEOUT_MS = 30 * 60_000;

/**
 * Builds the programs if necessary, and returns a function that gives each one's path.
 * @param progress receives build progress; by default it is discarded
 * @throws LabError 'GoUnusable' or 'BuildFailed'
 */
export async function addOnPrograms<Name extends BinaryName>(
  names: readonly Name[],
  progress: (line: string) => void = () => undefined,
): Promise<(name: Name) => string> {
  const binaries = provideBinaries(
    { environment: process.env, progress, monotonic: () => performance.now() },
    names,
  );
  const paths = new Map(
    await Promise.all(names.map(async (name) => [name, await binaries.path(name)] as const)),
  );
  // The fallback is never used: `binaries.path` throws for a missing program.
  return (name) => paths.get(name) ?? name;
}

/** Reads the state that an earlier start saved in `file`, or returns undefined if there is none. */
export function recall<T>(file: string, schema: ZodType<T>): T | undefined {
  return existsSync(file) ? schema.parse(JSON.parse(readFileSync(file, 'utf8'))) : undefined;
}

/** Saves an add-on's state. Only the owner can read the file, because it contains credentials. */
export function remember(file: string, facts: object): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(facts, undefined, 2), { mode: 0o600 });
}

/**
 * Polls until `check` returns a value other than undefined.
 * @throws Error with the tail of the server's log after `seconds`
 */
export async function untilServing<T>(
  server: { readonly name: string; readonly logFile: string; readonly seconds: number },
  check: () => Promise<T | undefined>,
): Promise<T> {
  const { name, logFile, seconds } = server;
  return waitFor({ what: `${name} to be ready`, seconds, every: 100 }, check).catch((cause: unknown) => {
    throw new Error(`${String(cause)}\n--- ${logFile}\n${logTail(logFile)}`, { cause });
  });
}
