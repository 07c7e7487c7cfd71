/**
 * Some file servers show their snapshots as a read-only folder at the top of every volume. An application may use
 * the same name, so the name alone is never a reason to skip data.
 */
import { lstatSync, readdirSync, statfsSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasCode, LOST_AND_FOUND, type Volume, WORK_FOLDER } from './files.ts';

const NAMES: ReadonlySet<string> = new Set(['.snapshot', '~snapshot', '#snapshot', '.zfs']);
/** The statfs types of NFS, CIFS, SMB2 and ZFS. */
const FILE_SYSTEMS: ReadonlySet<number> = new Set([0x6969, 0xff534d42, 0xfe534d42, 0x2fc12fc1]);

/** @param declared paths that the scenario names, which are skipped without a test */
function without(root: string, declared: readonly string[], isOfServer: (path: string) => boolean): Volume {
  const folders = readdirSync(root).filter(
    (name) => NAMES.has(name) && lstatSync(join(root, name)).isDirectory(),
  );
  return {
    root,
    skipped: [LOST_AND_FOUND, ...declared, ...folders.filter((name) => isOfServer(join(root, name)))],
  };
}

/** For deciding whether a newly provisioned volume has files. */
export const asNewVolume = (root: string, declared: readonly string[] = []): Volume =>
  without(root, declared, () => true);

/** The whole mount is read-only, so the folder is recognised by its file system. */
export const asSource = (root: string, declared: readonly string[] = []): Volume =>
  without(
    root,
    [WORK_FOLDER, ...declared],
    (path) => FILE_SYSTEMS.has(statfsSync(root).type) || lstatSync(path).dev !== lstatSync(root).dev,
  );

export const asTarget = (root: string, declared: readonly string[] = []): Volume =>
  without(root, declared, isReadOnly);

function isReadOnly(folder: string): boolean {
  const probe = join(folder, '.antipode-probe');
  try {
    writeFileSync(probe, '', { flag: 'wx' });
    unlinkSync(probe);
    return false;
  } catch (error) {
    if (hasCode(error, 'EROFS', 'EACCES', 'EPERM', 'ENOTSUP')) return true;
    if (hasCode(error, 'EEXIST', 'ENOSPC', 'EDQUOT')) return false;
    throw error;
  }
}
