/** Every version must be able to open the recovery points that earlier versions stored. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { RELEASED } from '../../../test/support/released.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { isFields } from '../../api/fields.ts';
import { MANIFESTS } from './layout.ts';
import { openPoint } from './points.ts';

describe.each(['6e551e5', 'd3d676b'])('points stored by %s', async (version) => {
  const folder = join(RELEASED, version, 'store');
  const names = (await readdir(join(folder, MANIFESTS))).map((file) => file.replace(/\.json$/, ''));

  test.each(names)('%s opens completely', async (name) => {
    const point = await openPoint(directoryStore(folder), name, new AbortController().signal);
    const objects = point.manifest.objects.map(({ key }) => point.object(key));
    expect(objects.length).toBeGreaterThan(20);
    expect(objects.every(isFields)).toBe(true);
    const stored = JSON.parse(await readFile(join(folder, MANIFESTS, `${name}.json`), 'utf8'));
    expect(point.manifest).toMatchObject(stored);
  });
});
