/**
 * Writes and reads a recovery point's tar.gz in Velero's format. The output is reproducible, because entries are
 * sorted and timestamps are fixed.
 */
import { createHash } from 'node:crypto';
import { Transform } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { extract, pack } from 'tar-stream';
import { parseJson } from '../../api/fields.ts';
import { isKubeObject, type KubeObject, refOf } from '../../api/object.ts';
import { notingErrors } from '../../system/runtime/read-limited.ts';
import { PointDamagedError } from '../engine.ts';
import { compactObject, withExpandedManagedFields } from '../objects/managed-fields.ts';
import { archivePaths, isMainPath, VELERO_FORMAT_VERSION } from './layout.ts';

/** An object with the type information that determines its path in the archive. */
export interface ArchivedObject {
  readonly object: KubeObject;
  readonly type: { readonly resource: string; readonly version: string };
}

/** Velero's extractor gives parent directories the mode of their files: without x they could not be entered. */
const MODE = 0o755;
const TIME = new Date(0);
/** etcd allows 1.5 MiB by default, and JSON can take six characters for a byte. */
const MAX_OBJECT_BYTES = 64 * 2 ** 20;

/** Returns the whole archive in memory. */
export const writeArchive = (objects: readonly ArchivedObject[]): Promise<Uint8Array> =>
  buffer(archiveChunks(objects));

/** Produces the archive as fast as it is consumed, serialising one object at a time. */
export async function* archiveChunks(objects: readonly ArchivedObject[]): AsyncGenerator<Uint8Array> {
  const tar = pack();
  const gzip = createGzip({ chunkSize: BLOCK });
  // Errors reach the consumer through the gzip stream. If the consumer stops early, all streams are destroyed.
  Promise.all([addEntries(tar, objects), pipeline(tar, inBlocks(), gzip)]).catch((error: unknown) =>
    gzip.destroy(error instanceof Error ? error : new Error(String(error))),
  );
  yield* gzip as AsyncIterable<Uint8Array>;
}

/** Passes the chunks of an archive through. Call `digest` once they have all been read. */
export function digesting(source: AsyncIterable<Uint8Array>) {
  const hash = createHash('sha256');
  let bytes = 0;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of source) {
      hash.update(chunk);
      bytes += chunk.byteLength;
      yield chunk;
    }
  }
  return { chunks: chunks(), digest: () => ({ sha256: hash.digest('hex'), bytes }) };
}

/** The chunk size for zlib. Each call costs more than compressing the three small pieces of a tar entry. */
const BLOCK = 256 * 1024;

function inBlocks(): Transform {
  let block: Buffer[] = [];
  let bytes = 0;
  return new Transform({
    transform(piece: Buffer, _encoding, done) {
      block.push(piece);
      bytes += piece.byteLength;
      if (bytes < BLOCK) return done();
      done(null, Buffer.concat(block));
      block = [];
      bytes = 0;
    },
    flush(done) {
      done(null, Buffer.concat(block));
    },
  });
}

async function addEntries(tar: ReturnType<typeof pack>, objects: readonly ArchivedObject[]): Promise<void> {
  const add = (name: string, content: Buffer): Promise<void> =>
    new Promise((resolve, reject) => {
      tar.entry({ name, mode: MODE, mtime: TIME, type: 'file' }, content, (error) =>
        error === null || error === undefined ? resolve() : reject(error),
      );
    });
  await add('metadata/version', Buffer.from(`${VELERO_FORMAT_VERSION}\n`));
  const placed = objects.map((entry) => ({ ...entry, ...archivePaths(refOf(entry.object), entry.type) }));
  for (const { object, path, preferred } of placed.toSorted((a, b) => (a.path < b.path ? -1 : 1))) {
    const json = Buffer.from(JSON.stringify(withExpandedManagedFields(object)));
    await add(path, json);
    await add(preferred, json);
  }
  tar.finalize();
}

/**
 * Visits the objects in an archive sequentially, holding only one in memory at a time.
 * @throws PointDamagedError if the archive is invalid, and whatever `chunks` or `visit` throws
 */
export async function eachObject(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  visit: (object: KubeObject) => unknown,
): Promise<void> {
  const tar = extract();
  // An error of the store or the visitor must not be reported as damage.
  const callerErrors: unknown[] = [];
  const rethrow = (error: unknown): never => {
    callerErrors.push(error);
    throw error;
  };
  const source = notingErrors(chunks, callerErrors);
  const read = async (): Promise<void> => {
    for await (const entry of tar) {
      const { name } = entry.header;
      if (!isMainPath(name)) {
        entry.resume();
        continue;
      }
      if ((entry.header.size ?? 0) > MAX_OBJECT_BYTES)
        rethrow(
          new PointDamagedError(`${name} in the archive is larger than ${MAX_OBJECT_BYTES / 2 ** 20} MiB`),
        );
      const json = await text(entry);
      try {
        visit(parseObject(name, json));
      } catch (error) {
        rethrow(error);
      }
    }
  };
  try {
    await Promise.all([pipeline(source, createGunzip({ chunkSize: BLOCK }), tar), read()]);
  } catch (error) {
    throw callerErrors.length > 0
      ? callerErrors[0]
      : new PointDamagedError('the archive cannot be unpacked', { cause: error });
  }
}

function parseObject(path: string, json: string): KubeObject {
  const value = parseJson(json);
  // The parser's message is omitted: it quotes the input, which may be a Secret.
  if (value === undefined) throw new PointDamagedError(`${path} in the archive is not JSON`);
  if (!isKubeObject(value)) throw new PointDamagedError(`${path} in the archive is not a Kubernetes object`);
  return compactObject(value);
}
