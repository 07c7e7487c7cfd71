/** Explains what the copy of a database does not guarantee when its profile did not run in full. Pure. */
import { truncate } from '../../../api/truncate.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { firstFew } from '../../base/first-few.ts';
import type { PointDatabase, PointVolume } from '../../objects/point-format/point.ts';
import type { Observed } from '../../records/scenario/observed-problems.ts';
import { pvcNameFromKey } from '../volumes/unprotected.ts';

const MAX_WARNING = 900;
const SQLITE_PAUSE =
  'sqlite: writes fail with "database is locked" if the pause exceeds their busy timeout. Use WAL mode, or a VolumeSnapshotClass. A file above half of mover.cacheSize is locked for its whole upload';

function warningOf(database: PointDatabase, { consistency }: PointVolume): string | undefined {
  const { profile, problem, isUnflushed, fingerprint } = database;
  if (problem === undefined) return undefined;
  const risks = [
    ...(isUnflushed ? ['writes that were only in memory are missing, beyond the reported data loss'] : []),
    ...(consistency === 'None' ? ['it may not start from this live copy'] : []),
    ...((consistency ?? 'Crash') === 'Crash' ? ['the copy is only crash-consistent'] : []),
    ...(fingerprint === undefined ? ['a DR test cannot compare its data'] : []),
  ];
  return `${profile}: ${risks.join('; ') || 'its profile failed'}. Cause: ${problem}`;
}

/** The lines that the CLI and the console show for a PVC. */
export function preparationNotes({ preparedBy, pausedMillis, database }: Partial<VolumeStatus>): string[] {
  const actors = {
    Profile: `the ${database?.profile} profile`,
    HeldHook: 'your held hook',
    Hook: 'your hook',
  };
  const pause = pausedMillis === undefined ? '' : `; writes paused for ${(pausedMillis / 1000).toFixed(1)}s`;
  return [
    ...(preparedBy === undefined ? [] : [`prepared by ${actors[preparedBy]}${pause}`]),
    ...(database?.warning === undefined ? [] : [database.warning]),
  ];
}

/** A fenced source has no Pods to recognise. A DR test of its copy must still know that a database was not read. */
export function withStoppedDatabases(volume: PointVolume, previous: readonly PointVolume[]): PointVolume {
  const databases = previous
    .find(({ claim }) => claim === volume.claim)
    ?.databases?.map(({ profile, pod, container, mounts, paths, hasNoShell, health }) => ({
      profile,
      pod,
      container,
      mounts,
      paths,
      ...(hasNoShell && { hasNoShell }),
      ...(health && { health }),
    }));
  return databases === undefined ? volume : { ...volume, databases };
}

/** Reports the database with the worst problem, if the PVC has several. */
export function databaseStatus(volume: PointVolume): VolumeStatus['database'] {
  const { databases = [] } = volume;
  const database =
    databases.find(({ isUnflushed }) => isUnflushed) ??
    databases.find(({ unprepared }) => unprepared) ??
    databases.find(({ problem }) => problem !== undefined) ??
    databases[0];
  if (database === undefined || volume.strategy === 'Exclude') return undefined;
  const warnings = [
    warningOf(database, volume) ?? [],
    volume.pausedMillis && databases.some(({ profile }) => profile === 'sqlite') ? SQLITE_PAUSE : [],
    databases.flatMap((one) => (one.warnings ?? []).map((text) => `${one.profile}: ${text}`)),
  ].flat();
  return {
    profile: database.profile,
    ...(warnings.length > 0 && { warning: truncate(warnings.join('; '), MAX_WARNING) }),
    ...(databases.some(({ health }) => health?.isHealthy === false) && { unhealthy: true }),
    ...(database.unprepared && { unprepared: true }),
    ...(database.isUnflushed && { unflushed: true }),
  };
}

/** Reports a database that is down, which it can be while its Pods are ready and its copies are current. */
export function databaseProblem(volumes: readonly VolumeStatus[] = []): Observed | undefined {
  const failing = volumes.flatMap(({ claim, database }) =>
    database?.unhealthy === true ? `${database.profile} on PVC ${pvcNameFromKey(claim)}` : [],
  );
  if (failing.length === 0) return undefined;
  return {
    reason: 'HealthCheckFailed',
    message: `the health check failed in the last capture for ${firstFew(failing, 5)}. The database may be down, and may not recover from that copy. Read the PVC's warning and the Pod's logs, repair it, then run kubectl dr capture`,
  };
}
