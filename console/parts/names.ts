/** Formats object keys, counts and messages for display. Pure. */
import { formatTimestamps } from './timestamp.ts';

/** Splits a key such as `Deployment.apps/shop/web`. The API group is dropped, because few kinds need it. */
export function partsOf(key: string): Readonly<Record<'kind' | 'namespace' | 'name', string>> {
  const [first = '', second = '', ...rest] = key.split('/');
  const kind = first.split('.')[0] ?? first;
  return rest.length === 0
    ? { kind, namespace: '', name: second }
    : { kind, namespace: second, name: rest.join('/') };
}

/** `Deployment web`. */
export const shortName = (key: string): string => {
  const { kind, name } = partsOf(key);
  return name === '' ? kind : `${kind} ${name}`;
};

export const count = (n: number, one: string, many = `${one}s`): string =>
  `${n.toLocaleString('en')} ${n === 1 ? one : many}`;

/**
 * Prepares a message from the cluster for display: formats its timestamps and adds a full stop. It does not capitalise
 * the message, which may start with a name or a field.
 */
export function formatMessage(text: string): string {
  const trimmed = formatTimestamps(text.trim());
  return /[.!?…]$/.test(trimmed) || trimmed === '' ? trimmed : `${trimmed}.`;
}
