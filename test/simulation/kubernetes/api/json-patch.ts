/** RFC 6902. */
import { asJson, isEqual } from '../json.ts';
import { type ApiObject, Refusal } from '../objects.ts';

export interface PatchOperation {
  readonly op: string;
  readonly path: string;
  readonly from?: string;
  readonly value?: unknown;
}

const rejected = (): Refusal =>
  new Refusal(422, 'Invalid', 'the server rejected our request due to an error in our request');

export function jsonPatch(object: ApiObject, operations: readonly PatchOperation[]): ApiObject {
  const document = asJson(object);
  const locate = (pointer: string): [parent: Record<string, unknown>, key: string] => {
    const keys = pointer
      .split('/')
      .slice(1)
      .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
    const last = keys.pop();
    const parent = keys.reduce<unknown>(
      (part, key) => (part as Record<string, unknown> | undefined)?.[key],
      document,
    );
    if (last === undefined || typeof parent !== 'object' || parent === null) throw rejected();
    return [parent as Record<string, unknown>, last];
  };
  const read = (pointer: string): unknown => {
    const [parent, key] = locate(pointer);
    if (!(key in parent)) throw rejected();
    return parent[key];
  };
  const remove = (pointer: string): unknown => {
    const [value, [parent, key]] = [read(pointer), locate(pointer)];
    if (Array.isArray(parent)) parent.splice(Number(key), 1);
    else delete parent[key];
    return value;
  };
  const add = (pointer: string, value: unknown): void => {
    const [parent, key] = locate(pointer);
    if (!Array.isArray(parent)) parent[key] = value;
    else if (key === '-') parent.push(value);
    else if (Number(key) <= parent.length) parent.splice(Number(key), 0, value);
    else throw rejected();
  };
  for (const { op, path, from = '', value } of operations) {
    if (op === 'remove' || op === 'replace') remove(path);
    if (op === 'add' || op === 'replace') add(path, value);
    else if (op === 'move') add(path, remove(from));
    else if (op === 'copy') add(path, asJson(read(from)));
    else if (op !== 'remove' && !(op === 'test' && isEqual(read(path), value))) throw rejected();
  }
  return document;
}
