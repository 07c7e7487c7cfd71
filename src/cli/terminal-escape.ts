/** Texts of clusters and users, made fit for a terminal: they can neither begin a line nor command it. */
import { visible } from '../report/words.ts';

export const line = (text: string): string => visible(text).replaceAll('\n', ' ');

/** JSON that a terminal shows as it is; what would do something is escaped, so programs read the same. */
export const json = (value: unknown): string =>
  `${JSON.stringify(value, null, 2).replaceAll(
    /[\u007F-\u009F\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/g,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )}\n`;
