/**
 * The schema of a recovery point's manifest: the captured objects, the capture time, the restore order and the digests
 * used for verification. It is stored as `antipode/points/<name>.json`, next to (never inside) Velero's own prefix.
 */
import { z } from 'zod';
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { access } from '../../../api/v1alpha1/access.ts';
import {
  consistency,
  METHOD_NAMES,
  preparedBy,
  uncopiedData,
} from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { blockCopy, contentSample, copySnapshots, rootDirectory } from './copy-records.ts';
import { podGroup } from './pod-record.ts';

/**
 * The format in which points are written. Every format since 1, that of the first release, can be read. Digests depend
 * on how objects are normalised, so normalisation may differ between formats but never within one
 * (replication/objects/normalize.ts).
 */
export const POINT_FORMAT = 2;
export type PointFormat = 1 | typeof POINT_FORMAT;

/** One captured object. Its digest excludes all server-managed fields. */
export const pointObject = z.object({
  key: z.string(),
  apiVersion: z.string(),
  /** sha256 hex of the canonical JSON of the normalised object. */
  digest: z.string(),
  /** The opaque resourceVersion in the source at capture time. */
  resourceVersion: z.string(),
  bytes: z.int(),
  /** The object whose reference caused this one to be included. Absent if it was selected directly. */
  why: z.object({ by: z.string(), rule: z.string(), field: z.string() }).optional(),
  /** The readiness signals that it showed in the source. Absent if there were none. */
  shown: z.array(z.string()).optional(),
  /**
   * Its readiness baseline (domain/data/readiness-baseline): its best state during the last day on which the region was
   * Healthy, if that was not ready. Absent if it was ready, if the baseline is unknown, and in format 1.
   */
  stood: z.object({ message: z.string(), available: z.int().optional() }).optional(),
  /** Since when it has been below its baseline (RFC 3339). Absent if it is not. */
  worseSince: z.string().optional(),
  /** The Pod template and replicas that were actually running, with a note, if its spec would start different ones. */
  ran: z
    .object({
      template: z.record(z.string(), z.unknown()),
      replicas: z.int().optional(),
      note: z.string(),
    })
    .optional(),
  /** In a failover's final capture: the `spec` fields that start it, if it was stopped since the last good point. */
  restart: z.object({ replicas: z.int().optional(), suspend: z.boolean().optional() }).optional(),
  /**
   * The Pods that it controlled, directly or through objects that are not in the point. Like the baseline, they outlast
   * an outage or a fence. Absent if none was seen, for Jobs, and in points of earlier releases.
   */
  pods: z.array(podGroup).optional(),
  /** For a Service that had ready endpoints: the replicated object in its namespace whose Pods they were. */
  backend: z
    .object({ group: z.string(), kind: z.string(), name: z.string(), replicas: z.int().optional() })
    .optional(),
  /** For a VirtualMachine: the state of its instance that its spec does not determine (domain/graph/kubevirt). */
  instance: z
    .object({
      /** By interface name. */
      macAddresses: z.record(z.string(), z.string()).optional(),
      uuid: z.string().optional(),
      serial: z.string().optional(),
      running: z.boolean().optional(),
    })
    .optional(),
  /**
   * The digest of what `digest` excludes and a restore writes, so that a change causes a new point: the identity in its
   * status (domain/data/operators/status-identity.ts), its choices (replication/objects/choices.ts), or whether an
   * autoscaler scales up from zero.
   */
  identity: z.string().optional(),
  /** The field managers that wrote it, excluding status writers. Absent in format 1. */
  makers: z.array(z.string()).optional(),
  /** It is in a system namespace, and no application's (domain/executions/fencing/spared-objects.ts). */
  isSpared: z.literal(true).optional(),
});
export type PointObject = z.infer<typeof pointObject>;

export const edge = z.object({
  from: z.string(),
  to: z.string(),
  rule: z.string(),
  field: z.string(),
  certainty: z.enum(['certain', 'likely']),
  /** The part of a longer text that names `to`. */
  matched: z.string().optional(),
});

/** The PersistentVolume that a PVC was bound to in the source. */
const sourceVolume = z.object({
  name: z.string(),
  /** Set if it was dynamically provisioned. Absent if it was created manually. */
  provisioned: z.literal(true).optional(),
  /** The spec without the fields that bind it to the PVC and the region. */
  spec: z.record(z.string(), z.unknown()),
});
export type SourceVolume = z.infer<typeof sourceVolume>;

