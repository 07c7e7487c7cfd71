/** Hooks that give components access to the live cluster state, and send their requests. */
import { createContext } from 'preact';
import { useContext, useEffect, useState } from 'preact/hooks';
import type { Instant } from '../../src/domain/base/time.ts';
import { executionHref } from '../route.ts';
import { messageOf } from './requests.ts';
import type { Live, NewExecution, World } from './world.ts';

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

/** The cluster's time. It is current in every part of a page, since the whole page is rendered once a second. */
export const useNow = (): Instant => useLive().world().now;

// Hooks that send one request at a time, and report why the API server refused it.

export function useAction() {
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<string>();
  const run = (work: () => Promise<unknown>): void => {
    if (isBusy) return;
    setBusy(true);
    setRefusal(undefined);
    void work()
      .catch((error: unknown) => setRefusal(messageOf(error)))
      .finally(() => setBusy(false));
  };
  return { run, isBusy, refusal };
}

/** Starts an execution and opens its page. `notNow` says why the user cannot start one. */
export function useStart(namespace: string) {
  const live = useLive();
  const { run, isBusy, refusal } = useAction();
  const start = (execution: NewExecution): void =>
    run(async () => {
      location.hash = executionHref({ namespace, name: await live.start(namespace, execution) });
    });
  const notNow = live.whyDisabled(namespace) ?? (isBusy ? 'Starting…' : undefined);
  return { start, notNow, refusal };
}
