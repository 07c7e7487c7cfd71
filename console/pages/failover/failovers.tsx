/** The bulk failover dialog, for all scenarios that are down and need a manual failover. */
import { useState } from 'preact/hooks';
import { isLost } from '../../../src/domain/overview/facts.ts';
import type { FailoverDue } from '../../../src/domain/overview/failovers-due.ts';
import { fromRfc3339 } from '../../../src/domain/time.ts';
import type { StartResult } from '../../live/starts.ts';
import type { World } from '../../live/world.ts';
import { Button } from '../../parts/button.tsx';
import { Confirmation } from '../../parts/confirmation.tsx';
import { Dialog } from '../../parts/dialog.tsx';
import { span } from '../../parts/duration.ts';
import { count } from '../../parts/names.ts';
import { Body, Table } from '../../parts/table.tsx';
import { clock } from '../../parts/timestamp.ts';
import { FailoverRow } from './failover-row.tsx';
import { type Failovers as Choice, type FailoverLine, useFailovers } from './use-failovers.ts';

const HEAD = ['Scenario', 'Data loss', 'Recovery time', 'Notes'];

interface Props {
  readonly due: readonly FailoverDue[];
  readonly world: World;
}

export function Failovers({ due, world }: Props) {
  const { lines, tick, begin } = useFailovers(due, world);
  const [reason, setReason] = useState(() => defaultReason(world));
  const [typed, setTyped] = useState('');
  const chosen = lines.filter(({ result, isSelected }) => isSelected && result === undefined);
  const title = chosen.length === 0 ? 'Fail over' : `Fail over ${count(chosen.length, 'scenario')}`;
  const blocker = findBlocker(world, reason);
  const disabledReason = confirmationError(chosen.length, typed) ?? blocker;
  const start = (some: readonly FailoverLine[]): void => begin(some, reason.trim());
  const confirm = (): void => {
    if (disabledReason !== undefined) return;
    start(chosen);
    // The next selection needs its own confirmation.
    setTyped('');
  };
  const leave = (): void => location.assign('#/');
  return (
    <Dialog
      title={lines.length === 0 ? 'No scenario needs a failover' : title}
      isWide
      onLeave={leave}
      onConfirm={confirm}
    >
      <LargestLoss lines={chosen} />
      {lines.length > 0 && <Lines lines={lines} onSelect={tick} retryBlocker={blocker} onRetry={start} />}
      {lines.length > 0 && (
        <Confirmation
          reason={reason}
          onReason={setReason}
          ask={
            chosen.length === 0
              ? 'Type the number of scenarios to confirm'
              : `Type ${chosen.length}, the number of scenarios, to confirm`
          }
          typed={typed}
          onTyped={setTyped}
        />
      )}
      <p role="status">{summarizeResults(lines)}</p>
      <footer>
        {lines.length > 0 && (
          <Button type="submit" variant="danger" disabledReason={disabledReason}>
            {title}
          </Button>
        )}
        <RetryAll lines={lines} retryBlocker={blocker} onRetry={start} />
        <Button onClick={leave}>
          {lines.some(({ result }) => result !== undefined) ? 'Close' : 'Cancel'}
        </Button>
      </footer>
    </Dialog>
  );
}

interface RetryProps {
  readonly lines: readonly FailoverLine[];
  readonly retryBlocker: string | undefined;
  readonly onRetry: (lines: readonly FailoverLine[]) => void;
}

const Lines = ({
  lines,
  onSelect,
  retryBlocker,
  onRetry,
}: RetryProps & { readonly onSelect: Choice['tick'] }) => (
  <Table label="Data loss by scenario" class="compact failovers" head={HEAD}>
    <Body>
      {lines.map((line) => (
        <FailoverRow
          key={line.key}
          line={line}
          onSelect={(isSelected) => onSelect(line, isSelected)}
          retryBlocker={retryBlocker}
          onRetry={() => onRetry([line])}
        />
      ))}
    </Body>
  </Table>
);

/** One cause may have made many requests fail, so they can be retried together. */
function RetryAll({ lines, retryBlocker, onRetry }: RetryProps) {
  const refused = lines.filter(({ result }) => result?.kind === 'Refused');
  return refused.length < 2 ? null : (
    <Button
      disabledReason={retryBlocker}
      onClick={() => onRetry(refused)}
    >{`Try all ${refused.length} again`}</Button>
  );
}

/** Why no failover can be started now. */
function findBlocker({ connectionError }: World, reason: string): string | undefined {
  if (connectionError !== undefined) return 'There is no connection to the cluster.';
  return reason.trim() === '' ? 'Enter a reason first.' : undefined;
}

/** Typing the count confirms the scope, and invalidates the confirmation if another scenario becomes due. */
function confirmationError(chosen: number, typed: string): string | undefined {
  if (chosen === 0) return 'Select at least one scenario.';
  return typed.trim() === `${chosen}` ? undefined : `Type ${chosen} first.`;
}

function LargestLoss({ lines }: { lines: readonly FailoverLine[] }) {
  const [worst] = lines
    .flatMap(({ due: { line, preview } }) =>
      preview.lossMillis === undefined ? [] : [{ name: line.name, loss: preview.lossMillis }],
    )
    .toSorted((a, b) => b.loss - a.loss);
  if (worst === undefined) return null;
  return (
    <p class="loss">
      The largest data loss is <b>{span(worst.loss)}</b> ({worst.name}). Each scenario is restored from its
      latest verified recovery point.
    </p>
  );
}

/** A summary for screen readers. The rows have the details. */
function summarizeResults(lines: readonly FailoverLine[]): string {
  const countOf = (kind: StartResult['kind']): number =>
    lines.filter(({ result }) => result?.kind === kind).length;
  const counts = [
    [countOf('Starting'), 'starting'],
    [countOf('Started'), 'started'],
    [countOf('Refused'), 'refused: check the errors and try again'],
  ] as const;
  return counts.flatMap(([n, what]) => (n === 0 ? [] : `${n} ${what}.`)).join(' ');
}

function defaultReason({ regions }: World): string {
  const lost = regions.filter(isLost).map(({ name, status: { failingSince, verdictSince = '' } }) => {
    const since = fromRfc3339(failingSince ?? verdictSince);
    return since === undefined ? `${name} is down` : `${name} has been down since ${clock(since)} UTC`;
  });
  return lost.join(', ');
}
