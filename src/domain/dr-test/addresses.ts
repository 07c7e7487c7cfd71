/**
 * Addresses of the application's own Services in texts: in the environment and
 * arguments of containers, ConfigMaps and Secrets. In a drill its namespaces have other
 * names, so an address that were left as it is would lead to the application at work, or
 * nowhere. Only what names a Service that exists is changed. Pure.
 */
import { isFields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { kindOf } from '../graph/kinds.ts';
import type { Mapping } from '../transforms/names.ts';

interface ServiceName {
  readonly namespace: string;
  readonly name: string;
}

export type Readdress = (object: KubeObject) => KubeObject;

/**
 * @param services of the application, by the names that their namespaces have in the source
 * @param namespaces from these names to those of the drill
 */
export function readdressing(services: readonly ServiceName[], namespaces: Mapping): Readdress {
  const places = new Map(
    services.flatMap(({ name, namespace }) => {
      const to = namespaces.get(namespace);
      return to === undefined ? [] : [[`${name}.${namespace}`, to] as const];
    }),
  );
  if (places.size === 0) return (object) => object;
  const named = [...new Set(services.map(({ namespace }) => namespace))].filter((one) => namespaces.has(one));
  // Only namespaces are in the pattern, which are few: with all Services in it, each text would take longer the more there are.
  // `db-0.db.shop` is a Pod of a StatefulSet: what stands before the Service is kept.
  const pattern = new RegExp(String.raw`\.(${named.join('|')})(?![\w-])(?<=(?<![\w-])([\w-]+)\.\1)`, 'g');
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
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, rewritten(inner, changed)]));
}

/** Latin-1 gives back every byte that is not part of an address, whatever it is. */
const inBase64 =
  (changed: (text: string) => string) =>
  (data: string): string => {
    const before = Buffer.from(data, 'base64').toString('latin1');
    const after = changed(before);
    return after === before ? data : Buffer.from(after, 'latin1').toString('base64');
  };
