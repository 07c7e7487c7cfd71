import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { bundleConsole } from './bundle.ts';

const MAX_GZIPPED_BYTES = 200_000;

it('keeps the first page load small enough for a mobile connection', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'antipode-console-'));
  await bundleConsole(folder);
  const sizes = ['index.html', 'console.css', 'console.js'].map(
    (name) => gzipSync(readFileSync(join(folder, name))).length,
  );
  rmSync(folder, { recursive: true });

  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(MAX_GZIPPED_BYTES);
});
