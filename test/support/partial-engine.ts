/** A stub engine for tests. Its store has no unlisted points, and other methods throw unless the test supplies them. */
import type { Engine } from '../../src/replication/engine.ts';
import { UnexpectedCallError } from './region.ts';

export function partialEngine(calls: Partial<Engine>): Engine {
  const unexpected = (): never => {
    throw new UnexpectedCallError('unexpected call to the engine');
  };
  return {
    capture: unexpected,
    preview: unexpected,
    verify: unexpected,
    points: unexpected,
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
    forget: unexpected,
    ...calls,
  };
}
