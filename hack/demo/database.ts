/**
 * The demo's database: rows that are really written to a volume in the source,
 * and counted again in the recovery region once the source is gone.
 */
import { type CsiOptions, ensureCsi, type LabCsi } from '../harness/csi.ts';
import { STORAGE_CLASS } from '../harness/csi-objects.ts';
import { readRows, startWriter, type Writer } from '../harness/writer.ts';
import { lossOf } from '../harness/writer-rows.ts';
import type { Lab, LabCluster } from '../lab/types.ts';
import type { Count } from './place.ts';

/** Of the first Pod of StatefulSet db. */
const CLAIM = ['shop-data', 'data-db-0'] as const;
const ROWS_PER_SECOND = 25;
const DEFAULT_CLASS = 'storageclass.kubernetes.io/is-default-class';

/** Volumes with snapshots in both regions, as a cloud's clusters have them; claims that name no class get these. */
export async function startStorage(lab: Lab, options: CsiOptions): Promise<LabCsi> {
  const csi = await ensureCsi(lab, options);
  await Promise.all([makeDefault(lab.source), makeDefault(lab.recovery)]);
  return csi;
}

async function makeDefault(cluster: LabCluster): Promise<void> {
  await cluster.kubectl(['annotate', 'storageclass', '--all', '--overwrite', `${DEFAULT_CLASS}=false`]);
  await cluster.kubectl(['annotate', 'storageclass', STORAGE_CLASS, '--overwrite', `${DEFAULT_CLASS}=true`]);
}

export const startDatabase = async ({ source }: LabCsi): Promise<Writer> =>
  startWriter(await source.volumePath(...CLAIM), { rowsPerSecond: ROWS_PER_SECOND });

/**
 * Counts on both sides.
 * @param writer it has ended with its region
 * @throws Error when rows are there that nobody wrote, or missing in between
 */
export async function countRows({ recovery }: LabCsi, { acknowledged }: Writer): Promise<Count> {
  const found = await readRows(await recovery.volumePath(...CLAIM));
  const { rows, milliseconds, differs } = lossOf(acknowledged, found);
  if (found.rows === 0 || differs || found.corrupt.length > 0 || found.firstMissing !== undefined)
    throw new Error(
      `the database came back with ${found.rows} rows, and they are not those that were written`,
    );
  const lost = `the last ${rows}, of ${(milliseconds / 1000).toFixed(1)} s, are lost with the region`;
  const message = `rows written before the loss: ${acknowledged.length}; there again: ${found.rows}, whole and in order; ${rows === 0 ? 'none is lost' : lost}`;
  return { message, missingMillis: milliseconds };
}
