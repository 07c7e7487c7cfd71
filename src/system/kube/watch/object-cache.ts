/** An in-memory cache of the objects of one kind. Each update returns references to the affected objects. */
import { textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, refOf } from '../../../api/object.ts';
import type { FieldValue } from '../cluster.ts';
import { type Key, keyText } from '../controller/reconciler.ts';

export type ObjectCache = ReturnType<typeof createObjectCache>;

export function createObjectCache() {
  let objects = new Map<string, KubeObject>();
  let listed: readonly KubeObject[] | undefined;
  const indexes = new Map<string, Index>();
  const lookUp = ({ path, value }: FieldValue): readonly KubeObject[] => {
    const index = indexes.getOrInsertComputed(path.join(' '), () => {
      const built: Index = { path, byValue: new Map() };
      for (const object of objects.values()) addTo(built, object);
      return built;
    });
    return [...(index.byValue.get(value) ?? [])];
  };
  const unindex = (key: Key): void => {
    const known = objects.get(keyText(key));
    if (known !== undefined) for (const index of indexes.values()) removeFrom(index, known);
  };
  return {
    get: (key: Key): KubeObject | undefined => objects.get(keyText(key)),
    /** Without `where`, the same array until something changes. */
    list: (where?: FieldValue): readonly KubeObject[] => {
      if (where !== undefined) return lookUp(where);
      listed ??= [...objects.values()];
      return listed;
    },
    set: (object: KubeObject): ObjectRef => {
      unindex(object.metadata);
      for (const index of indexes.values()) addTo(index, object);
      objects.set(keyText(object.metadata), object);
      listed = undefined;
      return refOf(object);
    },
    /** @returns undefined if the object was not cached */
    remove: (object: KubeObject): ObjectRef | undefined => {
      unindex(object.metadata);
      if (!objects.delete(keyText(object.metadata))) return undefined;
      listed = undefined;
      return refOf(object);
    },
    /** Unchanged objects keep their identity. @returns references to all present and all removed objects */
    replaceAll: (present: readonly KubeObject[]): readonly ObjectRef[] => {
      const before = objects;
      objects = new Map(
        present.map((object) => {
          const key = keyText(object.metadata);
          const known = before.get(key);
          return [key, known !== undefined && isSame(known, object) ? known : object];
        }),
      );
      listed = undefined;
      indexes.clear();
      const gone = [...before].filter(([key]) => !objects.has(key)).map(([, object]) => object);
      return [...present, ...gone].map(refOf);
    },
  };
}

interface Index {
  readonly path: readonly string[];
  readonly byValue: Map<string | undefined, Set<KubeObject>>;
}

function addTo({ path, byValue }: Index, object: KubeObject): void {
  const value = textAt(object, ...path);
  byValue.getOrInsert(value, new Set()).add(object);
}

function removeFrom({ path, byValue }: Index, object: KubeObject): void {
  const value = textAt(object, ...path);
  byValue.get(value)?.delete(object);
  if (byValue.get(value)?.size === 0) byValue.delete(value);
}

/** Every write gets a new resourceVersion, and every object has a unique UID. */
function isSame({ metadata: known }: KubeObject, { metadata: read }: KubeObject): boolean {
  return (
    known.resourceVersion !== undefined &&
    known.resourceVersion === read.resourceVersion &&
    known.uid === read.uid
  );
}
