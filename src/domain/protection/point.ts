/**
 * The manifest of a recovery point: what was captured, from when, in which
 * order it goes back, and the digests that prove the copy. Stored as
 * `antipode/points/<name>.json` beside (never inside) Velero's own prefix.
 */
import { z } from 'zod';
import { consistency, METHOD_NAMES } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { rootDirectory } from '../mover/task.ts';

/**
 * The format in which points are written; every one since 1, that of the first release,
 * is read. A digest says what counted of an object in the format of its point, so what is
 * kept of objects differs between formats and never within one (replication/objects/normalize.ts).
 */
export const POINT_FORMAT = 2;
export type PointFormat = 1 | typeof POINT_FORMAT;

/** Digest of one object, after everything the server manages was removed. */
const pointObject = z.object({
  key: z.string(),
  apiVersion: z.string(),
  /** sha256 hex of the canonical JSON of the normalised object. */
  digest: z.string(),
  /** Of the source at capture; opaque. */
  resourceVersion: z.string(),
  bytes: z.int(),
  /** The object that refers to it or is served by it; absent when the selection itself names it. */
  why: z.object({ by: z.string(), rule: z.string(), field: z.string() }).optional(),
  /** Signs of readiness it showed in the source; absent when it showed none. */
  shown: z.array(z.string()).optional(),
  /**
   * How it stood at its best of the last day in which the region was Healthy (domain/standing), when that was not
   * ready; absent when it was or when that is not known, and in points of format 1.
   */
  stood: z.object({ message: z.string(), available: z.int().optional() }).optional(),
  /** Since when it has been worse than that (RFC 3339); absent when it is not. */
  worseSince: z.string().optional(),
  /** The Pod template and replicas it ran by, and what is to be told of that, where a copy would start others. */
  ran: z
    .object({
      template: z.record(z.string(), z.unknown()),
      replicas: z.int().optional(),
      note: z.string(),
    })
    .optional(),
  /** Field managers that wrote it, but for its status; absent in points of format 1. */
  makers: z.array(z.string()).optional(),
});
export type PointObject = z.infer<typeof pointObject>;

const edge = z.object({
  from: z.string(),
  to: z.string(),
  rule: z.string(),
  field: z.string(),
  certainty: z.enum(['certain', 'likely']),
  /** The part of a longer text that names `to`. */
  matched: z.string().optional(),
});

/** The PersistentVolume that a claim had in the source. */
const sourceVolume = z.object({
  name: z.string(),
  /** Made for the claim by its class; absent when somebody made it by hand. */
  provisioned: z.literal(true).optional(),
  /** Without what binds it to the claim and to the region. */
  spec: z.record(z.string(), z.unknown()),
});
export type SourceVolume = z.infer<typeof sourceVolume>;

/** A snapshot in a restic repository of the store. */
const resticCopy = z.object({
  /** Path below `antipode/volumes/`. */
  repository: z.string().regex(/^[a-z0-9][-a-z0-9.]*\/[a-z0-9][-a-z0-9.]*$/),
  snapshot: z.string().regex(/^[0-9a-f]{64}$/),
  /** Public half of the recovery key, to tell which key opens it. */
  key: z.string(),
  root: rootDirectory,
  bytes: z.int(),
  bytesUploaded: z.int(),
  /** When every file was last read regardless of its timestamps (RFC 3339). */
  fullReadAt: z.string(),
  /** Name of the VolumeSnapshot that was read. It stays until the next copy, so that the next one is incremental. */
  sourceSnapshot: z.string().optional(),
});
export type ResticCopy = z.infer<typeof resticCopy>;

