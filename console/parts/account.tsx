/** The logged-in user and the logout button. Renders nothing in a local console, which has only one user. */
import { useEffect, useState } from 'preact/hooks';
import { followUser, logOut, type User } from '../live/account.ts';
import { Button } from './button.tsx';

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
