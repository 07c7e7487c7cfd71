/**
 * An inter-process lock that tolerates its holder being killed at any time. Lock files are numbered and
 * never rewritten. The process that creates the next number holds the lock, and the highest number is
 * always kept. With a single file, two processes that both saw it as stale could take it from each other.
 */
import { randomUUID } from 'node:crypto';
import { linkSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { z } from 'zod';
import {
  isAlive,
  type ProcessIdentity,
  processIdentitySchema,
  thisProcess,
} from '../processes/process-identity.ts';

const RETRY_MS = 250;
const holderSchema = z.union([z.literal('free'), processIdentitySchema]);

export interface LockOptions {
  /** Called once if the lock is already held. */
  readonly onWait?: (holder: ProcessIdentity) => void;
  readonly signal?: AbortSignal;
  /** Returns true if the holder has already done the work. `work` then runs without the lock and must be a no-op. */
  readonly isDone?: () => boolean;
}

/**
 * Runs `work` exclusively among all callers, in any process, that use the same directory.
 *
 * @param directory holds the lock's files and nothing else; created when missing
 */
export async function withLock<T>(
  directory: string,
  options: LockOptions,
  work: () => Promise<T>,
): Promise<T> {
  mkdirSync(directory, { recursive: true });
  const release = await acquire(directory, options);
  try {
    return await work();
  } finally {
    release();
  }
}

async function acquire(directory: string, options: LockOptions): Promise<() => void> {
  let waitReported = false;
  for (;;) {
    options.signal?.throwIfAborted();
    const attempt = tryAcquire(directory);
    if (attempt.kind === 'held') return attempt.release;
    if (attempt.kind === 'busy') {
      if (options.isDone?.() === true) return () => {};
      if (!waitReported) options.onWait?.(attempt.holder);
      waitReported = true;
      await pause(RETRY_MS, undefined, { signal: options.signal });
    }
  }
}

type Attempt =
  | { readonly kind: 'held'; readonly release: () => void }
  | { readonly kind: 'busy'; readonly holder: ProcessIdentity }
  | { readonly kind: 'lostRace' };

function tryAcquire(directory: string): Attempt {
  const top = highest(directory);
  if (top > 0) {
    const holder = read(directory, top);
    if (holder === undefined) return { kind: 'lostRace' };
    if (holder !== 'free' && isAlive(holder)) return { kind: 'busy', holder };
  }
  const ownNumber = top + 1;
  if (!create(directory, ownNumber, thisProcess())) return { kind: 'lostRace' };
  // A slow process may recreate a number that others have already passed and removed.
  if (highest(directory) !== ownNumber) {
    rmSync(join(directory, String(ownNumber)), { force: true });
    return { kind: 'lostRace' };
  }
  for (const number of numbers(directory)) {
    if (number < ownNumber) rmSync(join(directory, String(number)), { force: true });
  }
  return { kind: 'held', release: () => create(directory, ownNumber + 1, 'free') };
}

/** Atomically creates the numbered file with its content. Returns false if it already exists. */
function create(directory: string, number: number, content: ProcessIdentity | 'free'): boolean {
  const draft = join(directory, `draft-${randomUUID()}`);
  writeFileSync(draft, JSON.stringify(content));
  try {
    linkSync(draft, join(directory, String(number)));
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false;
    throw error;
  } finally {
    rmSync(draft, { force: true });
  }
}

function read(directory: string, number: number): ProcessIdentity | 'free' | undefined {
  try {
    return holderSchema.parse(JSON.parse(readFileSync(join(directory, String(number)), 'utf8')));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

function highest(directory: string): number {
  return Math.max(0, ...numbers(directory));
}

function numbers(directory: string): number[] {
  return readdirSync(directory)
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
}
