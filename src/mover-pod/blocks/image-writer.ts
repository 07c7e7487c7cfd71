/**
 * Adds layers to a block image and uploads them. Layers that are already stored are represented by empty files with
 * their size and time. restic takes those for unchanged, and lists the parent's content for them without reading it.
 * The next batch is collected in another folder while restic uploads one.
 */
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { numberAt, parseJson, textAt } from '../../api/fields.ts';
import {
  BLOCK,
  type BlockImage,
  blocksIn,
  fileOf,
  INDEX_ENTRY,
  LAYER_BLOCKS,
  type Layer,
  MANIFEST_FILE,
  SCRIPT_FILE,
  ZONE_BLOCKS,
} from '../../domain/data/mover/block-image.ts';
import { type BlockBackupOperation, failure } from '../../domain/data/mover/task.ts';
import { saveSnapshot } from '../backup.ts';
import { MoverError } from '../error.ts';
import { EXIT, failureOf } from '../restic.ts';
import { ASSEMBLY_SCRIPT } from './assembly-script.ts';
import type { BlockPlace } from './place.ts';
import type { Block } from './zone-table.ts';

const LAYER_MTIME_SECONDS = 1_000_000_000;
const BUFFER_BLOCKS = 256;
/** No recovery point has this name, so the next prune deletes these snapshots. */
const PARTIAL = '(partial)';

export class ImageWriter {
  readonly #place: BlockPlace;
  readonly #operation: BlockBackupOperation;
  readonly #folder: string;
  readonly #nextBatch: string;
  readonly #dropped = new Set<number>();
  readonly #buffer = Buffer.alloc(BUFFER_BLOCKS * BLOCK);
  readonly #index = Buffer.alloc(LAYER_BLOCKS * INDEX_ENTRY);
  readonly #placeholders = new Set<string>();
  #parent: string | undefined;
  #stored: readonly Layer[];
  readonly #waiting: Layer[] = [];
  #open: Layer | undefined;
  #lastLayer: number;
  #bytesUploaded = 0;
  #uploading: Promise<unknown> = Promise.resolve();

  /** @param parent the snapshot that has the layers of `image` */
  constructor(
    image: BlockImage,
    parent: string | undefined,
    operation: BlockBackupOperation,
    place: BlockPlace,
  ) {
    this.#place = place;
    this.#operation = operation;
    this.#folder = mkdtempSync(join(place.scratch, 'upload'));
    this.#nextBatch = mkdtempSync(join(place.scratch, 'batch'));
    this.#parent = parent;
    this.#stored = image.layers;
    this.#lastLayer = image.lastLayer;
  }

