/** The four replication services as one object, for tests that capture, read and restore with the same instance. */

import type { Engine } from '../../src/replication/engine.ts';
import { type NativeEngineDeps, nativeServices } from '../../src/replication/native.ts';
import type { Mover, Points, Restorer, Services } from '../../src/replication/services.ts';
import { UnexpectedCallError } from './region.ts';
import { withTestKey } from './store/keyring.ts';

export type AllServices = Engine & Points & Restorer & Mover;

export function nativeEngine(deps: NativeEngineDeps): AllServices {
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
