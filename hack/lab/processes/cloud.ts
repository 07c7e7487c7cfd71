/**
 * Simulates a cloud provider: addresses for LoadBalancer Services, volumes for PVCs, and processes for Pods.
 * Each loop lists one kind, reconciles it and waits for the next change. The loops stop with their region.
 */
import { appendFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { type ApiClient, listSchema } from './api-client.ts';

/** Pauses between rounds, so that a burst of events or a failing API server does not cause a busy loop. */
const SETTLE_MS = 50;
const RETRY_MS = 500;

/** A control loop for one kind. */
export interface CloudLoop {
  /** The list path across all namespaces, optionally with a selector. */
  readonly path: string;
  /** Reconciles the complete list of objects. */
  settle(items: readonly unknown[]): Promise<void>;
  /** Stops anything that the loop started. */
  stop?(): Promise<void>;
}

export interface Cloud {
  stop(): Promise<void>;
}

/** @param logPath receives failures. API server outages are expected and are retried. */
export function startCloud(api: ApiClient, loops: readonly CloudLoop[], logPath: string): Cloud {
  const controller = new AbortController();
  const running = loops.map((loop) => runLoop(api, loop, logPath, controller.signal));
  return {
    stop: async () => {
      controller.abort();
      await Promise.all(running);
      await Promise.all(loops.map(async (loop) => loop.stop?.()));
    },
  };
}

async function runLoop(
  api: ApiClient,
  loop: CloudLoop,
  logPath: string,
  stopSignal: AbortSignal,
): Promise<void> {
  while (!stopSignal.aborted) {
    try {
      const list = listSchema.parse(JSON.parse(await api.ok('GET', loop.path)));
      await loop.settle(list.items);
      await nextChange(api, loop.path, list.metadata.resourceVersion, stopSignal);
      await sleep(SETTLE_MS, stopSignal);
    } catch (error) {
      if (stopSignal.aborted) return;
      logFailure(logPath, loop.path, error);
      await sleep(RETRY_MS, stopSignal);
    }
  }
}

export function logFailure(logPath: string, what: string, error: unknown): void {
  const reason = error instanceof Error ? error.message : String(error);
  appendFileSync(logPath, `${new Date().toISOString()} ${what}: ${reason}\n`);
}

async function nextChange(
  api: ApiClient,
  path: string,
  since: string,
  stopSignal: AbortSignal,
): Promise<void> {
  const changed = new AbortController();
  try {
    await api.watch(
      `${path}${path.includes('?') ? '&' : '?'}watch=true&resourceVersion=${since}`,
      () => changed.abort(),
      AbortSignal.any([changed.signal, stopSignal]),
    );
  } catch (error) {
    // Our own abort ends the stream with an error, which is not a failure.
    if (!changed.signal.aborted && !stopSignal.aborted) throw error;
  }
}

async function sleep(milliseconds: number, stopSignal: AbortSignal): Promise<void> {
  await pause(milliseconds, undefined, { signal: stopSignal }).catch(() => undefined);
}
