import { generateX25519Identity } from 'age-encryption';
import { expect, test } from 'vitest';
import { keySecretData, parseKeyFile, parseKeySecret } from './recovery-key.ts';

const secret = await generateX25519Identity();

test.each([
  ['with comments', Buffer.from(`# created: today\n\n${secret}\n`)],
  ['with a BOM and CRLF', Buffer.from(`\uFEFF# key\r\n${secret}\r\n`)],
  ['as UTF-16', Buffer.from(`\uFEFF${secret}\r\n`, 'utf16le')],
  ['typed in lower case and indented', Buffer.from(`  ${secret.toLowerCase()} `)],
])('a key file %s gives the same key', async (_, file) => {
  expect(await parseKeyFile(file)).toMatchObject({ keys: [{ secret, id: expect.stringMatching(/^age1/) }] });
});

test.each([
  ['empty', '', 'must have a line'],
  ['followed by other text', `${secret}\npassword`, 'no other text'],
  ['truncated', secret.slice(0, -1), 'checksum'],
])('a file that is %s is refused without repeating the key', async (_, text, cause) => {
  const problem = await parseKeyFile(Buffer.from(text));

  expect(problem).toContain(cause);
  expect(problem).not.toContain(secret.slice(16, 40));
});

test('the Secret keeps the order of the keys and the trusted digests', async () => {
  const newer = await generateX25519Identity();
  const keyring = await parseKeyFile(Buffer.from(`${newer}\n${secret}\n`));
  if (typeof keyring === 'string') throw new Error(keyring);
  const trusting = { ...keyring, trusted: new Set([`sha256:${'a'.repeat(64)}`]) };

  expect(keyring.keys.map((key) => key.secret)).toEqual([newer, secret]);
  expect(await parseKeySecret({ data: keySecretData(trusting) })).toEqual(trusting);
});

test('joined files from two rotations of one key keep that key last', async () => {
  const [newer, older] = [await generateX25519Identity(), await generateX25519Identity()];
  expect(await parseKeyFile(Buffer.from([newer, secret, older, secret].join('\n')))).toMatchObject({
    keys: [{ secret: newer }, { secret: older }, { secret }],
  });
});
