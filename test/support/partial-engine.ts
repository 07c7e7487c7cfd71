/** For tests: an engine of which every call that a test did not give is an error. */
import type { Engine } from '../../src/replication/engine.ts';
import { UnexpectedCallError } from './region.ts';

export function partialEngine(calls: Partial<Engine>): Engine {
  const unexpected = (): never => {
    throw new UnexpectedCallError('a call to the engine that this test does not know');
  };
  return {
    capture: unexpected,
    survey: unexpected,
    verify: unexpected,
    points: unexpected,
    prune: unexpected,
    collectGarbage: unexpected,
    hold: unexpected,
    remove: unexpected,
    manifest: unexpected,
    open: unexpected,
    preflight: unexpected,
    rehearse: unexpected,
    restore: unexpected,
    prove: unexpected,
    maintainVolumes: unexpected,
    endStandby: unexpected,
    forget: unexpected,
    ...calls,
  };
}
