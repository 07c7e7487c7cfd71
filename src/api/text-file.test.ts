import { expect, test } from 'vitest';
import { decodeText } from './text-file.ts';

const text = 'kind: Config\nname: Zürich\n';
const utf16 = (order: 'LE' | 'BE'): Buffer => {
  const bytes = Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le');
  return order === 'LE' ? bytes : bytes.swap16();
};

test.each([
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte order mark and CR LF', Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`)],
  ['UTF-16LE with a byte order mark', utf16('LE')],
  ['UTF-16BE with a byte order mark', utf16('BE')],
])('text saved as %s is decoded unchanged', (_, bytes) => {
  expect(decodeText(bytes)).toBe(text);
});

test('an empty file decodes to an empty string', () => {
  expect(decodeText(new Uint8Array())).toBe('');
});
