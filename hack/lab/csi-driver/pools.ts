/** Each zone has a thickly provisioned pool, in which volumes and snapshots occupy their full size. */
import { z } from 'zod';
import type { Deps, Handlers } from './deps.ts';
import { CsiError } from './errors.ts';
import type { Volume } from './state.ts';

const topologySchema = z.object({ segments: z.record(z.string(), z.string()) });
export const requirementsSchema = z
  .object({ requisite: z.array(topologySchema), preferred: z.array(topologySchema) })
  .nullish();
const capacitySchema = z.object({ accessible_topology: topologySchema.nullish() });

export const poolHandlers = (deps: Deps): Handlers => ({
  GetCapacity: async (request) => {
    const zone = capacitySchema.parse(request).accessible_topology?.segments[deps.topology?.label ?? ''];
    return { available_capacity: Math.max(0, freeBytes(deps, zone)) };
  },
});

/** @throws CsiError if the request allows no zone that can have the volume */
export function chooseZone(
  { topology, backend, faults }: Deps,
  requirements: z.infer<typeof requirementsSchema>,
  source: Volume['source'],
): string | undefined {
  if (topology === undefined || topology.value !== undefined) return topology?.value;
  const { preferred = [], requisite = [] } = requirements ?? {};
  const allowed = [...preferred, ...requisite].flatMap(({ segments }) => segments[topology.label] ?? []);
  if (allowed.length === 0) throw new CsiError('INVALID_ARGUMENT', `the request has no ${topology.label}`);
  if (source === undefined || faults().localSnapshots !== true) return allowed[0];
  const { zone } =
    ('snapshot' in source
      ? backend.snapshots.get(source.snapshot.snapshot_id)
      : backend.volumes.get(source.volume.volume_id)) ?? {};
  if (zone !== undefined && !allowed.includes(zone))
    throw new CsiError('INVALID_ARGUMENT', `the source can be restored only in ${zone}`);
  return zone ?? allowed[0];
}

function freeBytes({ backend, faults }: Deps, zone: string | undefined): number {
  return [...backend.volumes.list(), ...backend.snapshots.list()]
    .filter((entry) => entry.zone === zone)
    .reduce((free, { sizeBytes }) => free - sizeBytes, faults().poolBytes ?? Number.MAX_SAFE_INTEGER);
}

/** Runs `store` if the pools have room for all of `needs`. @throws CsiError 'RESOURCE_EXHAUSTED' */
export function withSpace<T>(
  deps: Deps,
  needs: readonly Pick<Volume, 'zone' | 'sizeBytes'>[],
  store: () => Promise<T>,
): Promise<T> {
  if (deps.faults().poolBytes === undefined) return store();
  // An entry counts only once it is published, so concurrent requests would all see the same free space.
  return deps.withLock('pools', async () => {
    for (const { zone } of needs) {
      const needed = needs.reduce((sum, one) => (one.zone === zone ? sum + one.sizeBytes : sum), 0);
      if (needed > freeBytes(deps, zone))
        throw new CsiError('RESOURCE_EXHAUSTED', `the pool has no room for ${needed} bytes`);
    }
    return store();
  });
}
