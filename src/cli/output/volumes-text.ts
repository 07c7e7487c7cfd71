/** The table of PVCs in `antipode status SCENARIO`. Pure. */

import { describeProgress, formatBytes } from '../../domain/base/progress.ts';
import type { Instant } from '../../domain/base/time.ts';
import { preparationNotes } from '../../domain/data/databases/guarantee.ts';
import { pvcNameFromKey } from '../../domain/data/volumes/unprotected.ts';
import type { Style } from '../../domain/graph/render/text.ts';
import type { VolumeLine } from '../../domain/views/overview/overview.ts';
import { since } from './durations.ts';
import { line, table } from './table.ts';

const TITLES = ['PVC', 'METHOD', 'CONSISTENCY', 'SIZE', 'COPY AGE', 'PRE-FILL AGE', 'READ BACK', 'IN BUCKET'];

export function volumesText(
  volumes: readonly VolumeLine[],
  { style, now }: { readonly style: Style; readonly now: Instant },
): readonly string[] {
  if (volumes.length === 0) return [];
  const ageOf = ({ measuredAt }: Partial<VolumeLine>) =>
    measuredAt ? ` (${since(measuredAt, now)} ago)` : '';
  const rows = volumes.map(
    ({ claim, strategy = '-', consistency = '-', bytes, instant, prefill, readBack, ...stored }) => [
      pvcNameFromKey(claim),
      strategy,
      consistency,
      bytes === undefined ? '-' : formatBytes(bytes),
      since(instant, now),
      since(prefill?.asOf, now),
      since(readBack?.at, now),
      stored.repositoryBytes === undefined ? '-' : formatBytes(stored.repositoryBytes) + ageOf(stored),
    ],
  );
  const [head = '', ...lines] = table([TITLES, ...rows]);
  return [
    style.dim(head),
    ...volumes.flatMap((volume, index) => [lines[index] ?? '', ...notesOf(volume, style)]),
  ];
}

const notesOf = ({ unprotected, transfers, ...volume }: VolumeLine, style: Style): readonly string[] => [
  ...(volume.prefill?.seenAt === undefined
    ? []
    : [style.dim(`  pre-filled volume last checked at ${line(volume.prefill.seenAt)}`)]),
  ...[...preparationNotes(volume), ...[volume.slowSnapshots ?? []].flat()].map((note) => `  ${line(note)}`),
  ...(unprotected === undefined ? [] : [style.warning(`  not protected: ${line(unprotected.message)}`)]),
  ...transfers.map(
    (transfer) => `  ${transfer.operation} in ${transfer.region}: ${describeProgress(transfer)}`,
  ),
];
