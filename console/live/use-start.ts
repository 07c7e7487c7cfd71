/** Starts one execution at a time and opens its page, or reports why the API server refused it. */
import { useState } from 'preact/hooks';
import { executionHref } from '../route.ts';
import { messageOf } from './requests.ts';
import { useLive } from './use-live.ts';
import type { NewExecution } from './world.ts';

export interface Start {
  readonly isStarting: boolean;
  readonly refusal: string | undefined;
  readonly start: (execution: NewExecution) => void;
}

export function useStart(namespace: string): Start {
  const live = useLive();
  const [isStarting, setStarting] = useState(false);
  const [refusal, setRefusal] = useState<string>();
  const run = async (execution: NewExecution): Promise<void> => {
    setStarting(true);
    setRefusal(undefined);
    try {
      location.hash = executionHref({ namespace, name: await live.start(namespace, execution) });
    } catch (error) {
      setRefusal(messageOf(error));
    }
    setStarting(false);
  };
  return { isStarting, refusal, start: (execution) => void (isStarting || run(execution)) };
}
