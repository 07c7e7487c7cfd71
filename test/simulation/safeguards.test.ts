import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { expect, test } from 'vitest';
import { SAFEGUARDS } from './safeguards.ts';

const EDITS = Object.entries(SAFEGUARDS).flatMap(([name, { edits }]) =>
  edits.map((edit) => ({ name, ...edit })),
);

test.for(EDITS)('$name matches $file exactly once, and leaves valid syntax', async ({ file, from, to }) => {
  const parts = readFileSync(join(import.meta.dirname, '../..', file), 'utf8').split(from);

  expect(parts.length - 1).toBe(1);
  await expect(transform(parts.join(to), { loader: 'ts' })).resolves.toHaveProperty('code');
});
