/** Decides which mover Pods wait for further tasks, for how long, and which volumes share one. Pure. */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { groupBy } from '../../base/group-by.ts';
import { type Millis, minutes, seconds } from '../../base/time.ts';
import { type PodRequest, seLinuxLevelOf } from './pod.ts';

/** Why another task is expected. */
export type Occasion =
  { readonly kind: 'Move' } | { readonly kind: 'Copies'; readonly rpo: Millis | undefined };

const FREQUENT_RPO = minutes(2);
/** On busy nodes, captures are further apart than the RPO. Replacing the movers each time would add to that load. */
const COPIES_WAIT = minutes(5);
const MOVE_WAIT = minutes(2);
/** An attachment counts towards its node's limit, and keeps the volume from other nodes. */
const ATTACHED_MOVE_WAIT = seconds(30);

/** @returns undefined if no mover waits on this occasion, whatever its volume */
export function longestWait(occasion: Occasion): Millis | undefined {
  if (occasion.kind === 'Move') return MOVE_WAIT;
  const { rpo } = occasion;
  return rpo !== undefined && rpo <= FREQUENT_RPO ? COPIES_WAIT : undefined;
}

/**
 * @param driver the volume's CSIDriver. Without one, Kubernetes attaches a CSI volume.
 * @returns how long a mover may hold the volume without a task, or undefined if it must end after one
 */
export function waitFor(
  occasion: Occasion,
  volume: KubeObject,
  driver: KubeObject | undefined,
): Millis | undefined {
  const has = (source: string): boolean => at(volume, 'spec', source) !== undefined;
  // The caches of a lasting mount could hide what other nodes have written.
  if (arrayAt(volume, 'spec', 'accessModes').some((mode) => mode !== 'ReadWriteOnce')) return undefined;
  if (has('hostPath') || has('local') || at(driver, 'spec', 'attachRequired') === false)
    return longestWait(occasion);
  return has('csi') && occasion.kind === 'Move' ? ATTACHED_MOVE_WAIT : undefined;
}

/** In one region. Frequent copies leave room for a move. */
export const maxWaitingPods = ({ kind }: Occasion, maxPods: number): number =>
  maxPods * (kind === 'Move' ? 24 : 16);

/** A volume that is read beside the Pod that uses it. */
export interface ReadVolume {
  readonly claim: KubeObject;
  readonly volume: KubeObject;
  readonly user: KubeObject;
  readonly wait: Millis;
  /** It is small, and its copy holds no lock, so it neither delays other copies nor minds them. */
  readonly mayShare: boolean;
}

export const placementBeside = ({
  claim,
  user,
}: Pick<ReadVolume, 'claim' | 'user'>): Pick<PodRequest, 'scheduling' | 'seLinuxLevel'> => ({
  scheduling: {
    nodeName: textAt(user, 'spec', 'nodeName'),
    tolerations: arrayAt(user, 'spec', 'tolerations'),
  },
  seLinuxLevel: seLinuxLevelOf(at(user, 'spec'), claim.metadata.name),
});

/** The mover is replaced whenever one of the applications leaves. */
const VOLUMES_PER_POD = 8;

/** @param volumes those of one scenario. Namespaces never share a Pod, because they may belong to different teams. */
export function podGroups(volumes: readonly ReadVolume[]): readonly (readonly ReadVolume[])[] {
  const keyOf = (one: ReadVolume): string =>
    one.mayShare
      ? JSON.stringify([one.claim.metadata.namespace, placementBeside(one), one.wait])
      : one.volume.metadata.name;
  return [...groupBy(volumes, keyOf).values()].flatMap((alike) =>
    Array.from({ length: Math.ceil(alike.length / VOLUMES_PER_POD) }, (_, index) =>
      alike.slice(index * VOLUMES_PER_POD, (index + 1) * VOLUMES_PER_POD),
    ),
  );
}
