/** Samples the files of a volume while it is walked. domain/data/points/volume-destruction.ts compares the samples. */
import { existsSync, readSync, type Stats } from 'node:fs';
import { crc32 } from 'node:zlib';
import { type ContentSample, SAMPLE_SIZE } from '../domain/objects/point-format/copy-records.ts';
import { joined, type Volume, walk, withFile } from './files.ts';

const HEAD_BYTES = 256;
/** Random bytes have 162 distinct values on average, with a standard deviation of 5. Text has fewer than 100. */
const RANDOM_VALUES = 140;
/** The signatures of gzip, zstd, xz, bzip2, LZ4, ZIP, PNG and JPEG. */
const COMPRESSED = /^(1f8b|28b52ffd|fd377a58|425a68|04224d18|504b0304|89504e47|ffd8ff)/;

export class FileSampler {
  #files = 0;
  readonly #lowest: { readonly hash: number; readonly path: Buffer; readonly modifiedAt: number }[] = [];

  /** @param path of a regular file, from the root of the volume, with a leading slash */
  add(path: Buffer, { size, mtimeMs }: Pick<Stats, 'size' | 'mtimeMs'>): void {
    this.#files += 1;
    if (size < HEAD_BYTES) return;
    const modifiedAt = Math.round(mtimeMs);
    // Moving a file to another folder does not destroy it.
    const hash = crc32(`/${size}/${modifiedAt}`, crc32(path.subarray(path.lastIndexOf('/'))));
    if (hash >= (this.#lowest[SAMPLE_SIZE - 1]?.hash ?? Number.POSITIVE_INFINITY)) return;
    const position = this.#lowest.findLastIndex((file) => file.hash <= hash) + 1;
    this.#lowest.splice(position, 0, { hash, path, modifiedAt });
    this.#lowest.splice(SAMPLE_SIZE);
  }

  /** Reads the start of each sampled file. */
  sample(root: string, onWarning: (message: string) => void): ContentSample {
    const times = this.#lowest.map(({ modifiedAt }) => modifiedAt).toSorted((a, b) => a - b);
    const encrypted = this.#lowest.filter(({ path }) => {
      try {
        return looksEncrypted(joined(root, path));
      } catch (error) {
        // The copy itself decides whether an unreadable file matters.
        onWarning(`a sampled file was not read: ${String(error)}`);
        return false;
      }
    });
    return {
      files: this.#files,
      hashes: this.#lowest.map(({ hash }) => hash),
      encrypted: encrypted.length,
      modifiedAt: times[Math.floor(times.length / 2)] ?? 0,
    };
  }

  /** @returns a new sample if more files look encrypted than in `first`. Only a change in those costs a walk. */
  afterCopy(first: ContentSample, volume: Volume, onWarning: (message: string) => void): ContentSample {
    // Ransomware often renames a file.
    const gone = this.#lowest.filter(({ path }) => !existsSync(joined(volume.root, path))).length;
    if (this.sample(volume.root, () => undefined).encrypted + gone <= first.encrypted) return first;
    const sampler = new FileSampler();
    for (const { path, stats } of walk(volume)) if (stats.isFile()) sampler.add(path, stats);
    const later = sampler.sample(volume.root, onWarning);
    return later.encrypted > first.encrypted ? later : first;
  }
}

function looksEncrypted(path: Buffer): boolean {
  const head = Buffer.alloc(HEAD_BYTES);
  withFile(path, (file) => readSync(file, head));
  return new Set(head).size >= RANDOM_VALUES && !COMPRESSED.test(head.toString('hex', 0, 4));
}