/** A snapshot in a restic repository of the store. */
export const resticCopy = z.object({
  /** Path below `antipode/volumes/`. */
  repository: z.string().regex(/^[a-z0-9][-a-z0-9.]*\/[a-z0-9][-a-z0-9.]*$/),
  ...copySnapshots.shape,
  /**
   * If later copies may add only a log to the files of `snapshot`: the digest of those that no log restores, when they
   * were read (epoch milliseconds), and how much log a recovery replays beyond the end of their backup.
   */
  replay: z.object({ digest: z.string(), since: z.number(), bytes: z.number() }).optional(),
  /** The first of the consecutive snapshots that have the same files and metadata as this one. */
  sameAs: z.string().optional(),
  /** The digest of the volume when the snapshot was made, the point that is in its tag, and the time (RFC 3339). */
  origin: z.object({ digest: z.string(), point: z.string(), at: z.string() }).optional(),
  /** The public half of the recovery key, which identifies the key that decrypts it. */
  key: z.string(),
  /** A copy of files has `root`, and a copy of a device has `blocks`. Earlier releases thus refuse the latter. */
  root: rootDirectory.optional(),
  blocks: blockCopy.optional(),
  /** How long it took, if it was built on an earlier copy. With busy folders: at least as long as the last whole copy. */
  millis: z.int().optional(),
  bytes: z.int(),
  bytesUploaded: z.int(),
  /** Absent in points of earlier releases. */
  sample: contentSample.optional(),
  /** When the last pass that read every file, regardless of its timestamps, was completed (RFC 3339). */
  fullReadAt: z.string(),
  /** How far the next pass has got. Absent if the mover has not shown that it can spread one over several copies. */
  sweptTo: z.string().optional(),
  /** How long the last copy that read every file took, and how much it read. Absent in points of earlier releases. */
  fullRead: z.object({ millis: z.int(), bytes: z.int() }).optional(),
  /** Name of the VolumeSnapshot that was read. With the driver property `keepSnapshot` it stays until the next copy. */
  sourceSnapshot: z.string().optional(),
  /** Paths of the volume that were deliberately not copied. */
  excludedPaths: z.array(z.string()).optional(),
  /** For a hostPath volume without node affinity: its UID, and the node that has its files. */
  readOn: z.object({ volume: z.string(), node: z.string() }).optional(),
});
export type ResticCopy = z.infer<typeof resticCopy>;

/** A database that a profile recognised on a PVC. */
const pointDatabase = z.object({
  profile: z.string(),
  pod: z.string(),
  container: z.string(),
  /** Where the container mounts PVCs, and where the data is. */
  mounts: z.array(z.string()).readonly(),
  paths: z.array(z.string()).readonly(),
  hasNoShell: z.literal(true).optional(),
  /** The items that a restored copy must have. Absent if they could not be read. */
  fingerprint: z.array(z.object({ name: z.string(), size: z.number() })).optional(),
  /** The result of the script `health` in the source. Absent if it did not run. */
  health: z
    .object({
      isHealthy: z.boolean(),
      /** The same for all members of a database, within a namespace and profile. */
      cluster: z.string().optional(),
      role: z.enum(['primary', 'replica']).optional(),
      members: z.number().optional(),
    })
    .optional(),
  /** A member with a higher number was copied later. Absent if the members were copied together. */
  order: z.int().optional(),
  warnings: z.array(z.string()).optional(),
  /** Why the profile did not run in full. */
  problem: z.string().optional(),
  /** A script of the profile did not succeed. Refused: Antipode may not run commands in the Pod. */
  unprepared: z.enum(['Refused', 'Failed']).optional(),
  /** The server has reported a data directory that is on no PVC. */
  isOutside: z.literal(true).optional(),
  /** Writes that were only in memory are missing. */
  isUnflushed: z.literal(true).optional(),
});
export type PointDatabase = z.infer<typeof pointDatabase>;

/** The state of domain/executions/protection/slow-snapshots.ts. It is the same for all PVCs that the mover copies. */
const slowSnapshots = z.object({
  /** The shortest RPO that the last capture from snapshots could hold, or the last two, in milliseconds. */
  measured: z.object({ rpo: z.int(), isRepeated: z.literal(true).optional() }).optional(),
  /** The volumes were read directly. */
  isAvoided: z.literal(true).optional(),
  /** They will be, if the snapshots stay this slow. */
  isEnding: z.literal(true).optional(),
  /** How often direct reads were given up, and when (RFC 3339) and why that last happened. */
  fallback: z.object({ count: z.int(), at: z.string(), problem: z.string() }).optional(),
  message: z.string().optional(),
});
export type SlowSnapshots = z.infer<typeof slowSnapshots>;

