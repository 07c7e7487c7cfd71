import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { parseTree } from './read-files.ts';

test.for([1, 7, 1000])('a folder is parsed from chunks of %d bytes', async (length) => {
  const nodes = [
    {
      name: 'é}]\\"',
      type: 'file',
      mtime: 't',
      size: 12,
      extended_attributes: [{ name: '{' }],
      content: ['a'],
    },
    { name: 'link', type: 'symlink', mtime: 't', linktarget: '\\', content: null },
  ];
  const json = Buffer.from(JSON.stringify({ nodes }));
  const chunks = Array.from(json, (_, index) => json.subarray(index * length, (index + 1) * length));

  const found = [];
  for await (const { name, size, target } of parseTree(Readable.from(chunks)))
    found.push([String(name), size, String(target)]);

  expect(found).toEqual([
    ['é}]"', 12, ''],
    ['link', 0, '\\'],
  ]);
});
