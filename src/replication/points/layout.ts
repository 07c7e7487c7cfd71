/**
 * The store layout of recovery points. `velero/` is a complete Velero prefix (layout 1.1.0, as written by Velero 1.18)
 * that a stock Velero can read, and it must contain nothing else. Antipode's own files are under `antipode/`.
 */

import type { ObjectRef } from '../../api/object.ts';
import { boundedName, prefixBeforeHash } from '../../api/ownership.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { qualifiedResource } from '../../system/kube/resource-types.ts';
import type { ScenarioIdentity, ScenarioName } from '../scenario.ts';
import { RECORDS, type RecordKind, recordKey } from './records.ts';

export const VELERO_FORMAT_VERSION = '1.1.0';

export const MANIFESTS = RECORDS.manifest.folder;
export const OWNERSHIP_MARKERS = RECORDS.ownershipMarker.folder;
export const HOLDS = RECORDS.hold.folder;

/** What the keys of a scenario's records begin with. For records of points, see {@link nameStem}. */
export const recordPrefix = ({ folder, scope }: RecordKind, scenario: ScenarioName): string =>
  folder + (scope === 'point' ? nameStem(scenario) : scope(scenario));

/** The key of a temporary file that tests whether the store is writable. */
export const writeCheckKey = (scenario: ScenarioIdentity): string =>
  `${RECORDS.writeCheck.folder}${boundedName(textOf(scenario), MAX_NAME_LENGTH)}-trial`;
export const manifestKey = (name: string): string => recordKey(RECORDS.manifest, name);
export const ownershipMarkerKey = (name: string): string => recordKey(RECORDS.ownershipMarker, name);
export const confirmationKey = (name: string): string => recordKey(RECORDS.confirmation, name);
export const holdKey = (name: string): string => recordKey(RECORDS.hold, name);
/** The key of an execution's report, without the extension. It includes the uid because names can be reused. */
export function reportKey(
  scenario: Pick<ScenarioIdentity, 'namespace' | 'name'>,
  execution: { readonly name: string; readonly uid: string },
): string {
  return `${recordPrefix(RECORDS.report, scenario)}${boundedName(execution.name, MAX_NAME_LENGTH)}-${execution.uid.slice(0, 8)}`;
}

export const BACKUPS = 'velero/backups/';
export const backupFolder = (name: string): string => `${BACKUPS}${name}/`;
export const archiveKey = (name: string): string => `${backupFolder(name)}${name}.tar.gz`;
/** Velero cannot read encrypted archives, so they are not in its folder. */
export const ENCRYPTED_ARCHIVES = 'antipode/archives/';
export const encryptedArchiveKey = (name: string): string => `${ENCRYPTED_ARCHIVES}${name}.tar.gz.age`;
export const storedArchiveKey = ({ name, archive }: Pick<PointManifest, 'name' | 'archive'>): string =>
  archive.encrypted === true ? encryptedArchiveKey(name) : archiveKey(name);
export const backupKey = (name: string): string => `${backupFolder(name)}velero-backup.json`;
export const extraKey = (name: string, file: string): string => `${backupFolder(name)}${name}-${file}`;

/** Returns the point name from a key inside a backup folder. */
export function nameOfFile(key: string): string {
  return key.slice(BACKUPS.length, key.indexOf('/', BACKUPS.length));
}

/** Returns the point name from the key of a manifest, ownership marker or hold. */
export function nameOfKey(key: string): string {
  return key.slice(key.lastIndexOf('/') + 1, -'.json'.length);
}

/**
 * The maximum length of a point name. With a counter it must stay below 253 characters (an object name), and with
 * Velero's longest file suffix below 255 bytes (a file name).
 */
const MAX_NAME_LENGTH = 195;
/** The length of the timestamp in a name, including the leading hyphen. */
const STAMP_LENGTH = 15;
/** The longest prefix that no engine's name limit truncates. */
const MAX_STEM_LENGTH = 45;

/**
 * Returns the preferred name of a point: the scenario and the capture time in seconds.
 * @param limit the engine's maximum name length
 */
export function pointName(scenario: ScenarioIdentity, capturedAt: string, limit = MAX_NAME_LENGTH): string {
  return `${boundedName(textOf(scenario), limit - STAMP_LENGTH)}-${stamp(capturedAt)}`;
}

/**
 * Returns the prefix shared by all of a scenario's point names. It is not unique: `a-b`/`c` and `a`/`b-c` share one,
 * as do long scenario names that start alike.
 */
export function nameStem(scenario: ScenarioName): string {
  const text = textOf(scenario);
  return text.length <= MAX_STEM_LENGTH ? `${text}-` : prefixBeforeHash(text, MAX_STEM_LENGTH);
}

const textOf = ({ namespace, name }: ScenarioName): string => `${namespace}-${name}`;

/** Formats an RFC 3339 time in UTC as `20261123130559`. */
export function stamp(rfc3339: string): string {
  return rfc3339.replaceAll(/\D/g, '').slice(0, 14);
}

/** Returns the {@link stamp} in a point's name or key. It is the last one, because a scenario's name can have such digits. */
export const stampIn = (name: string): string | undefined => /.*-(\d{14})\b/.exec(name)?.[1];

/** Returns an object's paths in a Velero archive. `resource` is the plural resource name. */
export function archivePaths(
  ref: ObjectRef,
  type: { readonly resource: string; readonly version: string },
): { readonly path: string; readonly preferred: string } {
  const kind = qualifiedResource({ ...type, group: ref.group });
  const scope = ref.namespace === undefined ? 'cluster' : `namespaces/${ref.namespace}`;
  return {
    path: `resources/${kind}/${scope}/${ref.name}.json`,
    preferred: `resources/${kind}/${type.version}-preferredversion/${scope}/${ref.name}.json`,
  };
}

/** Whether an archive path is an object's main copy, rather than its preferred-version duplicate or metadata. */
export function isMainPath(path: string): boolean {
  return /^resources\/[^/]+\/(cluster|namespaces\/[^/]+)\/[^/]+\.json$/.test(path);
}

/** Returns the store key of a backup's log. */
export const logKey = (name: string): string => extraKey(name, 'logs.gz');