  /** Each block may be added once. @returns the ID of its layer */
  add({ number, hash, data }: Block): number {
    const zone = Math.floor(number / ZONE_BLOCKS);
    if (this.#open?.zone !== zone) this.#closeLayer();
    this.#open ??= { id: this.#lastLayer + 1, zone, blocks: 0 };
    const layer = this.#open;
    this.#index.writeUInt32LE(number, layer.blocks * INDEX_ENTRY);
    this.#index.writeBigUInt64LE(hash, layer.blocks * INDEX_ENTRY + 4);
    data.copy(this.#buffer, (layer.blocks % BUFFER_BLOCKS) * BLOCK);
    layer.blocks += 1;
    if (layer.blocks % BUFFER_BLOCKS === 0) append(this.#nextBatch, fileOf(layer, 'data'), this.#buffer);
    if (layer.blocks >= LAYER_BLOCKS) this.#closeLayer();
    return layer.id;
  }

  drop(layers: readonly Layer[]): void {
    for (const { id } of layers) this.#dropped.add(id);
  }

  /** Waits only for the previous batch. Call `untilUploaded` before the task ends. @throws MoverError */
  async uploadIfFull(): Promise<void> {
    if (blocksIn(this.#waiting) + (this.#open?.blocks ?? 0) < this.#place.batchBlocks) return;
    this.#uploading = this.#upload(PARTIAL, await this.#takeBatch());
    // `untilUploaded` throws its error.
    this.#uploading.catch(() => undefined);
  }

  /** @throws MoverError */
  async untilUploaded(): Promise<void> {
    await this.#uploading;
  }

  /** @throws MoverError */
  async finish(image: BlockImage): Promise<{ readonly snapshot: string; readonly bytesUploaded: number }> {
    const batch = await this.#takeBatch();
    const layers = [...this.#stored, ...batch];
    const manifest: BlockImage = { ...image, layers, lastLayer: this.#lastLayer };
    writeFileSync(join(this.#folder, MANIFEST_FILE), JSON.stringify(manifest));
    writeFileSync(join(this.#folder, SCRIPT_FILE), ASSEMBLY_SCRIPT);
    return { snapshot: await this.#upload(this.#operation.point, batch), bytesUploaded: this.#bytesUploaded };
  }

  /** Changes the folder that restic reads, once restic has ended. */
  async #takeBatch(): Promise<readonly Layer[]> {
    this.#closeLayer();
    await this.untilUploaded();
    for (const [file] of this.#stored.filter(({ id }) => this.#dropped.has(id)).flatMap(filesOf))
      rmSync(join(this.#folder, file), { force: true });
    this.#stored = this.#stored.filter(({ id }) => !this.#dropped.has(id));
    for (const [file] of this.#waiting.flatMap(filesOf)) {
      const path = join(this.#folder, file);
      mkdirSync(dirname(path), { recursive: true });
      renameSync(join(this.#nextBatch, file), path);
      utimesSync(path, LAYER_MTIME_SECONDS, LAYER_MTIME_SECONDS);
    }
    return this.#waiting.splice(0);
  }

  #closeLayer(): void {
    const layer = this.#open;
    if (layer === undefined) return;
    const rest = this.#buffer.subarray(0, (layer.blocks % BUFFER_BLOCKS) * BLOCK);
    append(this.#nextBatch, fileOf(layer, 'index'), this.#index.subarray(0, layer.blocks * INDEX_ENTRY));
    append(this.#nextBatch, fileOf(layer, 'data'), rest);
    this.#waiting.push(layer);
    this.#lastLayer = layer.id;
    this.#open = undefined;
  }

  /** Each starts with random bytes. If restic did read one, it would therefore report new data for it. */
  #writePlaceholders(): void {
    for (const [file, size] of this.#stored.flatMap(filesOf)) {
      if (this.#placeholders.has(`/${file}`)) continue;
      rmSync(join(this.#folder, file), { force: true });
      const path = append(this.#folder, file, randomBytes(INDEX_ENTRY));
      truncateSync(path, size);
      utimesSync(path, LAYER_MTIME_SECONDS, LAYER_MTIME_SECONDS);
      this.#placeholders.add(`/${file}`);
    }
  }

  async #upload(point: string, batch: readonly Layer[]): Promise<string> {
    this.#writePlaceholders();
    const kept = new Set<string>();
    const onLine = (line: string): void => {
      const message = parseJson(line);
      const item = textAt(message, 'item') ?? '';
      if (this.#placeholders.has(item) && numberAt(message, 'data_size') === 0) kept.add(item);
    };
    const options = [
      '--ignore-inode',
      '--verbose=2',
      // It would decrypt and hash everything once more. The refresh and the checks do that anyway.
      '--no-extra-verify',
      this.#parent === undefined ? '--force' : `--parent=${this.#parent}`,
    ];
    const run = await saveSnapshot({ ...this.#operation, point }, ['.', ...options], this.#place.restic, {
      cwd: this.#folder,
      progress: {},
      onLine,
    });
    const snapshot = textAt(run.summary, 'snapshot_id');
    if (snapshot === undefined) throw new MoverError(failureOf(run));
    if (run.code !== EXIT.ok) throw new MoverError({ ...failureOf(run), discard: [snapshot] });
    if (kept.size !== 2 * this.#stored.length)
      throw new MoverError({
        ...failure('RepositoryDamaged', `layers of the previous copy are missing: ${run.output}`),
        discard: [snapshot],
      });
    this.#bytesUploaded += numberAt(run.summary, 'data_added_packed') ?? 0;
    this.#parent = snapshot;
    this.#stored = [...this.#stored, ...batch];
    this.#writePlaceholders();
    return snapshot;
  }
}

function append(folder: string, file: string, data: Buffer): string {
  const path = join(folder, file);
  mkdirSync(dirname(path), { recursive: true });
  appendFileSync(path, data);
  return path;
}

const filesOf = (layer: Layer): readonly (readonly [name: string, size: number])[] => [
  [fileOf(layer, 'data'), layer.blocks * BLOCK],
  [fileOf(layer, 'index'), layer.blocks * INDEX_ENTRY],
];
