/**
 * Finds the PVCs that Velero restores with their data, and the DataUpload that an annotation links to each of them.
 * The native engine creates all other PVCs and then checks which volume they are bound to.
 */
import { textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject } from '../../../api/object.ts';
import { isRestoredByVelero } from '../../../domain/data/volumes/methods.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { Store } from '../../../system/store/store.ts';
import { readArchive } from '../../points/archive.ts';
import { archiveKey } from '../../points/layout.ts';

const UPLOAD_NAME = 'velero.io/data-upload-name';

const isPvc = ({ apiVersion, kind }: KubeObject): boolean =>
  kind === 'PersistentVolumeClaim' && groupOf(apiVersion) === '';

/**
 * Returns the keys of the PVCs that Velero must not create, because they would bind to any available volume.
 * @param manifest after the transforms for the recovery region
 */
export function pvcsWithoutDataMover({ volumes = [] }: Pick<PointManifest, 'volumes'>): ReadonlySet<string> {
  return new Set(volumes.flatMap((volume) => (isRestoredByVelero(volume) ? [] : [volume.claim])));
}

/** Keeps the PVC's UID and upload annotation, which Velero uses to find the upload and to name its operation. */
export function withUpload(captured: KubeObject, prepared: KubeObject): KubeObject {
  const upload = uploadName(captured);
  const { uid } = captured.metadata;
  if (upload === undefined || uid === undefined) return prepared;
  const annotations = { ...prepared.metadata.annotations, [UPLOAD_NAME]: upload };
  return { ...prepared, metadata: { ...prepared.metadata, uid, annotations } };
}

function uploadName(object: KubeObject): string | undefined {
  return isPvc(object) ? object.metadata.annotations?.[UPLOAD_NAME] : undefined;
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
  const archive = pvcs.length === 0 ? undefined : await store.get(archiveKey(point), signal);
  if (archive === undefined) return { uploads: [], sources: new Map() };
  const all = [...(await readArchive(archive)).values()].filter(({ kind }) => kind === 'DataUpload');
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