/** How the data of one claim is in the point, or why it is not. */
const pointVolume = z.object({
  /** refKey of the claim. */
  claim: z.string(),
  /** Shared: it is where both regions reach it, and not in the point. */
  strategy: z.enum([...METHOD_NAMES, 'Shared', 'Exclude']),
  /** Why this strategy, in a sentence. */
  reason: z.string(),
  /** For Exclude: the user wants it without its data. */
  onPurpose: z.literal(true).optional(),
  /** The instant the data is of (RFC 3339, the storage's word where it gives one); absent for Exclude. */
  instant: z.string().optional(),
  /** For SnapshotHandle in the storage of the source; for VolSync that of `image`. */
  snapshot: z
    .object({
      driver: z.string(),
      handle: z.string(),
      /** VolumeSnapshot where it was taken, `namespace/name`. */
      name: z.string(),
      restoreSize: z.string().optional(),
      sourceVolumeMode: z.enum(['Filesystem', 'Block']).optional(),
      /** VolumeGroupSnapshot that cut it together with others, `namespace/name`. */
      group: z.string().optional(),
      /** The group in the storage's terms: a region imports a member only when it knows the group. */
      groupHandle: z.string().optional(),
      /** The recovery region had provisioned a volume from a snapshot of this driver. */
      sampled: z.literal(true).optional(),
      /** Where its VolumeSnapshotClass stores it, if that names a location. */
      location: z.string().optional(),
    })
    .optional(),
  /** For VolSync: the VolumeSnapshot it made in the recovery region, `namespace/name`. */
  image: z.string().optional(),
  restic: resticCopy.optional(),
  /** Absent: Crash, if the data is copied. */
  consistency: consistency.optional(),
  /** Absent when the claim had none, and in points of format 1. */
  volume: sourceVolume.optional(),
});
export type PointVolume = z.infer<typeof pointVolume>;

export const pointManifest = z.object({
  formatVersion: z.union([z.literal(1), z.literal(POINT_FORMAT)]),
  name: z.string(),
  scenario: z.object({ namespace: z.string(), name: z.string(), uid: z.string() }),
  /** Uid of the objective cluster whose operator made it; absent when that was not known. */
  objective: z.string().optional(),
  sourceRegion: z.string(),
  /** Of the scenario when it was made. */
  recoveryRegion: z.string().optional(),
  /** One more than the highest of the scenario's points in the store when it was made; absent when Velero made it by itself. */
  sequence: z.int().optional(),
  /** RFC 3339: not after the first read of the source nor after the first volume's instant, so nothing older is missing. */
  capturedAt: z.string(),
  finishedAt: z.string(),
  /** Per list (`Deployment.apps/shop`: kind and namespace), its resourceVersion. */
  resourceVersions: z.record(z.string(), z.string()),
  objects: z.array(pointObject),
  /** That it is known how the objects stood: they were seen in a region that was Healthy. */
  isStandingKnown: z.literal(true).optional(),
  leftOut: z.array(z.object({ key: z.string(), reason: z.string() })),
  /** How many objects were not chosen; `leftOut` names the first thousand of them. Absent when all were. */
  notChosen: z.int().optional(),
  /** Selected namespaces that the source does not have; absent when it has all. */
  missingNamespaces: z.array(z.string()).optional(),
  /** What captured objects refer to and neither call optional nor have in the source; absent when nothing. */
  dangling: z.array(edge).optional(),
  units: z.array(z.object({ id: z.string(), objects: z.array(z.string()) })),
  edges: z.array(z.object({ from: z.string(), to: z.string(), because: z.array(edge) })),
  longestPath: z.array(z.string()),
  /** What the application will lack in the recovery region unless that has its own; absent when nothing, and in points of format 1. */
  lacks: z.array(z.object({ object: z.string(), message: z.string(), remedy: z.string() })).optional(),
  /** Earlier points that have what the user has excluded since, newest first; absent when there is nothing, and in points of format 1. */
  lastWith: z.array(z.string()).optional(),
  /** The entries of `warnings` that report those exclusions. They carry over to the next point. */
  exclusionWarnings: z.array(z.string()).optional(),
  /** What gave way while the order was made, one sentence each; absent when nothing did. */
  warnings: z.array(z.string()).optional(),
  /** One for each claim; absent when there is none. */
  volumes: z.array(pointVolume).optional(),
  /** Claims whose *data* is not in this point. */
  volumesWithoutData: z.array(z.string()),
  archive: z.object({
    sha256: z.string(),
    bytes: z.int(),
    /** Objects in it; absent when it holds exactly those of the point. Velero's archives hold others too. */
    objects: z.int().optional(),
  }),
});
export type PointManifest = z.infer<typeof pointManifest>;
