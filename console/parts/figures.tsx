/** Key figures: rows of them, timestamps, and durations against their objectives. */

import type { ComponentChildren } from 'preact';
import { fromRfc3339, type Instant, type Millis, millis, toRfc3339 } from '../../src/domain/base/time.ts';
import { describeLoss, type Loss } from '../../src/domain/executions/protection/loss.ts';
import type { Figures } from '../../src/domain/views/overview/figures.ts';
import type { ScenarioLine } from '../../src/domain/views/overview/overview.ts';
import { useNow } from '../live/use-live.ts';
import { exact, relative, span } from './timestamp.ts';

/** Shows the relative time for orientation, and the exact time for comparing with logs. */
export const Ago = ({ at }: { at: string | Instant | undefined }) => {
  const now = useNow();
  const then = typeof at === 'string' ? fromRfc3339(at) : at;
  if (then === undefined) return <span class="quiet">never</span>;
  return (
    <time dateTime={toRfc3339(then)}>
      {relative(then, now)} <span class="exact">{exact(then, now)}</span>
    </time>
  );
};

/** A test counts only for the region in which it ran. */
export const LastPassedTest = ({ line }: { line: ScenarioLine }) =>
  line.provenAt === undefined ? (
    <span class="quiet">none in {line.recovery}</span>
  ) : (
    <Ago at={line.provenAt} />
  );

/** Shows how much of an objective is used. */
const Meter = ({ value, target }: { value: Millis; target: Millis }) => {
  const part = Math.min(1, target === 0 ? 1 : value / target);
  const state = value > target ? 'over' : part > 0.85 ? 'near' : '';
  return (
    <span class={`meter ${state}`} aria-hidden="true">
      <i style={{ width: `${Math.max(2, part * 100)}%` }} />
    </span>
  );
};

/** `4 s of 30 s`. */
export const DurationVsTarget = ({ value, target }: Record<'value' | 'target', Millis | undefined>) => {
  if (value === undefined) return <span class="quiet">unknown</span>;
  if (target === undefined) return <b>{span(value)}</b>;
  return (
    <span class="against">
      <span class="number">
        <b>{span(value)}</b> <span class="quiet">of {span(target)}</span>
      </span>
      {value > target && <span class="over-text">{span(millis(value - target))} over</span>}
      <Meter value={value} target={target} />
    </span>
  );
};

/** Only a duration has a meter. */
export function LossVsTarget({ loss, target }: { loss: Loss; target: Millis | undefined }) {
  if (loss.kind === 'Duration') return <DurationVsTarget value={loss.millis} target={target} />;
  return <span class={loss.kind === 'Nothing' ? undefined : 'over-text'}>{describeLoss(loss)}</span>;
}

/** Without replication there is no meter: the loss is unbounded, however short it is so far. */
export function DataAtRisk({ figures: { loss, rpoMillis, unreplicated } }: { figures: Figures }) {
  if (unreplicated !== true) return <LossVsTarget loss={loss} target={rpoMillis} />;
  return (
    <span class="over-text">
      All changes {loss.kind === 'Duration' ? `(${span(loss.millis)})` : 'since the move'}
    </span>
  );
}

export const ExpectedRecoveryTime = ({ figures }: { figures: Figures }) =>
  figures.unreplicated === true ? (
    <span class="over-text">Not recoverable</span>
  ) : (
    <DurationVsTarget value={figures.recoveryMillis} target={figures.rtoMillis} />
  );

// A row of key figures, each with a term and a value.

export const Facts = ({ children }: { children: ComponentChildren }) => <dl class="facts">{children}</dl>;

interface FactProps {
  readonly term: string;
  readonly children: ComponentChildren;
  readonly note?: ComponentChildren;
}
export const Fact = ({ term, children, note }: FactProps) => (
  <div>
    <dt>{term}</dt>
    <dd>{children}</dd>
    {note !== undefined && <dd class="note">{note}</dd>}
  </div>
);
