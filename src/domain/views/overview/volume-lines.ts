/** The PVCs of a scenario as the CLI and the console show them. Pure. */
import type { Transfer, VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { type Unprotected, whyUnprotected } from '../../data/volumes/unprotected.ts';
import type { ScenarioObject } from '../../records/scenario/facts.ts';
import { oriented } from '../../records/scenario/reverse-replication.ts';
import { isRecoveryOut } from './outage.ts';
import type { ScenarioLine } from './overview.ts';

export interface VolumeLine extends Partial<VolumeStatus> {
  readonly claim: string;
  readonly unprotected?: Pick<Unprotected, 'reason' | 'message'>;
  readonly transfers: readonly Transfer[];
}

/** During its first copy a PVC has a transfer and no status yet. */
export function volumeLines({ spec, status }: ScenarioObject, line: ScenarioLine): readonly VolumeLine[] {
  const { volumes = [], transfers = [], placement } = status;
  const byClaim = new Map(volumes.map((volume) => [volume.claim, volume]));
  const claims = new Set([...volumes, ...transfers].map(({ claim }) => claim));
  const effectiveSpec = oriented(status.acceptedSpec ?? spec, placement);
  return [...claims].map((claim) => {
    const volume = byClaim.get(claim);
    const [unprotected] = volume === undefined ? [] : whyUnprotected(volume, effectiveSpec, status.noStandby);
    const message =
      unprotected?.reason === 'RestoreNotVerified' && isRecoveryOut(line)
        ? `its copy cannot be restored until ${line.recovery} is back`
        : (unprotected?.message ?? '');
    return {
      ...volume,
      claim,
      ...(unprotected && { unprotected: { reason: unprotected.reason, message } }),
      transfers: transfers.filter((transfer) => transfer.claim === claim),
    };
  });
}
