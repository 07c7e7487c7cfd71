/** Hooks that send one request at a time, and report why the API server refused it. */
import { useState } from 'preact/hooks';
import { executionHref } from '../route.ts';
import { messageOf } from './requests.ts';
import { useLive } from './use-live.ts';
import type { NewExecution } from './world.ts';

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

/** Starts an execution and opens its page. */
export function useStart(namespace: string) {
  const live = useLive();
  const { run, isBusy: isStarting, refusal } = useAction();
  const start = (execution: NewExecution): void =>
    run(async () => {
      location.hash = executionHref({ namespace, name: await live.start(namespace, execution) });
    });
  return { start, isStarting, refusal };
}
