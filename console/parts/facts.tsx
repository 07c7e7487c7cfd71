/** A row of key figures, each with a term and a value. */
import type { ComponentChildren } from 'preact';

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
