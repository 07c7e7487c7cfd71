/** Reads the console's static files from one flat folder, or from the single executable that embeds them. */
import { readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { getAsset, isSea } from 'node:sea';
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
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
  '.ico': 'image/x-icon',
  '.map': 'application/json',
};

const NOT_FOUND = new Set(['ENOENT', 'ERR_SINGLE_EXECUTABLE_APPLICATION_ASSET_NOT_FOUND']);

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
      const body = isSea() ? Buffer.from(getAsset(name)) : await readFile(new URL(name, folder));
      return { contentType, body };
    } catch (error) {
      if (NOT_FOUND.has(textAt(error, 'code') ?? '')) return undefined;
      throw error;
    }
  };
