/**
 * Runs real Velero servers in both regions, using the lab's S3 server. The source region creates backups, and the
 * recovery region restores them.
 */
import type { Lab } from '../lab/types.ts';
import { addOnPrograms } from './add-on.ts';
import { ensureS3, type LabS3, type S3Options } from './s3.ts';
import {
  ensureVeleroServer,
  type LabVeleroServer,
  type VeleroPrograms,
  type VeleroServerOptions,
} from './velero-server.ts';

/** With `tls`, Velero uses the HTTPS S3 server and trusts its CA. */
export interface VeleroOptions extends VeleroServerOptions, S3Options {}

export interface LabVelero {
  readonly s3: LabS3;
  /** Creates backups, and does not restore. */
  readonly source: LabVeleroServer;
  /** Restores backups, and does not create, delete or garbage-collect them. */
  readonly recovery: LabVeleroServer;
}

/**
 * Ensures that both servers are ready and their storage location `default` is Available. It reuses servers that any
 * process started earlier, and restarts them if the options differ. Both clusters must be running.
 * @throws LabError, or Error with a server's log
 */
export async function ensureVelero(lab: Lab, options: VeleroOptions): Promise<LabVelero> {
  const programs = await veleroPrograms(options);
  const s3 = await ensureS3(lab, options);
  await s3.makeBucket(options.bucket);
  const plan = { programs, s3, options };
  const [source, recovery] = await Promise.all([
    ensureVeleroServer(lab, 'source', plan),
    ensureVeleroServer(lab, 'recovery', plan),
  ]);
  return { s3, source, recovery };
}

async function veleroPrograms({ progress }: VeleroOptions): Promise<VeleroPrograms> {
  const path = await addOnPrograms(['velero', 'velero-plugin-for-aws'], progress);
  return { velero: path('velero'), awsPlugin: path('velero-plugin-for-aws') };
}
