/**
 * Finds the fields through which a workload with data sees other names in a DR test than in the source. Such a
 * workload may ignore its data and still become ready, so readiness does not prove it. Pure.
 */
import { arrayAt, at, isFields, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { firstFew } from '../../base/first-few.ts';
import { type Path, pathText } from '../../objects/field-path.ts';
import type { Readdress } from './rewrite-service-addresses.ts';

/** The kubelet writes the actual namespace into this file. */
const NAMESPACE_FILE = /serviceaccount\/namespace/;
const OWN_NAME = /^metadata\.namespace$|\bhostname\s+(-[fd]|--fqdn|--long|--domain)\b/;

export interface NameUse {
  /** The ConfigMaps and Secrets that the workload reads. */
  readonly settings: readonly KubeObject[];
  /** Rewrites an object as the test does. */
  readonly readdress: Readdress;
  /** Whether its host names and the downward API have the source namespace. */
  readonly seesSourceNamespace: boolean;
}

/** Returns field paths, never values. */
export function changedNameFields(
  workload: KubeObject,
  { settings, readdress, seesSourceNamespace }: NameUse,
): readonly string[] {
  const changedIn = (object: KubeObject): readonly string[] =>
    ['spec', 'data'].flatMap((part) => changedBelow(object[part], readdress(object)[part], [part]));
  const changedBelow = (before: unknown, after: unknown, path: Path): readonly string[] => {
    if (Array.isArray(before))
      return before.flatMap((item, index) => changedBelow(item, arrayAt(after)[index], [...path, index]));
    if (isFields(before))
      return Object.keys(before).flatMap((name) =>
        changedBelow(before[name], at(after, name), [...path, name]),
      );
    const isChanged =
      typeof before === 'string'
        ? before !== after || NAMESPACE_FILE.test(before) || (!seesSourceNamespace && OWN_NAME.test(before))
        : // The kernel's host name then contains the actual namespace.
          before === true && path.at(-1) === 'setHostnameAsFQDN';
    return isChanged ? [pathText(path)] : [];
  };
  const hasPeers =
    Boolean(textAt(workload, 'spec', 'serviceName')) && (numberAt(workload, 'spec', 'replicas') ?? 1) > 1;
  return [
    ...(hasPeers && !seesSourceNamespace ? ['the host names under spec.serviceName'] : []),
    ...changedIn(workload),
    ...settings.flatMap((object) =>
      changedIn(object).map((field) => `${field} of ${object.kind} ${object.metadata.name}`),
    ),
  ];
}

const MAX_LISTED = 8;

/** @param changed the fields by workload */
export const changedNameWarnings = (changed: ReadonlyMap<string, readonly string[]>): readonly string[] =>
  [...changed].map(
    ([key, fields]) =>
      `${key} ran under other names than in the source region, so only a data check shows that it uses its data. Changed: ${firstFew(fields, MAX_LISTED)}.`,
  );
