import { generateX25519Identity } from 'age-encryption';
import { describe, expect, it } from 'vitest';
import { fileOf, run, scenario, status } from '../../../test/support/cli/program.ts';
import { anObject } from '../../../test/support/objects.ts';
import { repositoryPassword } from '../../domain/data/mover/repository.ts';

const [key, other] = [await generateX25519Identity(), await generateX25519Identity()];
const installed = anObject('Secret', 'antipode-system/antipode-recovery-key', {
  data: { key: Buffer.from(key).toString('base64') },
});
const files = { 'my.key': key, 'other.key': other };

describe('antipode key', () => {
  it('writes a new key to the file and does not print it', async () => {
    const { code, stdout, files: written } = await run(['key', 'create', 'new.key']);

    expect(code).toBe(0);
    expect(written['new.key']).toMatch(/^AGE-SECRET-KEY-1\w+$/m);
    expect(stdout).not.toContain('AGE-SECRET-KEY');
  });

  it('overwrites neither a file nor an installed key', async () => {
    const overFile = await run(['key', 'create', 'my.key'], { files });
    const overSecret = await run(['key', 'create', 'new.key'], { objective: [installed] });

    expect([overFile.code, overFile.files['my.key']]).toEqual([1, key]);
    expect([overSecret.code, overSecret.files['new.key']]).toEqual([1, undefined]);
  });

  it('installs the same key again, and another one only with --replace', async () => {
    const world = { objective: [installed], files };

    expect((await run(['key', 'install', 'my.key'], world)).code).toBe(0);
    expect(await run(['key', 'install', 'other.key'], world)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('--replace'),
    });
    expect((await run(['key', 'install', 'other.key', '--replace'], world)).code).toBe(0);
  });
});

describe('rotation and trust', () => {
  const world = { objective: [installed], files };

  it('writes the new key before the old one, and refuses to install the old file again', async () => {
    const { files: written } = await run(['key', 'rotate', 'new.key'], world);
    const both = written['new.key'] ?? '';
    const rotated = {
      objective: [{ ...installed, data: { key: Buffer.from(both).toString('base64') } }],
      files,
    };

    expect(both.match(/^AGE-SECRET-KEY-\w+$/gm)).toEqual([expect.not.stringContaining(key), key]);
    expect((await run(['key', 'install', 'my.key'], rotated)).code).toBe(1);
  });

  it('trusts only a digest', async () => {
    expect((await run(['key', 'trust', 'dr-shop-20260301'], world)).code).toBe(1);
    expect((await run(['key', 'trust', `sha256:${'0'.repeat(64)}`], world)).code).toBe(0);
  });

  it.each([
    ['my.key', 'Good'],
    ['other.key', 'Wrong'],
    ['missing.key', 'Wrong'],
  ])('doctor finds the copy %s %s', async (file, state) => {
    const { stdout } = await run(['doctor', '--key', file, '-o', 'json'], world);

    expect(JSON.parse(stdout).findings).toContainEqual(
      expect.objectContaining({ about: 'recovery key', state }),
    );
  });
});

describe('antipode restic', () => {
  it('needs no cluster when it has the YAML of the scenario', async () => {
    const yaml = fileOf({ replication: { store: { s3: { bucket: 'points', region: 'eu-central-1' } } } });
    const args = ['restic', 'shop', 'shop/db', '--key', 'my.key', '-f', 'new.yaml'];

    const { code, stdout } = await run(args, { objective: [], files: { ...files, ...yaml } });

    expect(code).toBe(0);
    expect(stdout).toContain(`export RESTIC_PASSWORD=${repositoryPassword(key, 'dr.shop/shop.db')}\n`);
    expect(stdout).toContain("export AWS_DEFAULT_REGION='eu-central-1'");
    expect(stdout).toMatch(/snapshots --tag .*POINT.*\n.*restore SNAPSHOT/);
  });

  it.each(["it's", 'server.test/'])(
    'rejects the region %s, which would become part of a host name',
    async (region) => {
      const yaml = fileOf({ replication: { store: { s3: { bucket: 'points', region } } } });
      const args = ['restic', 'shop', 'shop/db', '--key', 'my.key', '-f', 'new.yaml'];

      const result = await run(args, { objective: [], files: { ...files, ...yaml } });

      expect(result).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('s3.region') });
    },
  );

  it('lists the PVCs that the mover copies when another is named', async () => {
    const volumes = [
      { claim: 'PersistentVolumeClaim/shop/db', strategy: 'Mover', reason: '', repository: 'r' },
    ];
    const objective = [scenario({ status: { ...status, volumes } })];

    expect(await run(['restic', 'shop', 'db', '--key', 'my.key'], { objective, files })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('shop/db'),
    });
  });
});
