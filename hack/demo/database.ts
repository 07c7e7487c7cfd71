/**
 * The demo's database. It writes rows to a real volume in the source region, and counts them in the recovery region
 * after the failover.
 */
import { type CsiOptions, ensureCsi, type LabCsi } from '../harness/csi.ts';
import { STORAGE_CLASS } from '../harness/csi-objects.ts';
import { readRows, startWriter, type Writer } from '../harness/writer.ts';
import { lossOf } from '../harness/writer-rows.ts';
import type { Lab, LabCluster } from '../lab/types.ts';
import type { Count } from './place.ts';

/** The PVC of the first Pod of StatefulSet db. */
const PVC = ['shop-data', 'data-db-0'] as const;
const ROWS_PER_SECOND = 25;
const DEFAULT_CLASS = 'storageclass.kubernetes.io/is-default-class';

/** Gives both regions a default StorageClass that supports snapshots, as clusters in a cloud have. */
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
  startWriter(await source.volumePath(...PVC), { rowsPerSecond: ROWS_PER_SECOND });

/**
 * Compares the rows that were written with the rows that were recovered.
 * @param writer must have been stopped with its region
 * @throws Error if the recovered rows are not a prefix of the written rows
 */
export async function countRows({ recovery }: LabCsi, { acknowledged }: Writer): Promise<Count> {
  const found = await readRows(await recovery.volumePath(...PVC));
  const { rows, milliseconds, differs } = lossOf(acknowledged, found);
  if (found.rows === 0 || differs || found.corrupt.length > 0 || found.firstMissing !== undefined)
    throw new Error(
      `the recovered database has ${found.rows} rows, which do not match the rows that were written`,
    );
  const lost = rows === 0 ? 'none' : `${rows} (the last ${(milliseconds / 1000).toFixed(1)} s)`;
  const message = `Rows written before the outage: ${acknowledged.length}. Recovered intact and in order: ${found.rows}. Lost: ${lost}.`;
  return { message, missingMillis: milliseconds };
}
