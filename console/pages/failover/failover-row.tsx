/** One row of the bulk failover dialog: the checkbox, the expected data loss, any concern and the result. */
import { firstFew } from '../../../src/domain/first-few.ts';
import { millis } from '../../../src/domain/time.ts';
import { Button } from '../../parts/button.tsx';
import { span } from '../../parts/duration.ts';
import { count, formatMessage } from '../../parts/names.ts';
import { State } from '../../parts/state.tsx';
import { Cell, Row, RowName } from '../../parts/table.tsx';
import { executionHref } from '../../route.ts';
import type { FailoverLine } from './use-failovers.ts';

interface Props {
  readonly line: FailoverLine;
  readonly onSelect: (isSelected: boolean) => void;
  /** Why a retry is not possible now. */
  readonly retryBlocker: string | undefined;
  readonly onRetry: () => void;
}

export function FailoverRow({ line, onSelect, retryBlocker, onRetry }: Props) {
  const { due, against, result, isSelected } = line;
  const { preview, scenario } = due;
  const { name } = due.line;
  const predicted = scenario.status.rto?.predictedP95Millis;
  return (
    <Row>
      <RowName>
        {result === undefined ? (
          <label class="pick">
            <input
              type="checkbox"
              checked={isSelected}
              onChange={(event) => onSelect(event.currentTarget.checked)}
            />
            <bdi>{name}</bdi>
          </label>
        ) : (
          <bdi>{name}</bdi>
        )}
        <span class="route">to {preview.to}</span>
      </RowName>
      <Cell label="Data loss">
        {preview.lossMillis === undefined ? (
          <span class="quiet">unknown</span>
        ) : (
          <b>{span(preview.lossMillis)}</b>
        )}
      </Cell>
      <Cell label="Recovery time">
        {predicted === undefined ? <span class="quiet">unknown</span> : span(millis(predicted))}
      </Cell>
      <Cell class="wide">
        {result === undefined && against !== undefined && (
          <State mark="warn">
            <bdi>{formatMessage(against)}</bdi>
          </State>
        )}
        {preview.emptyClaims > 0 && (
          <span class="reason">
            {count(preview.emptyClaims, 'PVC will be restored empty', 'PVCs will be restored empty')}
            {preview.emptyClaimNames.length > 0 && `: ${firstFew(preview.emptyClaimNames, 3)}`}.
          </span>
        )}
        <StartOutcome line={line} disabledReason={retryBlocker} onRetry={onRetry} />
      </Cell>
    </Row>
  );
}

interface StartOutcomeProps {
  readonly line: FailoverLine;
  readonly disabledReason: string | undefined;
  readonly onRetry: () => void;
}

const StartOutcome = ({ line: { due, result }, disabledReason, onRetry }: StartOutcomeProps) => (
  <>
    {result?.kind === 'Starting' && <State mark="busy">Starting…</State>}
    {result?.kind === 'Started' && (
      <State mark="ok">
        Started:{' '}
        <a href={executionHref({ namespace: due.line.namespace, name: result.name })}>{result.name}</a>
      </State>
    )}
    {result?.kind === 'Refused' && (
      <>
        <State mark="fail">
          <bdi>{formatMessage(result.why)}</bdi>
        </State>
        <Button disabledReason={disabledReason} onClick={onRetry} aria-label={`Try again: ${due.line.name}`}>
          Try again
        </Button>
      </>
    )}
  </>
);
