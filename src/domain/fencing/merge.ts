/**
 * The way back of what transforms have changed: a three-way merge of one object. What differs
 * between `home` and `base` a transform did, what differs between `base` and `away` people did. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Fields, isFields } from '../../api/fields.ts';

export interface Versions<T = unknown> {
  /** As it left. */
  readonly home: T;
  /** As it was restored. */
  readonly base: T;
  /** As it is now. */
  readonly away: T;
}

export interface Merged {
  readonly fields: Fields;
  /** Paths that both have changed. They are as at home, since their value is one of the region. */
  readonly conflicts: readonly string[];
}

export function merge(versions: Versions<Fields>): Merged {
  const conflicts: string[] = [];
  return { fields: mergeFields(versions, '', conflicts), conflicts };
}

/** Maps whose entries have nothing to do with each other. Of anything else that a transform has added, a part makes no sense. */
const LOOSE = /(^|\.)(labels|annotations|data|nodeSelector)$/;
/** What tells items of a list apart, in Kubernetes' own kinds. */
const LIST_KEYS = ['name', 'mountPath', 'key', 'port', 'containerPort', 'host', 'path'];

function mergeValues({ home, base, away }: Versions, path: string, conflicts: string[]): unknown {
  if (isDeepStrictEqual(home, base)) return away;
  if (isDeepStrictEqual(base, away) || isDeepStrictEqual(home, away)) return home;
  const none = LOOSE.test(path) ? {} : undefined;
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

/** Lists as maps by their keys; undefined when they are no lists, or have no key. */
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
