/** Queues the mover's work until its region has room. Restores for a DRExecution do not pass through here. */

import { laterBy, minutes } from '../../../domain/base/time.ts';
import { type MoverDemand, sharesOf } from '../../../domain/data/mover/admission.ts';
import { capacityOf, lastCapacityOf } from '../region-capacity.ts';
import type { MoverAccess } from './access.ts';

/** A scenario's refreshes wait for its check or prune, so those must not stay last forever. */
const DEFAULT_WAIT = minutes(5);
/** The earliest deadline goes first. @throws what `work` throws, and the signal's reason */
export async function admitted<T>(
  access: MoverAccess,
  demand: MoverDemand & { readonly deadline?: number },
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const { mover, region, settings } = access;
  const { kind, deadline = laterBy(mover.clock.now(), DEFAULT_WAIT) } = demand;
  if (kind !== 'Urgent') await capacityOf(access, signal);
  const shares = sharesOf(demand, lastCapacityOf(region), settings.maxPods);
  const slot = { key: `region ${region.name}`, limit: Number.POSITIVE_INFINITY, shares, deadline };
  return mover.slots.run(slot, signal, work);
}
