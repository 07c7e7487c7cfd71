/** An in-memory cache of the objects of one kind. Each update returns references to the affected objects. */
import { type KubeObject, type ObjectRef, refOf } from '../../api/object.ts';
import { type Key, keyText } from '../controller/reconciler.ts';

export interface ObjectCache {
  get(key: Key): KubeObject | undefined;
  /** The same array until something changes. */
  list(): readonly KubeObject[];
  set(object: KubeObject): ObjectRef;
  /** @returns undefined if the object was not cached */
  remove(object: KubeObject): ObjectRef | undefined;
  /** Unchanged objects keep their identity. @returns references to all present and all removed objects */
  replaceAll(objects: readonly KubeObject[]): readonly ObjectRef[];
}

export function createObjectCache(): ObjectCache {
  let objects = new Map<string, KubeObject>();
  let listed: readonly KubeObject[] | undefined;
  return {
    get: (key) => objects.get(keyText(key)),
    list: () => {
      listed ??= [...objects.values()];
      return listed;
    },
    set: (object) => {
      objects.set(keyText(object.metadata), object);
      listed = undefined;
      return refOf(object);
    },
    remove: (object) => {
      if (!objects.delete(keyText(object.metadata))) return undefined;
      listed = undefined;
      return refOf(object);
    },
    replaceAll: (present) => {
      const before = objects;
      objects = new Map(
        present.map((object) => {
          const key = keyText(object.metadata);
          const known = before.get(key);
          return [key, known !== undefined && isSame(known, object) ? known : object];
        }),
      );
      listed = undefined;
      const gone = [...before].filter(([key]) => !objects.has(key)).map(([, object]) => object);
      return [...present, ...gone].map(refOf);
    },
  };
}

/** Every write gets a new resourceVersion, and every object has a unique UID. */
function isSame({ metadata: known }: KubeObject, { metadata: read }: KubeObject): boolean {
  return (
    known.resourceVersion !== undefined &&
    known.resourceVersion === read.resourceVersion &&
    known.uid === read.uid
  );
}