/** How one PVC's data is stored in the point, or why it is not. */
const pointVolume = z.object({
  /** The PVC's refKey. */
  claim: z.string(),
  /** Shared: the data is on storage that both regions can reach, and is not in the point. */
  strategy: z.enum([...METHOD_NAMES, 'Shared', 'Exclude']),
  /** Why this strategy, in a sentence. */
  reason: z.string(),
  /** For Exclude: the user deliberately excluded the data. */
  onPurpose: z.literal(true).optional(),
  /** The time of the data (RFC 3339), as reported by the storage if available. Absent for Exclude. */
  instant: z.string().optional(),
  /** For SnapshotHandle, the snapshot in the source's storage. For VolSync, the snapshot behind `image`. */
  snapshot: z
    .object({
      driver: z.string(),
      handle: z.string(),
      /** The VolumeSnapshot in the region where it was taken, as `namespace/name`. */
      name: z.string(),
      restoreSize: z.string().optional(),
      sourceVolumeMode: z.enum(['Filesystem', 'Block']).optional(),
      /** The VolumeGroupSnapshot that it belongs to, as `namespace/name`. */
      group: z.string().optional(),
      /** The storage system's ID for the group, which a region needs to import a member. */
      groupHandle: z.string().optional(),
      /** The recovery region had provisioned a volume from a snapshot of this driver. */
      sampled: z.literal(true).optional(),
      /** Where its VolumeSnapshotClass stores it, if that names a location. */
      location: z.string().optional(),
    })
    .optional(),
  /** For VolSync: the VolumeSnapshot that it created in the recovery region, as `namespace/name`. */
  image: z.string().optional(),
  restic: resticCopy.optional(),
  /** Why this capture could not copy the PVC. Any data is then that of the earlier point `carriedFrom`. */
  copyError: z.string().optional(),
  carriedFrom: z.string().optional(),
  /** This is the copy that was made for `point`. The volume still equalled it at `readAt` (RFC 3339), and no Pod has used it since. */
  reused: z.object({ point: z.string(), readAt: z.string() }).optional(),
  /** The number of points in a row that could not copy it. */
  failures: z.int().optional(),
  /** Defaults to Crash if the data is replicated. */
  consistency: consistency.optional(),
  preparedBy: preparedBy.optional(),
  pausedMillis: z.int().optional(),
  /** How long the capture did nothing but wait for its snapshots. Absent if that was brief. */
  snapshotMillis: z.int().optional(),
  slowSnapshots: slowSnapshots.optional(),
  databases: z.array(pointDatabase).optional(),
  /** The same for all PVCs of a database, if it has several. */
  consistencyGroup: z.string().optional(),
  /** Absent if the PVC was unbound, and in format 1. */
  volume: sourceVolume.optional(),
});
export type PointVolume = z.infer<typeof pointVolume>;

/** A finished Job in its normal form, with its final status. */
const finishedJob = z.custom<KubeObject>(
  (value) => textAt(value, 'kind') === 'Job' && textAt(value, 'metadata', 'name') !== undefined,
);

/** What a recovery needs when the objective cluster is lost. It is validated only when it is used. */
const scenarioRecord = z.object({
  /** The DRScenario's spec as written, even if replication is reversed. */
  spec: z.record(z.string(), z.unknown()),
  /** Its `status.placement`, if the application has moved. */
  placement: z.record(z.string(), z.unknown()).optional(),
  /** The access rules that confined the capture, or `open` if none did. Absent up to 0.5.0, which allows nothing. */
  sourceRules: z.union([z.literal('open'), access.readonly()]).optional(),
});
export type ScenarioRecord = z.infer<typeof scenarioRecord>;

