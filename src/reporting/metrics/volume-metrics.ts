/** Metrics per PVC: whether its data is protected, and the progress of its transfers. */
import type { Transfer } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { pvcNameFromKey, type Unprotected } from '../../domain/data/volumes/unprotected.ts';
import type { collectedGauges } from './collected-gauge.ts';

export interface VolumeFacts {
  readonly unprotected: readonly Pick<Unprotected, 'claim' | 'reason'>[];
  readonly transfers: readonly Transfer[];
}

const TRANSFER_GAUGES = [
  ['antipode_volume_transfer_done_bytes', 'bytesDone', 'Bytes that a running transfer has processed.'],
  ['antipode_volume_transfer_size_bytes', 'bytesTotal', 'Bytes that a running transfer has to process.'],
  ['antipode_volume_transfer_bytes_per_second', 'bytesPerSecond', 'Recent rate of a running transfer.'],
  ['antipode_volume_transfer_remaining_seconds', 'secondsRemaining', 'Estimated time until a transfer ends.'],
] as const;

export function addVolumeGauges(
  gauge: ReturnType<typeof collectedGauges>,
  scenarios: ReadonlyMap<string, { readonly volumes?: VolumeFacts }>,
): void {
  gauge(
    'antipode_volume_unprotected',
    '1 for each PVC that has a copy in the recovery point but does not count as protected.',
    ['scenario', 'pvc', 'reason'],
    (set) => {
      for (const [scenario, { volumes }] of scenarios)
        for (const { claim: pvc, reason } of volumes?.unprotected ?? []) set({ scenario, pvc, reason }, 1);
    },
  );
  for (const [name, field, help] of TRANSFER_GAUGES)
    gauge(name, help, ['scenario', 'pvc', 'operation'], (set) => {
      for (const [scenario, { volumes }] of scenarios)
        for (const { claim: pvc, operation, [field]: value } of volumes?.transfers ?? [])
          if (value !== undefined) set({ scenario, pvc: pvcNameFromKey(pvc), operation }, value);
    });
}
