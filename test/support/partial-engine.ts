/** A stub engine for tests. Any method that the test does not supply throws. */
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
