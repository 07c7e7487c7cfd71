/** The logged-in user and the logout button. Renders nothing in a local console, which has only one user. */
import { useEffect, useState } from 'preact/hooks';
import { z } from 'zod';
import { Button } from './button.tsx';

// Tracks the logged-in user of an in-cluster console. It polls the session, because a token can expire while a page
// is open, and redirects to the login page when there is no valid token.

const session = z.object({ user: z.object({ name: z.string(), canLogOut: z.boolean() }).optional() });
type User = NonNullable<z.infer<typeof session>['user']>;

const POLL_INTERVAL = 60_000;
const PATH = '/api/session';

/** Keeps the hash, so that the user returns to the same page after logging in. */
const redirectToLogin = (): void => location.assign(`/log-in${location.hash}`);

/** @returns a function that stops polling */
function followUser(onUser: (user: User) => void): () => void {
  const checkSession = async (): Promise<void> => {
    const response = await fetch(PATH, { cache: 'no-store' });
    if (response.status === 401) return redirectToLogin();
    const user = response.ok ? session.safeParse(await response.json()).data?.user : undefined;
    if (user !== undefined) onUser(user);
  };
  // A failed request is ignored here, because the connection status reports it.
  const poll = (): void => void checkSession().catch(() => undefined);
  const timer = setInterval(poll, POLL_INTERVAL);
  poll();
  return () => clearInterval(timer);
}

async function logOut(): Promise<void> {
  // If the server is unreachable, the browser reports that when it loads the login page.
  await fetch(PATH, { method: 'DELETE', headers: { 'x-antipode': 'console' } }).catch(() => undefined);
  redirectToLogin();
}

export function Account() {
  const [user, setUser] = useState<User>();
  useEffect(() => followUser(setUser), []);
  if (user === undefined) return null;
  return (
    <span class="account">
      <span class="hidden">Logged in as </span>
      <bdi>{user.name}</bdi>
      {user.canLogOut && (
        <Button variant="plain" onClick={() => void logOut()}>
          Log out
        </Button>
      )}
    </span>
  );
}
