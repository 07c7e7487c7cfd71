/**
 * Starts executions for several scenarios in the given order, and records the result of each request. A refused
 * request does not stop the others, and can be retried.
 */
import type { ScenarioObject } from '../../src/domain/overview/facts.ts';
import { messageOf } from './requests.ts';
import type { Live, NewExecution } from './world.ts';

export type StartResult =
  | { readonly kind: 'Starting' }
  | { readonly kind: 'Started'; readonly name: string }
  | { readonly kind: 'Refused'; readonly why: string };
type Named = Pick<ScenarioObject, 'namespace' | 'name'>;

export interface Starts {
  readonly resultFor: (scenario: Named) => StartResult | undefined;
  /** Resolves when every request has a result. Skips scenarios whose request is already in flight. */
  readonly begin: (scenarios: readonly Named[], template: Omit<NewExecution, 'scenario'>) => Promise<void>;
}

/** A browser allows few connections per server, and watches hold most of them. */
const MAX_CONCURRENT_REQUESTS = 2;

/** @param newSuffix generates the suffix of an execution name @param onChange called after each result */
export function starts(start: Live['start'], newSuffix: () => string, onChange: () => void): Starts {
  const results = new Map<string, StartResult>();
  const suffixes = new Map<string, string>();
  const setResult = (key: string, result: StartResult): void => {
    results.set(key, result);
    onChange();
  };
  const startOne = async (scenario: Named, template: Omit<NewExecution, 'scenario'>): Promise<void> => {
    const key = keyOf(scenario);
    // A request without a response may have succeeded. Reusing the name makes the retry idempotent.
    const suffix = suffixes.get(key) ?? newSuffix();
    suffixes.set(key, suffix);
    try {
      const name = await start(scenario.namespace, { ...template, scenario: scenario.name }, suffix);
      // After a success, another attempt creates a new execution.
      suffixes.delete(key);
      setResult(key, { kind: 'Started', name });
    } catch (error) {
      setResult(key, { kind: 'Refused', why: messageOf(error) });
    }
  };
  return {
    resultFor: (scenario) => results.get(keyOf(scenario)),
    async begin(scenarios, template) {
      const queue = scenarios.filter((scenario) => results.get(keyOf(scenario))?.kind !== 'Starting');
      for (const scenario of queue) setResult(keyOf(scenario), { kind: 'Starting' });
      const next = async (): Promise<void> => {
        for (let scenario = queue.shift(); scenario !== undefined; scenario = queue.shift())
          await startOne(scenario, template);
      };
      await Promise.all(Array.from({ length: MAX_CONCURRENT_REQUESTS }, next));
    },
  };
}

const keyOf = ({ namespace, name }: Named): string => `${namespace}/${name}`;
