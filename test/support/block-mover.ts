/** The mover on files that stand for devices, with real restic and a tracking service that reports what it is told. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type MoverOptions, PASSWORD, pathWithRestic, startMover } from '../../hack/harness/mover-process.ts';
import { type ByteRange, serveMetadata } from '../../hack/lab/csi-driver/metadata-server.ts';
import { createAuthority, issueServer } from '../../hack/lab/pki/certificate.ts';

export async function blockMover(bytes: number, task: object = {}, blockBytes?: number) {
  const home = mkdtempSync(join(tmpdir(), 'antipode-blocks-'));
  const place = { path: await pathWithRestic(), home, repository: join(home, 'repository') };
  const validity = { notBefore: Date.now() - 86_400_000, notAfter: Date.now() + 86_400_000 };
  const authority = createAuthority('authority', validity);
  const { key, certificate } = issueServer(
    authority,
    { commonName: 'tracking' },
    { names: ['localhost'], addresses: [] },
    validity,
  );
  let reported: Iterable<ByteRange> = [];
  const server = await serveMetadata(
    '127.0.0.1:0',
    { key: Buffer.from(key), certificate: Buffer.from(certificate) },
    async () => ({ capacity: bytes, ranges: reported, blockBytes }),
  );
  const tracking = {
    address: `localhost:${server.port}`,
    caCertificate: btoa(authority.certificate),
    snapshot: 'now',
  };
  const aDisk = (size = bytes): string => {
    const path = join(mkdtempSync(join(home, 'disk')), 'disk');
    writeFileSync(path, '');
    truncateSync(path, size);
    return path;
  };
  const source = aDisk();
  const start = (operation: object, options: MoverOptions = {}) =>
    startMover(place, operation, { task, ...options });
  const startCopy = (
    parent?: string,
    ranges?: Iterable<ByteRange>,
    fields: object = {},
    options: MoverOptions = {},
  ) => {
    reported = ranges ?? [];
    const operation = {
      kind: 'BackupBlocks',
      point: 'p',
      owner: 'o',
      endedHosts: [],
      parent,
      tracking: ranges && { ...tracking, base: parent },
    };
    return start({ ...operation, ...fields }, { device: source, ...options });
  };
  const startFill = (device: string, snapshot: string, fields: object = {}, options: MoverOptions = {}) =>
    start(
      {
        kind: 'RestoreBlocks',
        snapshot,
        bytes: statSync(source).size,
        held: [],
        hasSeed: options.seedDevice !== undefined,
        ...fields,
      },
      { device, ...options },
    );
  return {
    ...place,
    source,
    aDisk,
    start,
    startCopy,
    startFill,
    copy: async (...args: Parameters<typeof startCopy>) => {
      const result = await startCopy(...args).result();
      if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
      return result;
    },
    fill: async (...args: Parameters<typeof startFill>) => {
      const result = await startFill(...args).result();
      if (result.kind !== 'Restored') throw new Error(JSON.stringify(result));
      return result;
    },
    /** Deletes all other snapshots. */
    keepOnly: (...kept: string[]) =>
      start({
        kind: 'Forget',
        snapshots: readdirSync(join(place.repository, 'snapshots')).filter((id) => !kept.includes(id)),
        keep: [],
        owner: 'o',
        asOf: Date.now(),
      }).result(),
    restic: (...args: string[]): string =>
      execFileSync('restic', ['-r', place.repository, '--no-cache', ...args], {
        cwd: home,
        env: { PATH: place.path, RESTIC_PASSWORD: PASSWORD },
        encoding: 'utf8',
      }),
    end: () => {
      server.stop();
      rmSync(home, { recursive: true });
    },
  };
}
