/** Fixtures written by released versions, keyed by commit. Every later version must be able to read them. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { arrayAt, isFields, textAt } from '../../src/api/fields.ts';
import { groupOf, type KubeObject } from '../../src/api/object.ts';
import { parseKeyFile } from '../../src/domain/objects/point-format/recovery-key.ts';
import { directoryStore } from './store/directory-store.ts';
import { withKeyring } from './store/keyring.ts';

export const RELEASED = join(import.meta.dirname, '../fixtures/released');

/** The files with objects of the objective cluster, as [version, file]. */
export const RELEASED_OBJECT_FILES = [
  ['6e551e5', 'protected-drs.yaml'],
  ['6e551e5', 'failed-over-drs.yaml'],
  ['d3d676b', 'failed-over.yaml'],
  ['d3d676b', 'away-and-protected.yaml'],
  ['be941917', 'drscenario.yaml'],
  ['be941917', 'recoverypoints.yaml'],
  ['be941917', 'drexecution.yaml'],
  ['38a3c196', 'drpolicy.yaml'],
  ['38a3c196', 'drscenario-at-home.yaml'],
  ['38a3c196', 'drscenario.yaml'],
  ['38a3c196', 'recoverypoints.yaml'],
  ['38a3c196', 'drexecution.yaml'],
  ['816c95d6', 'drpolicy.yaml'],
  ['816c95d6', 'drscenario-at-home.yaml'],
  ['816c95d6', 'drscenario.yaml'],
  ['816c95d6', 'recoverypoints.yaml'],
  ['816c95d6', 'drexecution.yaml'],
  ['b1b6eeb1', 'drpolicy.yaml'],
  ['b1b6eeb1', 'drscenario-at-home.yaml'],
  ['b1b6eeb1', 'drscenario.yaml'],
  ['b1b6eeb1', 'recoverypoints.yaml'],
  ['b1b6eeb1', 'drexecution.yaml'],
  ['b1b6eeb1', 'defaults/protected.yaml'],
  ['b1b6eeb1', 'defaults/confirmation-required.yaml'],
  ['b1b6eeb1', 'defaults/confirmed.yaml'],
  ['b1b6eeb1', 'defaults/failed-over.yaml'],
  ['b1b6eeb1', 'defaults/returned.yaml'],
  ['b1b6eeb1', 'defaults/regionhealth.yaml'],
] as const;

/** The releases whose fixtures have a bucket. Its scenario is `dr/compat-VERSION`. */
export const RELEASED_BUCKETS = ['be941917', '38a3c196', '816c95d6', 'b1b6eeb1'] as const;

/** The objects of one API group in a file written by `kubectl get -o yaml`. */
export async function releasedObjects(
  version: string,
  file: string,
  group = 'antipode.dev',
): Promise<readonly KubeObject[]> {
  const content = load(await readFile(join(RELEASED, version, file), 'utf8'));
  return [content, ...arrayAt(content, 'items')].filter(
    (item): item is KubeObject =>
      isFields(item) && item['kind'] !== 'List' && groupOf(textAt(item, 'apiVersion') ?? '') === group,
  );
}

/** The bucket of a release, opened with its key file. Each point has the value of `v` in its ConfigMap. */
export async function releasedBucket(version: (typeof RELEASED_BUCKETS)[number]) {
  const folder = join(RELEASED, version);
  const keyring = await parseKeyFile(await readFile(join(folder, 'test-only-recovery.key')));
  if (typeof keyring === 'string') throw new Error(keyring);
  const lines = (await readFile(join(folder, 'points.txt'), 'utf8')).trim().split('\n');
  const points = lines.map((line) => line.split(' ')).map(([name = '', value]) => ({ name, value }));
  return { folder, keyring, points, store: withKeyring(directoryStore(join(folder, 'bucket')), keyring) };
}
