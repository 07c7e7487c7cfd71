import { type KubeObject, objectKey } from '../../../src/api/object.ts';
import { eachObject } from '../../../src/replication/points/archive.ts';

/** Returns the objects in an archive, by refKey. @throws PointDamagedError if the archive is invalid */
export async function readArchive(archive: Uint8Array): Promise<ReadonlyMap<string, KubeObject>> {
  const objects = new Map<string, KubeObject>();
  await eachObject([archive], (object) => objects.set(objectKey(object), object));
  return objects;
}
