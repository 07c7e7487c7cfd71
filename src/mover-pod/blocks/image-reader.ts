/** Downloads the files of a stored block image into the scratch directory. All methods throw MoverError. */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { numberAt, parseJson } from '../../api/fields.ts';
import {
  type BlockImage,
  blockImage,
  fileOf,
  INDEX_ENTRY,
  type Layer,
  MANIFEST_FILE,
} from '../../domain/data/mover/block-image.ts';
import { failure } from '../../domain/data/mover/task.ts';
import { confirmingDamage } from '../damage.ts';
import { MoverError } from '../error.ts';
import { EXIT, failureOf, type Restic } from '../restic.ts';
import type { BlockPlace } from './place.ts';

export interface LayerIndex {
  number(entry: number): number;
  hash(entry: number): bigint;
}

/** Of the manifest and the indexes, which are read whole. The manifest of a full 16 TiB device has less than half. */
const MAX_FILE_BYTES = 128 * 2 ** 20;
const FLAGS = ['--exclude-xattr=*', '--no-lock', '--json'];

export const damaged = (file: string): MoverError =>
  new MoverError(failure('RepositoryDamaged', `${file} of the block image is missing or invalid`));

export class ImageReader {
  readonly #snapshot: string;
  readonly #restic: Restic;
  readonly #folder: string;
  #bytes = 0;

  constructor(snapshot: string, { restic, scratch }: BlockPlace) {
    this.#snapshot = snapshot;
    this.#restic = restic;
    this.#folder = mkdtempSync(join(scratch, 'download'));
  }

  get bytesDownloaded(): number {
    return this.#bytes;
  }

  pathOf(file: string): string {
    return join(this.#folder, file);
  }

  /** @param also patterns of files that will be needed, because each start of restic takes about a second */
  async manifest(also: readonly string[] = []): Promise<BlockImage> {
    await this.fetch([MANIFEST_FILE, ...also]);
    const { data } = blockImage.safeParse(parseJson(this.#read(MANIFEST_FILE).toString()));
    if (data === undefined) throw damaged(MANIFEST_FILE);
    return data;
  }

  /** Of a file that exists already, only the parts that differ are downloaded. */
  async fetch(files: readonly string[]): Promise<void> {
    if (files.length === 0) return;
    const list = `${this.#folder}.list`;
    writeFileSync(list, files.map((file) => `/${file}`).join('\n'));
    const args = ['restore', this.#snapshot, `--target=${this.#folder}`, `--include-file=${list}`, ...FLAGS];
    const run = await confirmingDamage(() => this.#restic(args, { progress: {} }));
    if (run.code !== EXIT.ok) throw new MoverError(failureOf(run));
    this.#bytes += numberAt(run.summary, 'bytes_restored') ?? 0;
  }

  missingIndexes(layers: readonly Layer[]): readonly string[] {
    return layers.map((layer) => fileOf(layer, 'index')).filter((file) => !existsSync(this.pathOf(file)));
  }

  indexOf(layer: Layer): LayerIndex {
    const bytes = this.#read(fileOf(layer, 'index'));
    if (bytes.length !== layer.blocks * INDEX_ENTRY) throw damaged(fileOf(layer, 'index'));
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    return {
      number: (entry) => view.getUint32(entry * INDEX_ENTRY, true),
      hash: (entry) => view.getBigUint64(entry * INDEX_ENTRY + 4, true),
    };
  }

  /** Frees their scratch space. */
  discard(layers: readonly Layer[]): void {
    for (const layer of layers)
      for (const part of ['data', 'index'] as const)
        rmSync(this.pathOf(fileOf(layer, part)), { force: true });
  }

  #read(file: string): Buffer {
    if ((statSync(this.pathOf(file), { throwIfNoEntry: false })?.size ?? Infinity) > MAX_FILE_BYTES)
      throw damaged(file);
    return readFileSync(this.pathOf(file));
  }
}
