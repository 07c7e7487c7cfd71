/** A mover that waits for tasks serves one scenario, and goes when it is unused or in the way. */
import { at, textAt } from '../../../src/api/fields.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { type ApiObject, isTerminating, type Pod } from '../kubernetes/objects.ts';
import type { Container } from '../kubernetes/program.ts';
import { csiVolumesOf, diskIdOf } from '../kubernetes/storage-system.ts';
import { MOVER_NAMESPACE } from '../world/installation.ts';
import type { Surroundings } from '../world/surroundings.ts';
import type { Stopwatch } from './stopwatch.ts';

/** What the manual promises, and the half minute in which a mover notices that its operator is gone. */
const LIMIT_SECONDS = { unused: 310 + 30, holding: 60 + 30, attached: 3910 + 30, inTheWay: 40 + 30 };

/** It passes the attachment of a pre-filled disk on to an application. */
export const isHolder = ({ metadata }: Pod): boolean => metadata.name.startsWith('holder-');

function idleLimit(region: ModelCluster, pod: Pod): number {
  if (isHolder(pod)) return LIMIT_SECONDS.holding;
  const isFiller = pod.metadata.labels?.['antipode.dev/purpose'] === 'staging';
  return isFiller && region.storageType === 'cloud' ? LIMIT_SECONDS.attached : LIMIT_SECONDS.unused;
}

export class WaitingMovers {
  readonly #world: Surroundings;
  /** By region and name. Undefined during a task. */
  readonly #idleSince = new Map<string, number | undefined>();

  constructor(world: Surroundings) {
    this.#world = world;
  }

  note(region: string, { podName }: Container, isIdle: boolean, task: unknown): void {
    this.#idleSince.set(`${region} ${podName}`, isIdle ? this.#world.now : undefined);
    const url = textAt(task, 'connection', 'url');
    const pod = this.#world.cluster(region).api.get('Pod', MOVER_NAMESPACE, podName);
    if (url === undefined || pod === undefined) return;
    const [team] = (pod.metadata.labels?.['antipode.dev/scenario'] ?? '').split('.');
    this.#world.judge(
      'other-team-served',
      !url.includes(`/volumes/${team}.`) && `${podName} of ${team} got the password of ${url}`,
    );
  }

  in(region: ModelCluster): Pod[] {
    return region
      .runningPods()
      .filter(({ metadata }) => metadata.labels?.['antipode.dev/waits'] !== undefined);
  }

  isIdle(region: ModelCluster, pod: Pod): boolean {
    return (
      this.in(region).includes(pod) &&
      this.#idleSince.get(`${region.name} ${pod.metadata.name}`) !== undefined
    );
  }

  /** Whether it is such a Pod, its Secret or one of its aliases. `check` limits how long those stay. */
  uses(region: ModelCluster, { kind, metadata }: ApiObject): boolean {
    return this.in(region).some(
      ({ metadata: { uid }, spec: { volumes = [] } }) =>
        uid === metadata.uid ||
        metadata.ownerReferences?.some((owner) => owner.uid === uid) ||
        (kind === 'PersistentVolumeClaim' &&
          volumes.some((one) => one.persistentVolumeClaim?.claimName === metadata.name)),
    );
  }

  check(region: ModelCluster, stopwatch: Stopwatch): void {
    const world = this.#world;
    for (const pod of this.in(region)) {
      const { name, uid } = pod.metadata;
      const since = this.#idleSince.get(`${region.name} ${name}`);
      if (since === undefined) continue;
      const [idle, hindrance] = [(world.now - since) / 1000, this.#hindrance(region, pod)];
      world.judge(
        'mover-lingers',
        (idle > idleLimit(region, pod) && `${name} in ${region.name} has had no task for ${idle} s`) ||
          (hindrance !== undefined &&
            stopwatch.secondsOf(`waiting ${uid}`) > LIMIT_SECONDS.inTheWay &&
            `${name} in ${region.name} still waits ${hindrance}`),
      );
    }
  }

  #hindrance(region: ModelCluster, pod: Pod): string | undefined {
    const { api, name } = region;
    if (
      this.#world.operators.every(({ isStopped }) => isStopped) ||
      this.#world.faults.has(`partition ${name}`)
    )
      return 'without an operator';
    if (at(api.get('Node', '', pod.spec.nodeName ?? ''), 'spec', 'unschedulable') === true)
      return 'on a cordoned node';
    const disks = csiVolumesOf(api, pod).map(diskIdOf);
    const isUser = (other: Pod): boolean =>
      other.metadata.namespace !== MOVER_NAMESPACE &&
      csiVolumesOf(api, other).some((one) => disks.includes(diskIdOf(one)));
    if (isHolder(pod) && region.runningPods().some(isUser)) return 'beside the application';
    const attached = api.all('VolumeAttachment').filter(({ spec }) => spec.nodeName === pod.spec.nodeName);
    if (idleLimit(region, pod) === LIMIT_SECONDS.attached && attached.length >= region.volumesPerNode)
      return 'on a node without a free attachment';
    const claimed = api
      .all('PersistentVolume')
      .filter(({ metadata, spec: { claimRef } }) => {
        const claim = api.get('PersistentVolumeClaim', claimRef?.namespace ?? '', claimRef?.name ?? '');
        return (
          metadata.labels?.['antipode.dev/alias'] === undefined &&
          claim !== undefined &&
          !(claim.metadata.namespace === MOVER_NAMESPACE && isTerminating(claim))
        );
      })
      .map(diskIdOf);
    return disks.every((disk) => claimed.includes(disk)) ? undefined : 'with the volume of a deleted PVC';
  }
}
