/** Hooks that give components access to the live cluster state. */
import { createContext } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import type { Live, World } from './world.ts';

export const LiveContext = createContext<Live | undefined>(undefined);

/** @throws Error outside of a LiveContext */
export function useLive(): Live {
  const live = useContext(LiveContext);
  if (live === undefined) throw new Error('useLive was called outside of a LiveContext');
  return live;
}

/** Re-renders on every change, throttled, and once a second to update ages. */
export function useWorld(): World {
  const live = useLive();
  const [, rerender] = useState(0);
  useEffect(() => live.listen(() => rerender((n) => n + 1)), [live]);
  return live.world();
}