export const pointManifest = z.object({
  formatVersion: z.union([z.literal(1), z.literal(POINT_FORMAT)]),
  name: z.string(),
  scenario: z.object({ namespace: z.string(), name: z.string(), uid: z.string() }),
  /** Absent in points of earlier releases, and in imported Velero backups. */
  scenarioRecord: scenarioRecord.optional(),
  /** The UID of the objective cluster whose operator created the point. Absent if it was unknown. */
  objective: z.string().optional(),
  sourceRegion: z.string(),
  /** The scenario's recovery region when the point was created. */
  recoveryRegion: z.string().optional(),
  /** One more than the scenario's highest in the store at creation. Absent if Velero created the point on its own. */
  sequence: z.int().optional(),
  /** RFC 3339. No later than the first read of the source or the earliest volume, so nothing older is missing. */
  capturedAt: z.string(),
  finishedAt: z.string(),
  /** Per list (`Deployment.apps/shop`: kind and namespace), its resourceVersion. */
  resourceVersions: z.record(z.string(), z.string()),
  objects: z.array(pointObject),
  /** Set if the readiness baseline is known, because the objects were observed while the region was Healthy. */
  isStandingKnown: z.literal(true).optional(),
  leftOut: z.array(z.object({ key: z.string(), reason: z.string() })),
  /**
   * Jobs of `leftOut` that are restored as finished. They are not in the archive, so that no other reader of it runs
   * them again. Absent if there are none, and in points of earlier releases.
   */
  finishedJobs: z.array(finishedJob).optional(),
  /** The number of objects that were not selected; `leftOut` lists the first thousand. Absent if all were. */
  notChosen: z.int().optional(),
  /**
   * The entries of `resources.include` for which cluster-scoped objects were listed, with the full names of their kinds.
   * Absent if there are none, and in points of earlier releases.
   */
  include: z.array(z.string()).optional(),
  /** Selected namespaces that the source does not have; absent when it has all. */
  missingNamespaces: z.array(z.string()).optional(),
  /** Required references to objects that do not exist in the source. Absent if there are none. */
  dangling: z.array(edge).optional(),
  /** One sentence for each PVC, Secret or ConfigMap that a workload needs and the point lacks. Absent if there is none. */
  unmetNeeds: z.array(z.string()).optional(),
  /** Data outside PVCs that is neither copied nor excluded. Absent if there is none, and in points of earlier releases. */
  uncopiedData: z.array(uncopiedData).optional(),
  /** The groups of PVCs that see the same files in the source. Absent if there is none, and in points of earlier releases. */
  sharingFiles: z.array(z.array(z.string())).optional(),
  units: z.array(z.object({ id: z.string(), objects: z.array(z.string()) })),
  edges: z.array(z.object({ from: z.string(), to: z.string(), because: z.array(edge) })),
  longestPath: z.array(z.string()),
  /** Dependencies that the recovery region must provide itself. Absent if there are none, and in format 1. */
  lacks: z
    .array(
      z.object({
        object: z.string(),
        message: z.string(),
        remedy: z.string(),
        /** The namespace whose recovery provides it. Absent if the access rules deny it. */
        providedBy: z.string().optional(),
      }),
    )
    .optional(),
  /**
   * The addresses of the source region that the objects contain, with what each is there. Absent in points of earlier
   * releases and of Velero, for which the objects' own status is used.
   */
  addresses: z.record(z.string(), z.string()).optional(),
  /** Earlier points that contain objects excluded since, newest first. Absent if there are none, and in format 1. */
  lastWith: z.array(z.string()).optional(),
  /** The entries of `warnings` that report those exclusions. They carry over to the next point. */
  exclusionWarnings: z.array(z.string()).optional(),
  /** One sentence for each compromise made while computing the restore order. Absent if there were none. */
  orderWarnings: z.array(z.string()).optional(),
  /** Problems of the capture, which the report of a recovery repeats. Absent if there were none. */
  warnings: z.array(z.string()).optional(),
  /** One entry per PVC. Absent if there are no PVCs. */
  volumes: z.array(pointVolume).optional(),
  /** PVCs whose *data* is not in this point. */
  volumesWithoutData: z.array(z.string()),
  archive: z.object({
    sha256: z.string(),
    bytes: z.int(),
    /** The number of objects in the archive. Absent if it holds exactly the point's; Velero's hold others too. */
    objects: z.int().optional(),
    /** It is stored encrypted, outside Velero's layout. The digest and size are those before encryption. */
    encrypted: z.literal(true).optional(),
  }),
});
export type PointManifest = z.infer<typeof pointManifest>;

/** The objects of a recovery point by key, with the fields of its manifest that a decision needs. */
export interface PointView<Field extends keyof PointManifest> {
  readonly manifest: Pick<PointManifest, Field>;
  readonly object: (key: string) => KubeObject | undefined;
}

/**
 * Looks up a unit in the manifest of a recovery point.
 * @returns the keys of the unit's objects, or undefined if the point has no such unit
 */
export const objectsOfUnit = (
  { units }: Pick<PointManifest, 'units'>,
  unit: string,
): readonly string[] | undefined => units.find(({ id }) => id === unit)?.objects;
