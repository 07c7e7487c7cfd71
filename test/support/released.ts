/** Fixtures written by released versions, keyed by commit. Every later version must be able to read them. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { arrayAt, isFields, textAt } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';

export const RELEASED = join(import.meta.dirname, '../fixtures/released');

/** The files with objects of the objective cluster, as [version, file]. */
export const RELEASED_OBJECT_FILES = [
  ['6e551e5', 'protected-drs.yaml'],
  ['6e551e5', 'failed-over-drs.yaml'],
  ['d3d676b', 'failed-over.yaml'],
  ['d3d676b', 'away-and-protected.yaml'],
] as const;

/** The objects of one API group in a file written by `kubectl get -o yaml`. */
export async function releasedObjects(
  version: string,
  file: string,
  group = 'antipode.dev',
): Promise<readonly KubeObject[]> {
  const list = load(await readFile(join(RELEASED, version, file), 'utf8'));
  return arrayAt(list, 'items').filter(
    (item): item is KubeObject =>
      isFields(item) && textAt(item, 'apiVersion')?.startsWith(`${group}/`) === true,
  );
}
