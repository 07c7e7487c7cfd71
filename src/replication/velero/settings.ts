/**
 * The Velero engine's settings, and the names and labels of the objects that it creates. The engine only ever deletes
 * objects that have these labels.
 */
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER, LABEL_LIMIT, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Clock } from '../../domain/base/time.ts';
import { selectorText } from '../../domain/objects/labels.ts';
import type { Cluster, ScenarioClusters } from '../../system/kube/cluster.ts';
import type { Memory } from '../../system/memory/size-limits.ts';
import { sha256 } from '../objects/digest.ts';
import type { ListingDeps } from '../points/list.ts';
import type { ScenarioIdentity } from '../scenario.ts';

export const GROUP = 'velero.io';
export const API_VERSION = `${GROUP}/v1`;

/** The scenario's UID. A recreated scenario has a new UID and does not own the orphans of the old one. */
const SCENARIO_UID_LABEL = 'antipode.dev/scenario-uid';
/** `Point` on the objects of a recovery point, and `Wave` on the temporary objects of a restore. */
export const PURPOSE_LABEL = 'antipode.dev/purpose';
export type Purpose = 'Point' | 'Wave';
/** The capture time (RFC 3339) of a Backup, which contains every change before that time. */
export const INSTANT_ANNOTATION = 'antipode.dev/captured-at';
/** The hash of a Backup's request, so that a Backup created for a different request is not adopted. */
export const REQUEST_ANNOTATION = 'antipode.dev/wish';

export interface VeleroSettings {
  /** Velero's server and its objects are in this namespace, in both clusters. */
  readonly namespace: string;
  /** The BackupStorageLocation has this name in both clusters. */
  readonly storageLocation: string;
  readonly bucket: string;
  /** The prefix that the location must have: the `velero` folder inside Antipode's store prefix. */
  readonly prefix: string;
  readonly sourceRegion: string;
  readonly recoveryRegion: string;
}

/** Velero accepts only its own folders under its prefix, so Antipode's files are stored next to this folder. */
const VELERO_FOLDER = 'velero';

/** @returns undefined if the scenario has no S3 bucket, which the engine requires */
export function settingsOf({ replication, source, recovery }: DRScenarioSpec): VeleroSettings | undefined {
  const { velero, store } = replication;
  if (store.s3 === undefined) return undefined;
  const { bucket, prefix } = store.s3;
  return {
    namespace: velero.namespace,
    storageLocation: velero.storageLocation,
    bucket,
    prefix: prefix === undefined ? VELERO_FOLDER : `${prefix}/${VELERO_FOLDER}`,
    sourceRegion: source.region,
    recoveryRegion: recovery.region,
  };
}

export function ownerLabels(scenario: ScenarioIdentity, purpose: Purpose): Readonly<Record<string, string>> {
  return {
    [SCENARIO_LABEL]: scenarioLabel(scenario),
    [SCENARIO_UID_LABEL]: scenario.uid,
    [PURPOSE_LABEL]: purpose,
    'app.kubernetes.io/managed-by': FIELD_MANAGER,
  };
}

/** Returns the label selector that matches {@link ownerLabels}. */
export const selectorFor = (scenario: ScenarioIdentity, purpose: Purpose): string =>
  selectorText(ownerLabels(scenario, purpose));

/** Whether the object was created for a scenario of this name, including an earlier one that was since recreated. */
export function hasOwnerLabels(object: KubeObject, scenario: ScenarioIdentity, purpose: Purpose): boolean {
  const { labels = {} } = object.metadata;
  return labels[SCENARIO_LABEL] === scenarioLabel(scenario) && labels[PURPOSE_LABEL] === purpose;
}

const HASH_LENGTH = 16;

/** Extracts the recovery point's name from a {@link waveName}. */
export const pointOfWave = (wave: string): string => wave.slice(0, -(HASH_LENGTH + 1));

/** Returns the store key of one of Velero's files for a Restore. */
export const restoreFile = (restore: string, file: string): string =>
  `velero/restores/${restore}/restore-${restore}-${file}`;

const LABEL_HASH_LENGTH = 6;

/** Returns a name as Velero writes it into a label (pkg/label, GetValidName). */
export const labelValue = (name: string): string =>
  name.length <= LABEL_LIMIT
    ? name
    : name.slice(0, LABEL_LIMIT - LABEL_HASH_LENGTH) + sha256(name).slice(0, LABEL_HASH_LENGTH);

/**
 * Returns the name of the Restore, and of the backup it restores, that bring back exactly
 * these objects of a point. It is the same after a restart, so that the Restore is resumed.
 */
export function waveName(point: string, keys: readonly string[]): string {
  return `${point}-${sha256(keys.toSorted().join('\n')).slice(0, HASH_LENGTH)}`;
}

/** What all parts of the engine share. */
export interface VeleroDeps extends ListingDeps {
  readonly settings: VeleroSettings;
  readonly clusters: Pick<ScenarioClusters, 'region'>;
  readonly clock: Clock;
  readonly memory: Memory;
  /** The backups and restores that this process is waiting for. They are never removed as leftovers. */
  readonly busy: Set<string>;
  /** The uid of the objective cluster, when known, is recorded in every point. */
  readonly objective: string | undefined;
}

/** A scenario's use of the Velero installation in one cluster. */
export interface VeleroSite extends VeleroDeps {
  readonly scenario: ScenarioIdentity;
  readonly cluster: Cluster;
}
