/** Finds the unreplicated changes in a fenced region, and builds the store files that record them. */

import { type KubeObject, objectKey } from '../../../api/object.ts';
import { PARKED_ANNOTATION } from '../../../api/ownership.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { scenarioKeys } from '../../../domain/executions/ownership/scenario-objects.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { differingFields } from '../../../replication/objects/compare.ts';
import { withoutKeys } from '../../../replication/objects/editing.ts';
import { normalize } from '../../../replication/objects/normalize.ts';
import { recordPrefix } from '../../../replication/points/layout.ts';
import { RECORDS } from '../../../replication/points/records.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { encrypt } from '../../../system/store/age.ts';
import { currentKey, type Store } from '../../../system/store/store.ts';
import { isParked } from '../stop-pods.ts';
import { liveObjects } from './leftover-objects.ts';

export interface Change {
  readonly key: string;
  readonly change: 'Added' | 'Changed' | 'Deleted';
  readonly fields?: readonly string[];
  /** The object as it exists in the fenced region. */
  readonly object?: KubeObject;
}

/** @param now a preview of what a capture of the region would contain. @throws KubeError */
export async function changesSince(
  point: OpenPoint,
  now: Pick<PointManifest, 'objects' | 'leftOut' | 'include'>,
  { cluster, namespaces }: { readonly cluster: Cluster; readonly namespaces: readonly string[] },
  signal: AbortSignal,
): Promise<readonly Change[]> {
  const digests = new Map(point.manifest.objects.map(({ key, digest }) => [key, digest]));
  // These include the region's own objects, which reverse replication excludes.
  const excluded = new Set(
    point.manifest.leftOut.flatMap(({ key, reason }) => (reason === 'ExcludedByUser' ? key : [])),
  );
  const objects = now.objects.filter(({ key, digest }) => digests.get(key) !== digest && !excluded.has(key));
  const differing = scenarioKeys({ ...now, objects }, namespaces);
  const live = (await liveObjects(cluster, differing, signal)).map(({ object }) => object);
  // Changes made by fencing itself are not divergence.
  const parkedPods = live
    .filter(isParked)
    .map(({ metadata }) => `Pod/${metadata.namespace}/${metadata.annotations?.[PARKED_ANNOTATION]}`);
  const there = new Set([...[...now.objects, ...now.leftOut].map(({ key }) => key), ...parkedPods]);
  const earlier = scenarioKeys({ objects: point.manifest.objects, include: now.include }, namespaces);
  const deleted = earlier.filter((key) => !there.has(key));
  return [
    ...live.filter((object) => !isParked(object)).flatMap((object) => changeOf(normalize(object), point)),
    ...deleted.map((key) => ({ key, change: 'Deleted' as const })),
  ];
}

/** How the existing ones among these objects differ from the point. @throws KubeError */
export const changesTo = async (
  point: OpenPoint,
  keys: readonly string[],
  cluster: Cluster,
  signal: AbortSignal,
): Promise<readonly Change[]> =>
  (await liveObjects(cluster, keys, signal)).flatMap(({ object }) => changeOf(normalize(object), point));

function changeOf(object: KubeObject, point: OpenPoint): readonly Change[] {
  const key = objectKey(object);
  const before = point.object(key);
  if (before === undefined) return [{ key, change: 'Added', object }];
  const fields = differingFields(withoutVeleroNote(normalize(before)), withoutVeleroNote(object));
  return fields.length === 0 ? [] : [{ key, change: 'Changed', fields, object }];
}

/** Velero adds this annotation to PVCs only in its archive. `normalize` keeps it because stored digests include it. */
const withoutVeleroNote = ({ metadata, ...body }: KubeObject) => ({
  ...body,
  metadata: {
    ...metadata,
    annotations: withoutKeys(metadata.annotations, ['backup.velero.io/must-include-additional-items']),
  },
});

export const describeChange = ({ key, change, fields }: Change): string =>
  `${change} ${key}${fields === undefined ? '' : `: ${firstFew(fields, 5)}`}`;

/**
 * Builds a divergence file, which only a command without a key leaves unencrypted. Its changes exist nowhere else, so
 * nothing deletes it. The name includes `since`, because an epoch can have two.
 * @throws StoreError, KubeError
 */
export async function divergenceFile(
  store: Store,
  { scenario, epoch }: { readonly scenario: ScenarioName; readonly epoch: number },
  content: { readonly since: string },
  signal: AbortSignal,
): Promise<{ readonly file: string; readonly body: Uint8Array }> {
  const file = `${recordPrefix(RECORDS.divergence, scenario)}${epoch}-since-${content.since.replaceAll(/[-:]/g, '')}.json`;
  const body = Buffer.from(JSON.stringify(content, undefined, 2));
  const key = await currentKey(store, signal);
  return key === undefined ? { file, body } : { file: `${file}.age`, body: await encrypt(body, key) };
}
