/**
 * Writes a temporary backup with a subset of a recovery point's objects. Velero can filter a restore only by kind and
 * namespace, which cannot express a unit. The objects are prepared as for a native restore, so they carry Antipode's
 * ownership labels from the moment they are created.
 */
import { gzipSync } from 'node:zlib';
import { fieldsAt, textAt } from '../../../api/fields.ts';
import { annotated, groupOf, type KubeObject, withMetadata } from '../../../api/object.ts';
import { isRestoredByVelero } from '../../../domain/data/volumes/methods.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { assertMayCreate } from '../../../system/kube/confined-cluster.ts';
import { emptyIfOversized } from '../../../system/store/limits.ts';
import { exists, type Store } from '../../../system/store/store.ts';
import type { OpenPoint } from '../../engine.ts';
import { type ArchivedObject, eachObject, writeArchive } from '../../points/archive.ts';
import {
  archiveKey,
  backupFolder,
  backupKey,
  extraKey,
  logKey,
  ownershipMarkerKey,
} from '../../points/layout.ts';
import { ownershipMarkerBody } from '../../points/ownership-marker.ts';
import { storedParts } from '../../points/points.ts';
import { jsonFile, parseJson } from '../../points/record-file.ts';
import { prepare, withDesiredDigest } from '../../restore/prepare.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import { typeOf } from '../backup/assemble.ts';
import { API_VERSION, ownerLabels, type VeleroSettings } from '../settings.ts';

export interface Derivation {
  readonly name: string;
  readonly point: OpenPoint;
  readonly keys: readonly string[];
  readonly scenario: ScenarioIdentity;
  readonly settings: VeleroSettings;
  readonly target: Cluster;
}

export interface Derived {
  /** The Backup object. */
  readonly record: KubeObject;
  /** The Restore's spec.namespaceMapping, from namespaces in the backup to namespaces in the target. */
  readonly namespaceMapping: Readonly<Record<string, string>>;
}

/**
 * Writes the backup and returns its Backup object. Idempotent.
 * @param startedAt RFC 3339; lets garbage collection remove the backup if this process is killed
 * @throws StoreError, KubeError
 */
export async function derive(
  derivation: Derivation,
  startedAt: string,
  store: Store,
  signal: AbortSignal,
): Promise<Derived> {
  const { name, point, scenario } = derivation;
  await store.put(ownershipMarkerKey(name), ownershipMarkerBody(startedAt, scenario), signal);
  const { archived, namespaceMapping } = await selectObjects(derivation, store, signal);
  await store.put(archiveKey(name), await writeArchive(archived), signal);
  await copyRecords(point.manifest.name, name, store, signal);
  // If the original is unreadable, only its volume settings are lost. The rest of the Backup object is built here.
  const original = await emptyIfOversized(store.get(backupKey(point.manifest.name), signal));
  const record = derivedRecord(derivation, original && parseJson(original));
  await store.put(backupKey(name), jsonFile(record), signal);
  return { record, namespaceMapping };
}

async function selectObjects(
  { point, keys, scenario, target }: Derivation,
  store: Store,
  signal: AbortSignal,
): Promise<Pick<Derived, 'namespaceMapping'> & { readonly archived: readonly ArchivedObject[] }> {
  const { manifest } = point;
  const captured = keys.flatMap((key) => point.object(key) ?? []);
  const prepared = captured.map((object) =>
    withUpload(object, withManagedFields(prepare(object, [], scenario, manifest).object, object)),
  );
  // Velero creates them with its own permissions.
  for (const object of prepared) assertMayCreate(target, withDesiredDigest(object));
  const data = await movedDataOf(captured, manifest.name, store, signal);
  const namespaceMapping: Record<string, string> = {};
  const placed = prepared.map((object) => {
    const { namespace } = object.metadata;
    const inBackup = namespace && archivedNamespace(data, namespace);
    if (inBackup === undefined || namespace === undefined || inBackup === namespace) return object;
    namespaceMapping[inBackup] = namespace;
    return { ...object, metadata: { ...object.metadata, namespace: inBackup } };
  });
  const archived: ArchivedObject[] = [];
  for (const object of [...placed, ...data.uploads]) {
    const type = await target.typeFor({ group: groupOf(object.apiVersion), kind: object.kind }, signal);
    // If the target does not serve the kind, Velero reports an error for each object.
    archived.push({ object, type: type ?? typeOf(object) });
  }
  return { archived, namespaceMapping };
}

/** Keeps managedFields, so that Velero restores the original field managers. */
function withManagedFields(object: KubeObject, { metadata: { managedFields } }: KubeObject): KubeObject {
  return managedFields === undefined ? object : withMetadata(object, { managedFields });
}

