/**
 * Finds Service addresses that contain a renamed namespace, for example in container environments and arguments,
 * ConfigMaps, Secrets and annotations. They are reported but not rewritten, because only the author knows what the
 * text means.
 */

import type { KubeObject } from '../../../api/object.ts';
import { uniqueBy } from '../../base/alike.ts';
import { type Path, pathText } from '../../objects/field-path.ts';
import { kindOf } from '../../objects/kinds.ts';
import { LAST_APPLIED } from '../../objects/labels.ts';
import type { Mapping } from './names.ts';
import { mapStrings } from './rewrite.ts';

export interface Mention {
  /** The field that holds the text. */
  readonly field: string;
  /** The address, such as `db.shop.svc`, and never the whole text. For a Secret, only the namespace is shown. */
  readonly address: string;
  /** The old name of the namespace. */
  readonly namespace: string;
}

/** This many mentions are enough to show that an object needs review. */
const MAX_MENTIONS = 8;

/** No string in a stored object is longer. The remainder of a longer one is not searched. */
const MAX_SEARCHED_LENGTH = 1_048_576;

const NOT_SEARCHED: ReadonlySet<string> = new Set([
  'status',
  'managedFields',
  'openAPIV3Schema',
  LAST_APPLIED,
]);
/** A Service's externalName has already been rewritten, possibly to the old name of another namespace. */
const EXTERNAL_NAME = 'externalName';

export type Finder = (object: KubeObject) => readonly Mention[];

/** @returns a function to call on objects after their namespaces are renamed */
export function mentionFinder(mapping: Mapping): Finder {
  if (mapping.size === 0) return () => [];
  const names = [...mapping.keys()].map((name) => name.replaceAll('-', '\\-')).join('|');
  // `db.shop.svc…` anywhere, and `db.shop` where a port or a slash shows that it is a host.
  const pattern = new RegExp(
    `(?<![\\w.-])[a-z0-9][a-z0-9.-]{0,253}\\.(${names})(?:\\.svc(?![\\w-])|(?=:[0-9])|(?<=://[^/\\s]{0,300})(?=[/?#]|$))`,
    'g',
  );
  return (object) => {
    const mentions: Mention[] = [];
    const kind = kindOf(object);
    forEachText(object, (text, path) => {
      if (mentions.length >= MAX_MENTIONS || (kind === 'Service' && path.at(-1) === EXTERNAL_NAME)) return;
      const found = [...text.matchAll(pattern)].map(([address, namespace = '']) => ({
        field: pathText(path),
        address: kind === 'Secret' ? `….${namespace}` : address,
        namespace,
      }));
      mentions.push(...uniqueBy(found, ({ address }) => address).slice(0, MAX_MENTIONS));
    });
    return mentions.slice(0, MAX_MENTIONS);
  };
}

/** Visits every string that a restore writes, with Secret data decoded. `path` is valid during the call only. */
export function forEachText(object: KubeObject, visitor: (text: string, path: Path) => void): void {
  const isSecret = kindOf(object) === 'Secret';
  const isVisited = (name: string): boolean => !NOT_SEARCHED.has(name);
  mapStrings(object, isVisited, (value, path) => {
    const text = isSecret && path[0] === 'data' ? Buffer.from(value, 'base64').toString('latin1') : value;
    visitor(text.slice(0, MAX_SEARCHED_LENGTH), path);
    return value;
  });
}
