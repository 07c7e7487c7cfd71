/**
 * Rewrites the addresses of the application's Services in container environments and arguments, ConfigMaps and
 * Secrets. A DR test uses different namespace names, so an unchanged address would point to production or to
 * nothing. Only addresses of existing Services are rewritten. Pure.
 */
import { isFields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Mapping } from '../../data/transforms/names.ts';
import { mapFields } from '../../data/transforms/rewrite.ts';
import { kindOf } from '../../objects/kinds.ts';
import type { NamespacedName } from '../../records/scenario/replicator-subjects.ts';

export type Readdress = (object: KubeObject) => KubeObject;

/**
 * @param services the application's Services, with their source namespaces
 * @param namespaces maps source namespaces to those of the DR test
 */
export function serviceAddressRewriter(services: readonly NamespacedName[], namespaces: Mapping): Readdress {
  const places = new Map(
    services.flatMap(({ name, namespace }) => {
      const to = namespaces.get(namespace);
      return to === undefined ? [] : [[`${name}.${namespace}`, to] as const];
    }),
  );
  if (places.size === 0) return (object) => object;
  const mapped = [...new Set(services.map(({ namespace }) => namespace))].filter((namespace) =>
    namespaces.has(namespace),
  );
  // The pattern lists only the few namespaces. Listing every Service would slow matching as their number grows.
  // A prefix is kept, as in `db-0.db.shop`, which is a Pod of a StatefulSet.
  const pattern = new RegExp(String.raw`\.(${mapped.join('|')})(?![\w-])(?<=(?<![\w-])([\w-]+)\.\1)`, 'g');
  const changed = (text: string): string =>
    text.replaceAll(pattern, (found: string, namespace: string, name: string) => {
      const to = places.get(`${name}.${namespace}`);
      return to === undefined ? found : `.${to}`;
    });
  return (object) => {
    const isSecret = kindOf(object) === 'Secret';
    const { metadata, ...content } = object;
    const entries = Object.entries(content).map(([name, value]) => [
      name,
      rewritten(value, isSecret && name === 'data' ? inBase64(changed) : changed),
    ]);
    return { ...object, ...Object.fromEntries(entries), metadata };
  };
}

function rewritten(value: unknown, changed: (text: string) => string): unknown {
  if (typeof value === 'string') return changed(value);
  if (Array.isArray(value)) return value.map((item: unknown) => rewritten(item, changed));
  if (!isFields(value)) return value;
  // An unchanged map is shared, because a copy would keep its offloaded values in memory.
  return mapFields(value, (_, inner) => rewritten(inner, changed));
}

/** Decodes as Latin-1, which preserves every byte outside the addresses, even in binary data. */
const inBase64 =
  (changed: (text: string) => string) =>
  (data: string): string => {
    const before = Buffer.from(data, 'base64').toString('latin1');
    const after = changed(before);
    return after === before ? data : Buffer.from(after, 'latin1').toString('base64');
  };
