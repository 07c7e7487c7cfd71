/**
 * Reverts transforms on failback with a three-way merge of one object. Differences between `home` and `base` come
 * from transforms. Differences between `base` and `away` come from users. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Fields, isFields } from '../../../api/fields.ts';

export interface Versions<T = unknown> {
  /** The object as it was captured in the primary region. */
  readonly home: T;
  /** The object as it was restored in the recovery region. */
  readonly base: T;
  /** The object as it is now in the recovery region. */
  readonly away: T;
}

/** `conflicts` are the paths that both a transform and a user changed. They are region-specific, so they keep the primary's value. */
export function merge(versions: Versions<Fields>): { fields: Fields; conflicts: readonly string[] } {
  const conflicts: string[] = [];
  return { fields: mergeFields(versions, '', conflicts), conflicts };
}

/** Maps with independent entries. Any other value that a transform added is only meaningful as a whole. */
const INDEPENDENT_MAPS = /(^|\.)(labels|annotations|data|nodeSelector)$/;
/** The fields that identify list items in built-in Kubernetes kinds. */
const LIST_KEYS = ['name', 'mountPath', 'key', 'port', 'containerPort', 'host', 'path'];

function mergeValues({ home, base, away }: Versions, path: string, conflicts: string[]): unknown {
  if (isDeepStrictEqual(home, base)) return away;
  if (isDeepStrictEqual(base, away) || isDeepStrictEqual(home, away)) return home;
  const none = INDEPENDENT_MAPS.test(path) ? {} : undefined;
  const [ours, before] = [home ?? none, base ?? none];
  if (isFields(ours) && isFields(before) && isFields(away))
    return mergeFields({ home: ours, base: before, away }, path, conflicts);
  const items = keyed({ home: home ?? [], base: base ?? [], away });
  if (items !== undefined) return Object.values(mergeFields(items, path, conflicts));
  conflicts.push(path);
  return home;
}

function mergeFields({ home, base, away }: Versions<Fields>, path: string, conflicts: string[]): Fields {
  const merged = [...new Set([...Object.keys(away), ...Object.keys(home)])].map((name) => {
    const versions = { home: own(home, name), base: own(base, name), away: own(away, name) };
    return [name, mergeValues(versions, below(path, name), conflicts)] as const;
  });
  return Object.fromEntries(merged.filter(([, value]) => value !== undefined));
}

const own = (fields: Fields, name: string): unknown =>
  Object.hasOwn(fields, name) ? fields[name] : undefined;
const below = (path: string, name: string): string =>
  path === '' || name.startsWith('[') ? `${path}${name}` : `${path}.${name}`;

/** Converts the lists to maps by key. Returns undefined if they are not lists or have no unique key. */
function keyed(lists: Versions): Versions<Fields> | undefined {
  for (const key of LIST_KEYS) {
    const [home, base, away] = [lists.home, lists.base, lists.away].map((list) => byKey(list, key));
    if (home && base && away) return { home, base, away };
  }
  return undefined;
}

function byKey(list: unknown, key: string): Fields | undefined {
  if (!Array.isArray(list)) return undefined;
  const items = list.filter(isFields).filter((item) => item[key] !== undefined);
  const map = new Map(items.map((item) => [`[${String(item[key])}]`, item]));
  return map.size === list.length ? Object.fromEntries(map) : undefined;
}
