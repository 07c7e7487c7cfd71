/** Copies leave an application its volumes, its node's attachments and the space in its pool. */
import { parseJson, textAt } from '../../../src/api/fields.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { OBSTACLES } from '../kubernetes/controllers/pod-scheduler.ts';
import { keyOf, type Pod } from '../kubernetes/objects.ts';
import { isSelected } from '../kubernetes/selectors.ts';
import { csiVolumesOf, diskIdOf, type VolumeUser } from '../kubernetes/storage-system.ts';
import { APPLICATION_IMAGE, applicationNamed } from '../world/applications.ts';
import type { World } from '../world/world.ts';
import type { Stopwatch } from './stopwatch.ts';

/** Enough for one copy to attach its volume and finish. */
const WAIT_SECONDS = 45;

const isMover = ({ spec }: Pod): boolean => spec.containers.some(({ image }) => image === 'mover');
const isProduction = ({ metadata, spec }: Pod): boolean =>
  applicationNamed(metadata.namespace) !== undefined &&
  spec.containers.some(({ image }) => image === APPLICATION_IMAGE);

/** @returns what a copy holds that the Pod is waiting for */
function heldFrom(region: ModelCluster, pod: Pod): string | undefined {
  const { api } = region;
  const volumes = csiVolumesOf(api, pod);
  const movers = region.volumeUsers().filter((user) => isMover(user.pod) && user.volumes.length > 0);
  const isUsable = (name = ''): boolean => {
    const node = api.get('Node', '', name);
    return node !== undefined && volumes.every(({ spec }) => isSelected(node, spec.nodeAffinity?.required));
  };
  const obstacle = pod.status.conditions?.find(({ type }) => type === 'PodScheduled')?.message ?? '';
  if (obstacle.includes(OBSTACLES.space))
    return [...region.snapshots.keys()].some((handle) => isUsable(region.allocations.get(handle)?.node))
      ? 'space that snapshots occupy'
      : undefined;
  const needed = new Set(volumes.map(diskIdOf));
  const holder = movers.find(({ pod: { spec }, volumes: held }) =>
    obstacle.includes(OBSTACLES.attachments)
      ? isUsable(spec.nodeName)
      : pod.spec.nodeName !== undefined &&
        spec.nodeName !== pod.spec.nodeName &&
        held.some((volume) => needed.has(diskIdOf(volume))),
  );
  return holder && `an attachment that ${keyOf(holder.pod)} holds`;
}

export function checkStarvation(
  world: Pick<World, 'judge'>,
  region: ModelCluster,
  stopwatch: Stopwatch,
): void {
  if (region.isDown || region.storageType === 'instant') return;
  for (const pod of region.api.all('Pod')) {
    if (!isProduction(pod) || pod.status.phase !== 'Pending') continue;
    const held = heldFrom(region, pod);
    world.judge(
      'production-starved',
      held !== undefined &&
        stopwatch.secondsOf(`starved ${pod.metadata.uid}`) > WAIT_SECONDS &&
        `${keyOf(pod)} in ${region.name} has waited over ${WAIT_SECONDS} s for ${held}`,
    );
  }
}

function writableDisks({ pod: { spec }, volumes }: VolumeUser): string[] {
  const mounts = spec.containers.flatMap(({ volumeMounts = [] }) => volumeMounts);
  const claims = (spec.volumes ?? [])
    .filter(({ name }) => mounts.some((mount) => mount.name === name && !mount.readOnly))
    .map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName);
  return volumes.filter((volume) => claims.includes(volume.spec.claimRef?.name)).map(diskIdOf);
}

/** A user has asked for that, and everyday-restores.ts checks what it writes. */
function putsFilesBack({ api }: ModelCluster, { metadata, spec }: Pod): boolean {
  const [name = ''] = (spec.volumes ?? []).flatMap((volume) => textAt(volume, 'secret', 'secretName') ?? []);
  const task = textAt(api.get('Secret', metadata.namespace ?? '', name), 'data', 'task.json') ?? '';
  return textAt(parseJson(Buffer.from(task, 'base64').toString()), 'operation', 'kind') === 'PutBack';
}

/** Attachment is exclusive only between nodes, so nothing else keeps a mover from writing under an application. */
export function checkHandOver(world: Pick<World, 'judge'>, region: ModelCluster): void {
  const running = new Set(region.runningPods());
  const users = region.volumeUsers().filter(({ pod }) => running.has(pod));
  const inProduction = new Set(users.filter(({ pod }) => isProduction(pod)).flatMap(writableDisks));
  for (const mover of users.filter(({ pod }) => isMover(pod)))
    world.judge(
      'volume-not-free',
      writableDisks(mover).some((disk) => inProduction.has(disk)) &&
        !putsFilesBack(region, mover.pod) &&
        `${keyOf(mover.pod)} in ${region.name} can write to a volume of a running application`,
    );
}
