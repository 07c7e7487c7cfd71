/**
 * Tables that turn into cards on a narrow screen. The ARIA roles are explicit, because some browsers drop the
 * implicit ones when `display` changes.
 */

import type { ComponentChildren } from 'preact';
import { Message } from './notice.tsx';

interface TableProps {
  readonly label: string;
  readonly head: readonly string[];
  readonly children: ComponentChildren;
  readonly class?: string;
}
export const Table = ({ label, head, children, class: name = '' }: TableProps) => (
  <table role="table" aria-label={label} class={name}>
    <thead role="rowgroup">
      <tr role="row">
        {head.map((one) => (
          <th key={one} role="columnheader" scope="col">
            {one}
          </th>
        ))}
      </tr>
    </thead>
    {children}
  </table>
);

/** A table with one group of rows. */
export const CompactTable = ({ children, class: name = '', ...props }: TableProps) => (
  <Table {...props} class={`compact ${name}`}>
    <Body>{children}</Body>
  </Table>
);

interface PartProps {
  readonly children?: ComponentChildren;
  readonly class?: string;
}
export const Body = ({ children }: PartProps) => <tbody role="rowgroup">{children}</tbody>;
export const Row = ({ children, class: name }: PartProps) => (
  <tr role="row" class={name}>
    {children}
  </tr>
);
export const RowName = ({ children }: PartProps) => (
  <th role="rowheader" scope="row">
    {children}
  </th>
);
/** `label` is shown on narrow screens, where the table header is hidden. */
export const Cell = ({ label, children, class: name }: PartProps & { readonly label?: string }) => (
  <td role="cell" data-label={label} class={name}>
    {children}
  </td>
);

/** The last cell of a row, with a message from the cluster. */
export const MessageCell = ({ text }: { text: string }) => (
  <Cell class="wide">
    <Message text={text} />
  </Cell>
);
