/** Lays out text for the terminal: lines without control characters, aligned columns and sections. */
import { visible } from '../../reporting/report/text.ts';

/** Escapes text from clusters and users for the terminal, so that it cannot inject lines or control sequences. */
export const line = (text: string): string => visible(text).replaceAll('\n', ' ');

/** JSON with control and bidirectional characters escaped. It parses to the same value. */
export const json = (value: unknown): string =>
  `${JSON.stringify(value, null, 2).replaceAll(
    /[\u007F-\u009F\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/g,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )}\n`;

/**
 * One line a row, columns two blanks apart, the last one ragged; no line ends in
 * blanks. Widths are counted before any colouring, so cells must be plain text.
 */
export function table(rows: readonly (readonly string[])[], indent = ''): readonly string[] {
  const columns = rows.reduce((most, row) => Math.max(most, row.length), 0);
  const widths = Array.from({ length: columns }, (_, column) =>
    rows.reduce((most, row) => Math.max(most, (row[column] ?? '').length), 0),
  );
  return rows.map((row) => {
    const cells = row.map((cell, column) => cell.padEnd(widths[column] ?? 0));
    return `${indent}${cells.join('  ')}`.trimEnd();
  });
}

/** A titled table of escaped cells, or nothing without rows. */
export function section(title: string, rows: readonly (readonly string[])[]): string {
  const escaped = rows.map((row) => row.map(line));
  return rows.length === 0 ? '' : `\n${title}\n${table(escaped, '  ').join('\n')}\n`;
}

/** Separates the blocks that have lines with a blank line. */
export const paragraphs = (blocks: readonly (readonly string[])[]): string =>
  `${blocks
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`;
