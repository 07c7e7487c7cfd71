/**
 * Provides real volumes and snapshots in both regions, using the lab's CSI driver with the upstream sidecars and
 * snapshot controller. The two drivers either share one backend, like multi-region storage, or have one each.
 */
import { join } from 'node:path';
import { provideBinaries } from '../lab/build/ensure.ts';
import type { Lab } from '../lab/types.ts';
import { ensureCsiRegion, type LabCsiRegion } from './csi-region.ts';

export interface CsiOptions {
  /** With `shared`, a snapshot from one region can be imported by its handle in the other. */
  readonly backend: 'shared' | 'separate';
  /** Volumes are bound to the nodes of their region. @default false */
  readonly topology?: boolean;
  /** Whether the driver's sidecar enables group snapshots. The snapshot controller always does. @default true */
  readonly groups?: boolean;
  /** Whether the driver has the capability LIST_SNAPSHOTS. @default true */
  readonly listsSnapshots?: boolean;
  /** Receives a line for each program that is built. By default it is discarded. */
  readonly progress?: (line: string) => void;
}

export interface LabCsi {
  readonly source: LabCsiRegion;
  readonly recovery: LabCsiRegion;
}

/**
 * Ensures that the driver and sidecars are running in both regions, with no faults set. It reuses those that any
 * process started earlier, and restarts them if the options differ. Volumes on the previous backend are then no longer
 * available. Both clusters must be running.
 * @throws LabError, or Error with a driver's log
 */
export async function ensureCsi(lab: Lab, options: CsiOptions): Promise<LabCsi> {
  const progress = options.progress ?? (() => undefined);
  const binaries = provideBinaries(
    { environment: process.env, progress, monotonic: () => performance.now() },
    ['csi-provisioner', 'csi-snapshotter', 'snapshot-controller'],
  );
  const programs = {
    provisioner: await binaries.path('csi-provisioner'),
    snapshotter: await binaries.path('csi-snapshotter'),
    snapshotController: await binaries.path('snapshot-controller'),
  };
  const region = async (role: 'source' | 'recovery'): Promise<LabCsiRegion> => {
    const backend = options.backend === 'shared' ? 'csi-backend' : `csi-backend-${role}`;
    const ensured = await ensureCsiRegion(lab, role, {
      programs,
      backend: join(lab.directory, backend),
      topology: options.topology ?? false,
      groups: options.groups ?? true,
      listsSnapshots: options.listsSnapshots ?? true,
    });
    // Clear any faults left by a failed test.
    ensured.setFaults({});
    return ensured;
  };
  const [source, recovery] = await Promise.all([region('source'), region('recovery')]);
  return { source, recovery };
}
