/** The same few blocks of a device are read in every copy and restore, to notice a disk with other content. */
import { createHash } from 'node:crypto';
import { BLOCK, includes, type Range } from '../../domain/data/mover/block-image.ts';
import type { Device, Extent } from './device.ts';
import { hashOf } from './zone-table.ts';

const SAMPLES = 512;

/** Most are near the start, where even a sparse disk has data. Stored fingerprints depend on these positions. */
export function sampledRanges(bytes: number): readonly Range[] {
  const blocks = Array.from({ length: SAMPLES }, (_, index) =>
    Math.floor((bytes / BLOCK) * (index / SAMPLES) ** 4),
  );
  return [...new Set(blocks)].map((start) => ({ start, end: start + 1 }));
}

export async function readSamples(device: Device, bytes: number): Promise<readonly Extent[]> {
  const samples: Extent[] = [];
  for await (const { start, data } of device.read(sampledRanges(bytes), bytes))
    samples.push({ start, data: Buffer.from(data) });
  return samples;
}

export const withZerosIn = (samples: readonly Extent[], skipped: readonly Range[] = []): readonly Extent[] =>
  samples.map(({ start, data }) => ({ start, data: includes(skipped, start) ? Buffer.alloc(BLOCK) : data }));

export const fingerprintOf = (samples: readonly Extent[]): string =>
  samples.reduce((hash, { data }) => hash.update(data), createHash('sha256')).digest('hex');

export const shortHashOf = ({ data }: Extent): number => Number(BigInt.asUintN(32, hashOf(data)));
