/** What the copy and the restore of a device share: their surroundings and progress. */

import { between, seconds } from '../../domain/base/time.ts';
import { BLOCK } from '../../domain/data/mover/block-image.ts';
import { failure } from '../../domain/data/mover/task.ts';
import { MoverError } from '../error.ts';
import type { MoverContext, Restic } from '../restic.ts';
import type { Device } from './device.ts';

export interface BlockPlace {
  readonly restic: Restic;
  readonly device: Device;
  readonly scratch: string;
  /** Layers pass through the scratch directory in batches of this many blocks. */
  readonly batchBlocks: number;
  readonly progress: Progress;
}

/** Both count blocks. */
export interface Progress {
  expect(blocks: number): void;
  /** @throws MoverError once the Pod is stopped */
  advance(blocks: number): void;
}

export function createProgress({ clock, onProgress, signal }: MoverContext): Progress {
  const since = clock.tick();
  let [bytesDone, bytesTotal, reportedAt] = [0, 0, since];
  return {
    expect: (blocks) => {
      bytesTotal += blocks * BLOCK;
    },
    advance: (blocks) => {
      if (signal.aborted) throw new MoverError(failure('Interrupted', 'the Pod was stopped'));
      bytesDone += blocks * BLOCK;
      if (between(reportedAt, clock.tick()) < seconds(1)) return;
      reportedAt = clock.tick();
      onProgress({
        bytesDone,
        bytesTotal: Math.max(bytesDone, bytesTotal),
        bytesPerSecond: Math.round((1000 * bytesDone) / between(since, reportedAt)),
      });
    },
  };
}
