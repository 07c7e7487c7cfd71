/** Properties of the replication methods. Shared code tests these instead of method names. Pure. */
import type { MethodName } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';

export interface MethodTraits {
  /**
   * Where the copy is. `storage`: in storage that the source and one recovery region read.
   * `recovery-region`: in that region only. `store`: in a bucket that any region reads.
   */
  readonly location: 'storage' | 'recovery-region' | 'store';
  /** The engine that fills a restored PVC. */
  readonly restoredBy: 'native' | 'velero';
  /** The recovery region restores its data between captures. */
  readonly isMaintained: boolean;
  /** It copies the volume while that is written to, unless the capture takes a snapshot for it. */
  readonly readsLiveVolume: boolean;
  readonly needsNativeEngine: boolean;
}

const USUAL = {
  restoredBy: 'native',
  isMaintained: false,
  readsLiveVolume: false,
  needsNativeEngine: false,
} as const;

export const METHOD_TRAITS: Readonly<Record<MethodName, MethodTraits>> = {
  SnapshotHandle: { ...USUAL, location: 'storage' },
  Mover: { ...USUAL, location: 'store', isMaintained: true, readsLiveVolume: true, needsNativeEngine: true },
  VolSync: { ...USUAL, location: 'recovery-region', needsNativeEngine: true },
  VeleroDataMover: { ...USUAL, location: 'store', restoredBy: 'velero' },
};

type WithStrategy = Pick<PointVolume, 'strategy'>;

/** Undefined if the data is not copied. */
export const methodNameOf = ({ strategy }: WithStrategy): MethodName | undefined =>
  strategy === 'Exclude' || strategy === 'Shared' ? undefined : strategy;

export function traitsOf(volume: WithStrategy): MethodTraits | undefined {
  const name = methodNameOf(volume);
  return name === undefined ? undefined : METHOD_TRAITS[name];
}

export const isRestoredByVelero = (volume: WithStrategy): boolean =>
  traitsOf(volume)?.restoredBy === 'velero';
