/**
 * Tables that turn into cards on a narrow screen. The ARIA roles are explicit, because some browsers drop the
 * implicit ones when `display` changes.
 */

import type { ComponentChildren } from 'preact';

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

interface CompactProps<Item> extends Pick<TableProps, 'label' | 'class'> {
  readonly rows: readonly Item[];
  readonly rowKey: (item: Item) => string;
  readonly rowClass?: (item: Item) => string;
  /** The cells by their heading. The first names the row. */
  readonly columns: Readonly<Record<string, (item: Item) => ComponentChildren>>;
  /** What the last column has. Only a value gets a label on a narrow screen. @default 'message' */
  readonly last?: 'message' | 'buttons' | 'value';
  /** Replaces a table without rows. By default nothing does. */
  readonly empty?: string;
}

/** A table with one group of rows. */
export function CompactTable<Item>({ rows, columns, last = 'message', empty, ...props }: CompactProps<Item>) {
  if (rows.length === 0) return empty === undefined ? null : <p class="empty">{empty}</p>;
  const head = Object.keys(columns);
  const cell = (label: string, i: number, item: Item) => {
    const content = columns[label]?.(item);
    if (i === 0) return <RowName>{content}</RowName>;
    if (i < head.length - 1 || last === 'value') return <Cell label={label}>{content}</Cell>;
    return <Cell class={last === 'message' ? 'wide' : ''}>{content}</Cell>;
  };
  return (
    <Table label={props.label} head={head} class={`compact ${props.class ?? ''}`}>
      <Body>
        {rows.map((item) => (
          <Row key={props.rowKey(item)} class={props.rowClass?.(item)}>
            {head.map((label, i) => cell(label, i, item))}
          </Row>
        ))}
      </Body>
    </Table>
  );
}

interface PartProps {
  readonly children?: ComponentChildren;
  readonly class?: string | undefined;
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

export const Named = ({ name, about }: Record<'name' | 'about', string>) => (
  <>
    <b>{name}</b> <span class="quiet">{about}</span>
  </>
);
