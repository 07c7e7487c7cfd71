/**
 * Lists and watches the objects of one kind. It resumes a watch from the last resourceVersion, and lists again when
 * that version has expired.
 */
import { z } from 'zod';
import { answered, type Fetch, messageOf, RefusedError, read, withTimeout } from './requests.ts';
import type { WatchTiming } from './watch-timing.ts';

export const item = z.object({
  apiVersion: z.string().default(''),
  kind: z.string().default(''),
  metadata: z.object({
    name: z.string(),
    uid: z.string().default(''),
    generation: z.int().default(0),
    namespace: z.string().default(''),
    labels: z.record(z.string(), z.string()).exactOptional(),
    creationTimestamp: z.string().default(''),
    deletionTimestamp: z.string().exactOptional(),
    resourceVersion: z.string().default(''),
  }),
  spec: z.unknown().optional(),
  // Absent until the controller has reconciled the object.
  status: z.unknown().optional(),
});
export type Item = z.infer<typeof item>;

const list = z.object({ metadata: z.object({ resourceVersion: z.string() }), items: z.array(item) });
const change = z.object({ type: z.enum(['ADDED', 'MODIFIED', 'DELETED']), object: item });
const bookmark = z.object({
  type: z.literal('BOOKMARK'),
  object: z.object({ metadata: z.object({ resourceVersion: z.string() }) }),
});
const failure = z.object({
  type: z.literal('ERROR'),
  object: z.object({ code: z.number().default(500), message: z.string().default('the watch failed') }),
});
const event = z.discriminatedUnion('type', [change, bookmark, failure]);

export interface Follower {
  replaced(items: readonly Item[]): void;
  changed(item: Item, isGone: boolean): void;
  /** Reports why updates have stopped, or undefined once they resume. */
  interrupted(why: string | undefined): void;
}

export interface FollowDeps {
  readonly fetch: Fetch;
  /** Resolves early, and never rejects, when the signal is aborted. */
  readonly sleep: (millis: number, signal: AbortSignal) => Promise<void>;
  readonly watchTiming: () => WatchTiming;
}

const FORBIDDEN = 403;
const GONE = 410;
const MAX_BACKOFF = 10_000;
/** The timeout for the response headers. */
const RESPONSE_TIMEOUT = 30_000;

export interface Place {
  /** The path of the list, such as `/api/kube/apis/…/drscenarios`. */
  readonly path: string;
  /** A fallback path for a user who may not list `path`. Undefined if there is none. */
  readonly narrower: () => Promise<string | undefined>;
}

/** Runs until the signal is aborted. */
export async function follow(
  { path, narrower }: Place,
  to: Follower,
  deps: FollowDeps,
  signal: AbortSignal,
): Promise<void> {
  let currentPath = path;
  let version: string | undefined;
  for (let failures = 0; !signal.aborted;) {
    try {
      version ??= await listAll(currentPath, to, deps, signal);
      for await (const latestVersion of watchEvents(currentPath, version, to, deps, signal)) {
        version = latestVersion;
        failures = 0;
      }
    } catch (error) {
      if (signal.aborted) return;
      const fallbackPath =
        version === undefined && currentPath === path && isForbidden(error) && (await narrower());
      if (fallbackPath) {
        currentPath = fallbackPath;
        continue;
      }
      failures += 1;
      if (error instanceof RefusedError && error.status === GONE) version = undefined;
      else to.interrupted(messageOf(error));
    }
    await deps.sleep(Math.min(MAX_BACKOFF, deps.watchTiming().pause * 2 ** failures), signal);
  }
}

const isForbidden = (error: unknown): boolean => error instanceof RefusedError && error.status === FORBIDDEN;

async function listAll(
  path: string,
  to: Follower,
  { fetch }: FollowDeps,
  signal: AbortSignal,
): Promise<string> {
  const { items, metadata } = list.parse(await read(withTimeout(fetch, RESPONSE_TIMEOUT, signal), path));
  to.replaced(items);
  to.interrupted(undefined);
  return metadata.resourceVersion;
}

/** Yields the resourceVersion after each event. Ends when the watch closes or is idle for too long. */
async function* watchEvents(
  path: string,
  version: string,
  to: Follower,
  { fetch, watchTiming }: FollowDeps,
  signal: AbortSignal,
): AsyncGenerator<string> {
  const query = new URLSearchParams({ watch: '1', resourceVersion: version, allowWatchBookmarks: 'true' });
  const { silence } = watchTiming();
  const timeout = deadline(RESPONSE_TIMEOUT);
  let isOpen = false;
  try {
    const combinedSignal = AbortSignal.any([signal, timeout.signal]);
    const response = await answered(await fetch(`${path}?${query}`, { signal: combinedSignal }));
    isOpen = true;
    to.interrupted(undefined);
    timeout.extend(silence);
    for await (const line of linesOf(response)) {
      timeout.extend(silence);
      const parsed = event.parse(JSON.parse(line));
      if (parsed.type === 'ERROR') throw new RefusedError(parsed.object.code, parsed.object.message);
      if (parsed.type !== 'BOOKMARK') to.changed(parsed.object, parsed.type === 'DELETED');
      yield parsed.object.metadata.resourceVersion;
    }
  } catch (error) {
    if (!isOpen || !timeout.signal.aborted) throw error;
  } finally {
    timeout.end();
  }
}

/** Aborts its signal after `millis`, unless it is extended or ended first. */
function deadline(millis: number) {
  const controller = new AbortController();
  const begin = (after: number) =>
    setTimeout(() => controller.abort(new Error('the request timed out')), after);
  let timer = begin(millis);
  return {
    signal: controller.signal,
    extend(after: number): void {
      clearTimeout(timer);
      timer = begin(after);
    },
    end: (): void => clearTimeout(timer),
  };
}

async function* linesOf({ body }: Response): AsyncGenerator<string> {
  if (body === null) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = `${rest}${part.value}`.split('\n');
      rest = lines.pop() ?? '';
      yield* lines.filter((line) => line.trim() !== '');
    }
  } finally {
    await reader.cancel();
  }
}
