/** Finds the databases whose profile did not run in a capture, and decides whether another attempt can succeed. Pure. */
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { conditionOf } from '../../objects/status.ts';
import { isCopied } from '../volumes/storage.ts';
import { PROFILES_ANNOTATION } from './recognise.ts';

export interface UnpreparedDatabase {
  readonly namespace: string;
  /** The name of its Pod. */
  readonly name: string;
  readonly container: string;
  /** Antipode may not run commands there. */
  readonly isRefused: boolean;
}

export const unpreparedIn = (volumes: readonly PointVolume[] = []): readonly UnpreparedDatabase[] =>
  volumes
    .filter((volume) => isCopied(volume) && volume.carriedFrom === undefined)
    .flatMap(({ claim, databases = [] }) =>
      databases
        .filter(({ unprepared }) => unprepared !== undefined)
        .map(({ pod, container, unprepared }) => ({
          namespace: parseRefKey(claim)?.namespace ?? '',
          name: pod,
          container,
          isRefused: unprepared === 'Refused',
        })),
    );

/** Whether the Pod was removed or exempted, or has become ready. Clocks that disagree only shift the next capture. */
export function hasChangedSince(pod: KubeObject | undefined, capturedAt: Instant): boolean {
  if (pod === undefined || pod.metadata.annotations?.[PROFILES_ANNOTATION] === 'false') return true;
  const ready = conditionOf(pod, 'Ready');
  return ready?.status === 'True' && (fromRfc3339(ready.lastTransitionTime) ?? 0) > capturedAt;
}
