/** The state of the bulk failover dialog: the scenarios that are due, the selection and the results. */
import { useMemo, useState } from 'preact/hooks';
import { hasEnded } from '../../../src/domain/execution/ended.ts';
import type { ExecutionObject } from '../../../src/domain/overview/facts.ts';
import type { FailoverDue } from '../../../src/domain/overview/failovers-due.ts';
import { type StartResult, starts } from '../../live/starts.ts';
import { useLive } from '../../live/use-live.ts';
import type { World } from '../../live/world.ts';

export interface FailoverLine {
  readonly key: string;
  /** Once the scenario is no longer due, this is its state from when the failover was requested. */
  readonly due: FailoverDue;
  /** Why the scenario is not selected by default. */
  readonly against: string | undefined;
  readonly isSelected: boolean;
  /** Undefined until a failover is requested. */
  readonly result: StartResult | undefined;
}

export interface Failovers {
  readonly lines: readonly FailoverLine[];
  readonly tick: (line: FailoverLine, isSelected: boolean) => void;
  readonly begin: (lines: readonly FailoverLine[], reason: string) => void;
}

/** @param due the scenarios that currently need a failover */
export function useFailovers(due: readonly FailoverDue[], world: World): Failovers {
  const { start, whyDisabled } = useLive();
  const [, rerender] = useState(0);
  const [starter] = useState(() => starts(start, randomSuffix, () => rerender((n) => n + 1)));
  const [selection, setSelection] = useState<ReadonlyMap<string, boolean>>(new Map());
  const [requested, setRequested] = useState<ReadonlyMap<string, FailoverDue>>(new Map());
  const { executions } = world;
  const failovers = useMemo(() => executions.filter(({ spec }) => spec.kind === 'Failover'), [executions]);
  // Requested rows keep their positions, so the table does not shift while the user reads the results.
  const known = new Map([...requested, ...due.map((one) => [keyOf(one), one] as const)]);
  const lines = [...known].map(([key, one]): FailoverLine => {
    const against =
      one.concern ?? (world.connectionError === undefined ? whyDisabled(one.line.namespace) : undefined);
    const isSelected = selection.get(key) ?? against === undefined;
    return {
      key,
      due: one,
      against,
      isSelected,
      result: resultOf(failovers, one, starter.resultFor(one.line)),
    };
  });
  return {
    lines,
    tick: ({ key }, isSelected) => setSelection(new Map([...selection, [key, isSelected]])),
    begin(chosen, reason) {
      setRequested(new Map([...requested, ...chosen.map((one) => [one.key, one.due] as const)]));
      void starter.begin(
        chosen.map((one) => one.due.line),
        { kind: 'Failover', reason },
      );
    },
  };
}

const keyOf = ({ line: { namespace, name } }: FailoverDue): string => `${namespace}/${name}`;

/** Five random characters, like a `generateName` suffix. */
const randomSuffix = (): string => Math.random().toString(36).slice(2, 7).padEnd(5, '0');

/**
 * The operator may still refuse an execution that was created. A running failover may also have been started by
 * someone else, before the scenario's status shows it.
 */
function resultOf(
  failovers: readonly ExecutionObject[],
  { line }: FailoverDue,
  result: StartResult | undefined,
): StartResult | undefined {
  const own = failovers.filter(
    ({ namespace, spec }) => namespace === line.namespace && spec.scenario === line.name,
  );
  const running = own.find((one) => !hasEnded(one));
  if (running !== undefined) return { kind: 'Started', name: running.name };
  if (result?.kind !== 'Started') return result;
  const { phase, message = 'no details' } = own.find(({ name }) => name === result.name)?.status ?? {};
  return phase === 'Refused' || phase === 'Failed'
    ? { kind: 'Refused', why: `${result.name} is ${phase}: ${message}` }
    : result;
}
