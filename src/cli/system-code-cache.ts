/**
 * Runs a CommonJS bundle with V8's compiled code from an earlier run. Node's own compile cache does not cover the
 * assets of a single executable. The cache only saves time, so any problem with it means compiling from source.
 */
import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

const CHECKSUM_BYTES = 4;
const WRITABLE_BY_OTHERS = 0o022;

/** @returns the bundle's exports */
export function runCached(filename: string, source: Buffer, require: (id: string) => unknown): unknown {
  const path = cachePath(basename(filename), process.env);
  // V8 checks only the source's length, and may crash on damaged code.
  const seed = crc32(source, crc32(process.execPath + process.version));
  const cachedData = path === undefined ? undefined : readCache(path, seed);
  const script = new Script(
    `(function (module, exports, require, __filename, __dirname) {${source.toString()}\n})`,
    { filename, cachedData },
  );
  // At exit, the cache includes the functions that the command has called.
  if (path !== undefined && script.cachedDataRejected !== false)
    process.once('exit', () => writeCache(path, seed, script));
  const module = { exports: {} };
  script.runInThisContext()(module, module.exports, require, filename, dirname(filename));
  return module.exports;
}

function cachePath(
  name: string,
  { XDG_CACHE_HOME, HOME = '', NODE_DISABLE_COMPILE_CACHE }: NodeJS.ProcessEnv,
): string | undefined {
  const folder = XDG_CACHE_HOME || join(HOME, '.cache');
  return NODE_DISABLE_COMPILE_CACHE || !isAbsolute(folder)
    ? undefined
    : join(folder, 'antipode/cli', `${name}.${process.arch}`);
}

function readCache(path: string, seed: number): Buffer | undefined {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const { uid, mode } = fstatSync(file);
    // This code would run with the user's cluster credentials.
    if (uid !== process.geteuid?.() || (mode & WRITABLE_BY_OTHERS) !== 0) return undefined;
    const content = readFileSync(file);
    const code = content.subarray(CHECKSUM_BYTES);
    return content.readUInt32BE() === crc32(code, seed) ? code : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

function writeCache(path: string, seed: number, script: Script): void {
  const partial = `${path}.${process.pid}`;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const code = script.createCachedData();
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32BE(crc32(code, seed));
    try {
      writeFileSync(partial, Buffer.concat([checksum, code]), { flag: 'wx', mode: 0o600 });
      renameSync(partial, path);
    } finally {
      rmSync(partial, { force: true });
    }
  } catch {
    // A read-only or full disk must not fail a command that has finished.
  }
}
