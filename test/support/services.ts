/** The four replication services as one object, for tests that capture, read and restore with the same instance. */

import type { Engine } from '../../src/replication/engine.ts';
import { type NativeEngineDeps, nativeServices } from '../../src/replication/native.ts';
import { clusterLimits } from '../../src/replication/restore/cluster-limits.ts';
import type { Mover, Points, Restorer, Services } from '../../src/replication/services.ts';
import type { MoverDeps } from '../../src/replication/volumes/mover/access.ts';
import { createTransfers } from '../../src/replication/volumes/transfers.ts';
import { unlimitedMemory } from '../../src/system/memory/size-limits.ts';
import { createSlots } from '../../src/system/runtime/slots.ts';
import type { Store } from '../../src/system/store/store.ts';
import { UnexpectedCallError } from './region.ts';
import { directoryStore } from './store/directory-store.ts';
import { withTestKey } from './store/keyring.ts';

export type AllServices = Engine & Points & Restorer & Mover;

/** The mover of a store in a directory. It starts no Pods. */
export const moverWithoutBucket = ({
  clock,
  log,
  store = directoryStore('/unused'),
}: Pick<MoverDeps, 'clock' | 'log'> & { readonly store?: Store }): MoverDeps => ({
  secrets: async () => undefined,
  random: () => 0,
  slots: createSlots(),
  transfers: createTransfers(clock, () => undefined),
  renewals: new Map(),
  autoscalingOf: () => undefined,
  store,
  bucket: undefined,
  clock,
  log,
});

/** By default it has no watches, no size limits, no objective cluster and no bucket. */
export function nativeEngine(
  given: Pick<NativeEngineDeps, 'store' | 'clock' | 'log'> & Partial<NativeEngineDeps>,
): AllServices {
  const defaults = { mirrors: undefined, memory: unlimitedMemory(), objective: undefined };
  const deps = {
    ...defaults,
    limits: clusterLimits(given.clock),
    mover: moverWithoutBucket(given),
    ...given,
  };
  const { engine, points, restorer, mover } = nativeServices({ ...deps, store: withTestKey(deps.store) });
  return { ...engine, ...points, ...restorer, ...mover };
}

/** Provides one object as each service in a controller's dependencies. */
export const servicesOf = <T>(all: T): Record<keyof Services, T> => ({
  engine: all,
  points: all,
  restorer: all,
  mover: all,
});

/** A stub. Its store has no unlisted points and no volumes. Other methods throw unless the test supplies them. */
export function partialEngine(calls: Partial<AllServices>): AllServices {
  const unexpected = (): never => {
    throw new UnexpectedCallError('unexpected call to the engine');
  };
  return {
    capture: unexpected,
    preview: unexpected,
    baselines: async () => undefined,
    verify: unexpected,
    list: unexpected,
    newerPoints: async () => ({ points: [] }),
    recordVerification: async () => undefined,
    prune: unexpected,
    collectGarbage: unexpected,
    hold: unexpected,
    remove: unexpected,
    manifest: unexpected,
    check: unexpected,
    open: unexpected,
    preflight: unexpected,
    dryRun: unexpected,
    restore: unexpected,
    verifyVolumes: unexpected,
    maintainVolumes: unexpected,
    removeStandby: unexpected,
    transferFields: async () => [],
    compareVolumes: async () => undefined,
    startMovers: async () => true,
    forget: unexpected,
    ...calls,
  };
}
