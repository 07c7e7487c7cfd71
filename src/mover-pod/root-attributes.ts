/** The ACLs and extended attributes of a volume's top directory. restic skips them, and Node.js has no calls for them. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Values by name, both as getfattr prints them. */
type Attributes = Readonly<Record<string, string>>;

/** They travel in the Pod's termination message, which holds 4 KiB. */
const MAX_BYTES = 3000;

async function list(directory: string): Promise<Attributes> {
  const { stdout } = await run('getfattr', [
    '--dump',
    '--absolute-names',
    '--encoding=base64',
    '--match=^(user\\.|system\\.posix_acl_)',
    directory,
  ]);
  return Object.fromEntries(
    [...stdout.matchAll(/^([^#=\n]+)=(.*)$/gm)].map(([, name = '', value = '']) => [name, value]),
  );
}

/** @throws if they cannot be read, or are too large */
export async function readAttributes(directory: string): Promise<Attributes> {
  const attributes = await list(directory);
  if (Buffer.byteLength(JSON.stringify(attributes)) > MAX_BYTES)
    throw new Error(`they exceed ${MAX_BYTES} bytes`);
  return attributes;
}

/** @throws if the storage does not support one of them */
export async function writeAttributes(directory: string, wanted: Attributes): Promise<void> {
  const present = await list(directory);
  for (const name of Object.keys(present))
    if (wanted[name] === undefined) await run('setfattr', ['-x', name, directory]);
  for (const [name, value] of Object.entries(wanted))
    if (present[name] !== value) await run('setfattr', ['-n', name, '-v', value, directory]);
}
