/** What Antipode creates for one task is removed after it. */

import { parseJson, textAt } from '../../../src/api/fields.ts';
import { ASIDE_LABEL } from '../../../src/replication/volumes/kinds.ts';
import { asideOwner } from '../../../src/replication/volumes/mover/marks.ts';
import { type ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject } from '../kubernetes/objects.ts';
import { attachmentsOf, uniqueNameOf } from '../kubernetes/storage-system.ts';
import { AGENT_SECRET, MOVER_NAMESPACE } from '../world/installation.ts';
import { applicationOf, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import { PURPOSE_LABEL } from './copies.ts';

/** Covers several captures and a check period, each of which cleans up after the one before. */
const CLEANUP_SECONDS = 480;
/** A Pod that waits for its volume or node is kept for an hour, because it may belong to `kubectl dr recover`. */
const UNSCHEDULED_SECONDS = 3600;

/** The manual says that these stay: pre-filled and retained volumes, regional copies, fences and restored objects. */
function isTemporary({ kind, metadata: { namespace, name, labels = {} }, status }: ApiObject): boolean {
  const has = (label: string): boolean => labels[`antipode.dev/${label}`] !== undefined;
  if (kind === 'Namespace' || has('drill')) return has('drill') || has('stand-in');
  if (kind === 'PersistentVolume')
    return textAt(status, 'phase') !== 'Bound' && !has('kept-for') && !has('replaced-by');
  if (kind === 'PersistentVolumeClaim' && labels[PURPOSE_LABEL] === 'staging') return false;
  if (kind.startsWith('VolumeSnapshot')) return kind !== 'VolumeSnapshotClass';
  if (kind === 'Secret' && namespace === MOVER_NAMESPACE)
    return !name.startsWith('point.') && name !== AGENT_SECRET;
  return has('mover') || labels[PURPOSE_LABEL] !== undefined || name.startsWith('antipode-restore-');
}

/** An Event that shortens its list must count all of the region's orphaned volumes. */
const isNamedAsKept = (
  { objective }: World,
  region: string,
  { metadata }: ApiObject,
  orphans: number,
): boolean =>
  objective.api
    .all('Event')
    .filter(
      (event) =>
        textAt(event, 'reason') === 'VolumesKept' && textAt(event, 'involvedObject', 'name') === region,
    )
    .map((event) => textAt(event, 'message') ?? '')
    .some((message) => {
      const more = /and (\d+) more/.exec(message)?.[1];
      const named = message.match(/PersistentVolume(Claim)? /g)?.length ?? 0;
      return message.includes(metadata.name) || (more !== undefined && named + Number(more) >= orphans);
    });

/**
 * A staging volume without a scenario may be the last copy, and so may an unfinished hand-over of a deleted
 * application. It may stay, but only if the user is told.
 */
function isOrphanedVolume(world: World, { kind, metadata: { labels = {} } }: ApiObject): boolean {
  const scenario = scenarios(world).find(
    ({ metadata }) => `${metadata.namespace}.${metadata.name}` === labels['antipode.dev/scenario'],
  );
  const application = scenario && applicationOf(scenario);
  const isRetired = application !== undefined && world.truth.retired.has(application);
  return (
    kind.startsWith('PersistentVolume') &&
    labels[PURPOSE_LABEL] === 'staging' &&
    (scenario === undefined || (kind === 'PersistentVolume' && isRetired))
  );
}

/** A volume is set aside only until the scenario that did so has no unconfirmed loss. */
const isReleasable = (world: World, { metadata: { labels = {} } }: ApiObject): boolean =>
  scenarios(world).some(
    ({ metadata, status }) =>
      labels[ASIDE_LABEL] === asideOwner({ owner: { namespace: '', ...metadata } }) &&
      status?.phase === 'Protected' &&
      status.vanished?.point === undefined,
  );

/** Kubernetes needs an alias, undeleted, for as long as an application uses the attachment that was made for it. */
const carriesAttachment = (region: ModelCluster, { kind, metadata }: ApiObject): boolean =>
  kind === 'PersistentVolume' &&
  metadata.deletionTimestamp === undefined &&
  attachmentsOf(region.api).some(
    ({ attachment: { spec }, uniqueName }) =>
      spec.source.persistentVolumeName === metadata.name &&
      region
        .volumeUsers()
        .some(
          ({ pod, volumes }) =>
            pod.metadata.namespace !== MOVER_NAMESPACE &&
            pod.spec.nodeName === spec.nodeName &&
            volumes.map(uniqueNameOf).includes(uniqueName),
        ),
  );

/** Only a user may remove a damaged restore record, and nobody attends to a deleted application. */
const awaitsUser = (world: World, object: ApiObject): boolean =>
  object.kind === 'ConfigMap' &&
  parseJson(textAt(object, 'data', 'record') ?? '') === undefined &&
  scenarios(world).some(({ status }) => status?.unsettledRestore?.obstacle?.includes(object.metadata.name));

function temporariesIn(world: World, region: ModelCluster): ApiObject[] {
  const all = region.api.everything();
  const orphans = all.filter(
    (object) =>
      isOrphanedVolume(world, object) && (object.kind === 'PersistentVolumeClaim' || isTemporary(object)),
  );
  return [
    ...orphans.filter((object) => !isNamedAsKept(world, region.name, object, orphans.length)),
    ...all.filter(
      (object) => !isOrphanedVolume(world, object) && (isTemporary(object) || isReleasable(world, object)),
    ),
  ].filter(
    (object) =>
      !awaitsUser(world, object) &&
      !carriesAttachment(region, object) &&
      !world.waitingMovers.uses(region, object),
  );
}

const temporaries = (world: World): Map<string, string> =>
  new Map(
    world.regions.flatMap((region) =>
      temporariesIn(world, region).map(({ kind, metadata }) => [
        metadata.uid,
        `${kind} ${metadata.namespace ?? ''}/${metadata.name} in ${region.name}`,
      ]),
    ),
  );

const TEST_CLEANUP_SECONDS = 60;

/** Whatever the grace periods, hooks and finalizers. */
export function checkTestCleanup(world: World, { api, name: region }: ModelCluster): void {
  for (const {
    metadata: { name, labels, deletionTimestamp },
  } of api.all('Namespace')) {
    if (labels?.['antipode.dev/drill'] === undefined || deletionTimestamp === undefined) continue;
    const seconds = Math.min((world.now - Date.parse(deletionTimestamp)) / 1000, world.faults.quietSeconds());
    world.judge(
      'slow-cleanup',
      seconds > TEST_CLEANUP_SECONDS &&
        `namespace ${name} in ${region} has been terminating for ${seconds} s`,
    );
  }
}

export async function expectNoLeaks(world: World): Promise<void> {
  const before = temporaries(world);
  const left = (): string[] =>
    [...temporaries(world)].flatMap(([uid, description]) => (before.has(uid) ? description : []));
  const limit = CLEANUP_SECONDS + world.faults.maxSkewMillis / 1000;
  await world.until(limit, () => left().length === 0, 4);
  const isWaiting = ({ api }: ModelCluster): boolean =>
    api
      .all('Pod', MOVER_NAMESPACE)
      .some(({ metadata, spec }) => before.has(metadata.uid) && spec.nodeName === undefined);
  if (world.regions.some(isWaiting)) await world.until(UNSCHEDULED_SECONDS, () => left().length === 0, 60);
  world.judge('leak', left().length > 0 && `still there after ${limit} s: ${left().join(', ')}`);
}
