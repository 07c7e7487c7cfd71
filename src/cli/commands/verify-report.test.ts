import { describe, expect, it } from 'vitest';
import { run } from '../../../test/support/cli/program.ts';
import { anEnded } from '../../../test/support/report/execution.ts';
import { recordOf } from '../../reporting/report/build-report.ts';
import { signReport } from '../../reporting/report/signed-report.ts';
import { readPrivateKey } from '../../system/signing/keys.ts';
import { makeKeyPair } from '../../system/signing/system-keys.ts';

const pair = makeKeyPair();
const key = readPrivateKey(pair.privateKey);
if (key === undefined) throw new Error('the key cannot be read');
const text = signReport(recordOf(anEnded({}, 'fire\u001B[2J\nGenuine: yes'), '1'), key);
const files = {
  'fire.json': text,
  'public.pem': pair.publicKey,
  'other.pem': makeKeyPair().publicKey,
  'private.pem': pair.privateKey,
  'changed.json': text.replace(/"payload":"(.{40})./, '"payload":"$1A'),
  'fire.html': '<!doctype html>\n<html>',
  'empty.json': '\n',
  'drx.json': '{"kind": "DRExecution"}',
};
const verify = (...args: readonly string[]) => run(['report', 'verify', ...args], { files });

describe('antipode report verify', () => {
  it('prints the summary and the signing key of a genuine report, and exits with 0', async () => {
    const { code, stdout, stderr } = await verify('fire.json', '--key', 'public.pem');

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(/^Failover of shop succeeded\n/);
    expect(stdout).toContain('lost       41s (objective 5m: met)');
    expect(stdout).toContain(
      `Genuine: signed with the key in public.pem, and not changed since.\n  ${key.id}`,
    );
  });

  it('prevents user text from starting a line or controlling the terminal', async () => {
    const { stdout } = await verify('fire.json', '--key', 'public.pem');

    expect(stdout.match(/^Genuine/gm)).toHaveLength(1);
    expect(stdout).not.toContain('\u001B');
  });

  it('reports an unverified signature without --key, and explains how to get the key', async () => {
    const { code, stdout, stderr } = await verify('fire.json');

    expect(code).toBe(1);
    expect(stdout).toContain('Failover of shop succeeded');
    expect(stderr).toMatch(/the signature was not verified.*get secret antipode-report-key/);
  });

  it.each([
    ['signed with another key', ['fire.json', '--key', 'other.pem'], /NOT genuine/],
    ['that was changed', ['changed.json', '--key', 'public.pem'], /NOT genuine|damaged/],
    ['that is the HTML page', ['fire.html', '--key', 'public.pem'], /verify the \.json file instead/],
    ['that is empty', ['empty.json'], /is empty/],
    ['that is something else', ['drx.json'], /is not a signed report/],
    ['that does not exist', ['none.json'], /does not exist/],
    ['with a private key', ['fire.json', '--key', 'private.pem'], /private\.pem is a private key/],
    ['with a key that does not exist', ['fire.json', '--key', 'none.pem'], /none\.pem does not exist/],
  ])(
    'exits with 1 for a report %s, prints none of its content and gives the reason',
    async (_, args, message) => {
      const { code, stdout, stderr } = await verify(...args);

      expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
      expect(stderr).toMatch(message);
    },
  );

  it('exits with 2 without a file argument', async () => {
    expect(await verify()).toMatchObject({ code: 2 });
  });
});
