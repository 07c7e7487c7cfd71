import { generateX25519Identity } from 'age-encryption';
import { expect, test } from 'vitest';
import { parseRecoveryKey } from './recovery-key.ts';

const secret = await generateX25519Identity();

test.each([
  ['with comments', Buffer.from(`# created: today\n\n${secret}\n`)],
  ['with a BOM and CRLF', Buffer.from(`\uFEFF# key\r\n${secret}\r\n`)],
  ['as UTF-16', Buffer.from(`\uFEFF${secret}\r\n`, 'utf16le')],
  ['typed in lower case and indented', Buffer.from(`  ${secret.toLowerCase()} `)],
])('a key file %s gives the same key', async (_, file) => {
  expect(await parseRecoveryKey(file)).toEqual({ secret, id: expect.stringMatching(/^age1/) });
});

test.each([
  ['empty', '', 'exactly one line'],
  ['two keys', `${secret}\n${secret}`, 'exactly one line'],
  ['truncated', secret.slice(0, -1), 'checksum'],
])('a file that is %s is refused without repeating the key', async (_, text, cause) => {
  const problem = await parseRecoveryKey(Buffer.from(text));

  expect(problem).toContain(cause);
  expect(problem).not.toContain(secret.slice(16, 40));
});