/** Copies Velero's volume and operation metadata. It covers more than the selected objects, which is harmless. */
async function copyRecords(from: string, to: string, store: Store, signal: AbortSignal): Promise<void> {
  for (const key of await store.list(`${backupFolder(from)}${from}-`, signal)) {
    const file = key.slice(`${backupFolder(from)}${from}-`.length);
    if (!file.endsWith('.json.gz') || file === 'resource-list.json.gz') continue;
    await store.copy(key, extraKey(to, file), signal);
  }
  await store.put(logKey(to), gzipSync(`part of ${from}, made by Antipode for one restore\n`), signal);
}

/** The phase must be Completed, because Velero would process a Backup in any other phase. */
function derivedRecord({ name, scenario, settings, keys }: Derivation, original: unknown): KubeObject {
  return {
    apiVersion: API_VERSION,
    kind: 'Backup',
    metadata: {
      name,
      namespace: settings.namespace,
      labels: { ...ownerLabels(scenario, 'Wave'), 'velero.io/storage-location': settings.storageLocation },
    },
    spec: { ...fieldsAt(original, 'spec'), storageLocation: settings.storageLocation },
    status: {
      ...fieldsAt(original, 'status'),
      formatVersion: '1.1.0',
      phase: 'Completed',
      progress: { totalItems: keys.length, itemsBackedUp: keys.length },
    },
  };
}

// Finds the PVCs that Velero restores with their data, and the DataUpload that an annotation links to each of them.
// The native engine creates all other PVCs and then checks which volume they are bound to.

const UPLOAD_NAME = 'velero.io/data-upload-name';
/** Without it, Velero 1.19 creates the PVC empty. */
const SNAPSHOT_NAME = 'velero.io/volume-snapshot-name';

/**
 * Returns the keys of the PVCs that Velero must not create, because they would bind to any available volume.
 * @param manifest after the transforms for the recovery region
 */
export function pvcsWithoutDataMover({ volumes = [] }: Pick<PointManifest, 'volumes'>): ReadonlySet<string> {
  return new Set(volumes.flatMap((volume) => (isRestoredByVelero(volume) ? [] : [volume.claim])));
}

/** Keeps the PVC's UID and annotations, which Velero uses to find the upload and to name its operation. */
export function withUpload(captured: KubeObject, prepared: KubeObject): KubeObject {
  const upload = uploadName(captured);
  const { uid, annotations: { [SNAPSHOT_NAME]: snapshot = '' } = {} } = captured.metadata;
  if (upload === undefined || uid === undefined) return prepared;
  return annotated(withMetadata(prepared, { uid }), { [UPLOAD_NAME]: upload, [SNAPSHOT_NAME]: snapshot });
}

function uploadName(object: KubeObject): string | undefined {
  return kindOf(object) === 'PersistentVolumeClaim' ? object.metadata.annotations?.[UPLOAD_NAME] : undefined;
}

export interface MovedData {
  readonly uploads: readonly KubeObject[];
  /**
   * Maps namespaces that a transform renamed to their names in the source. A data mover stores and finds data only
   * under the source namespace.
   */
  readonly sources: ReadonlyMap<string, string>;
}

/**
 * Returns the DataUploads of the PVCs among `objects`.
 * @param objects after the transforms for the recovery region
 * @param point name of the point whose archive holds the uploads
 * @throws StoreError, PointDamagedError
 */
export async function movedDataOf(
  objects: readonly KubeObject[],
  point: string,
  store: Store,
  signal: AbortSignal,
): Promise<MovedData> {
  const pvcs = objects.filter((object) => uploadName(object) !== undefined);
  const all: KubeObject[] = [];
  if (pvcs.length > 0 && (await exists(store, archiveKey(point), signal)))
    await eachObject(storedParts(store, point, archiveKey(point), signal), (object) => {
      if (object.kind === 'DataUpload') all.push(object);
    });
  const sources = new Map<string, string>();
  const uploads = pvcs.flatMap((pvc) => {
    const upload = all.find(({ metadata }) => uploadName(pvc)?.endsWith(`/${metadata.name}`));
    const { namespace } = pvc.metadata;
    const source = textAt(upload, 'spec', 'sourceNamespace');
    if (namespace !== undefined && source !== undefined && source !== namespace)
      sources.set(namespace, source);
    return upload === undefined ? [] : [upload];
  });
  return { uploads, sources };
}

/**
 * Returns an object's namespace in the temporary backup. The Restore's namespaceMapping maps it back.
 * @param namespace the object's namespace in the target
 */
export function archivedNamespace({ sources }: MovedData, namespace: string): string {
  const source = sources.get(namespace);
  if (source !== undefined) return source;
  // Another namespace had this name in the source. Without a placeholder, its mapping would apply to this object too.
  return [...sources.values()].includes(namespace) ? `${namespace}-itself` : namespace;
}
