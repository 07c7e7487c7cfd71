/** Who the user is, and which namespace to show a user who may not list all of them. */
import { z } from 'zod';
import type { RegionObject } from '../../src/domain/records/scenario/facts.ts';
import type { FollowDeps } from './list-watch.ts';
import { hasPermission } from './permissions.ts';
import { type Fetch, RefusedError, read } from './requests.ts';

const session = z.object({
  context: z.string().optional(),
  namespace: z.string().optional(),
  /** Absent in a local console, which has only one user. */
  user: z.object({ name: z.string(), canLogOut: z.boolean() }).optional(),
});
export type Session = z.infer<typeof session>;

const PATH = '/api/session';
const POLL_INTERVAL = 60_000;
const RETRY_DELAY = 2000;

/** Keeps the hash, so that the user returns to the same page after logging in. */
const redirectToLogin = (): void => location.assign(`/log-in${location.hash}`);

/** Polls until the signal is aborted, because a token can expire while a page is open. */
export async function followSession(
  { fetch, sleep }: Pick<FollowDeps, 'fetch' | 'sleep'>,
  signal: AbortSignal,
  report: (session: Session) => void,
): Promise<void> {
  while (!signal.aborted) {
    try {
      report(session.parse(await read(fetch, PATH)));
      await sleep(POLL_INTERVAL, signal);
    } catch (error) {
      // The connection status reports any other error.
      if (error instanceof RefusedError && error.status === 401) return redirectToLogin();
      await sleep(RETRY_DELAY, signal);
    }
  }
}

export async function logOut(): Promise<void> {
  // If the server is unreachable, the browser reports that when it loads the login page.
  await fetch(PATH, { method: 'DELETE', headers: { 'x-antipode': 'console' } }).catch(() => undefined);
  redirectToLogin();
}

/** The first namespace whose scenarios the user may list: their own, one that a region admits, or the usual one. */
export async function readableNamespace(
  fetch: Fetch,
  own: string | undefined,
  regions: readonly RegionObject[],
): Promise<string | undefined> {
  const admitted = regions
    .flatMap(({ status }) => status.scenariosIn ?? [])
    .filter((name) => !name.includes('*'));
  try {
    for (const namespace of new Set([own ?? [], admitted, 'dr'].flat()))
      if (await hasPermission(fetch, namespace, 'list DRScenarios')) return namespace;
  } catch {
    // The list that needs the namespace reports its own error, and is repeated.
  }
  return undefined;
}
