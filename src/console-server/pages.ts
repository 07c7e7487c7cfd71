/** Reads the console's static files from one flat folder. */
import { readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { textAt } from '../api/fields.ts';

export interface Page {
  readonly contentType: string;
  readonly body: Buffer;
}

/** @returns undefined when there is no such file */
export type ReadPage = (name: string) => Promise<Page | undefined>;

const CONTENT_TYPES: Readonly<Partial<Record<string, string>>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.map': 'application/json',
};

/**
 * The router allows no slash in a name. Files with other extensions are not served.
 * @param folder must end with a slash
 */
export const pagesIn =
  (folder: URL): ReadPage =>
  async (name) => {
    const contentType = CONTENT_TYPES[extname(name)];
    if (contentType === undefined) return undefined;
    try {
      return { contentType, body: await readFile(new URL(name, folder)) };
    } catch (error) {
      if (textAt(error, 'code') === 'ENOENT') return undefined;
      throw error;
    }
  };
