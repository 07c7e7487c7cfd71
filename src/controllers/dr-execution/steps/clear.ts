/** In a region where the application has run before, what is left of that makes way while the gate is still closed. */
import { parseRefKey } from '../../../api/object.ts';
import { counted } from '../../../domain/counted.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { clearingFor, clear as clearRegion } from '../../../fencing/divergence/clear.ts';
import { keptUntil } from '../../../fencing/divergence/kept-volumes.ts';
import { liveObjects } from '../../../fencing/divergence/objects.ts';
import { closeGate } from '../../../fencing/fence.ts';
import { type AtGate, gateStep } from './fencing.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { awaiting, describe, isObstacle, named } from './obstacle.ts';

export const clear = gateStep({
  side: 'to',
  stage: 'before',
  work: async (gate, context, signal) => {
    const closed = await closeGate(gate, gate.placement, gate.side, signal);
    return closed.kind === 'done'
      ? inRegion(context, signal, (restoring) => makeWay(gate, restoring, signal))
      : closed;
  },
});

/** @throws KubeError */
async function makeWay(gate: AtGate, context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { point, engine, identity, target, options, cache, world, deps } = context;
  const { namespaces } = gate.side;
  const clearing = clearingFor(point, cache.returning?.departed, namespaces);
  const until = keptUntil(world.acceptedSpec, deps.clock.now());
  const awaited = await clearRegion(gate, clearing, { point: point.manifest.name, until }, signal);
  if (awaited.length > 0) return { kind: 'waiting', message: named(awaited) };
  // Now: once the gate is open, whoever misses a claim makes it anew, empty.
  const there = await liveObjects(
    target,
    namespaces.map((name) => `Namespace/${name}`),
    signal,
  );
  const claims = clearing.replaced.filter((key) =>
    there.some(({ object }) => object.metadata.name === parseRefKey(key)?.namespace),
  );
  const outcomes =
    claims.length === 0 ? [] : await engine.restore(point, claims, identity, target, options, signal);
  // What waiting cannot help with fails the step of its unit, and all else goes on.
  const passing = outcomes.filter(isObstacle).filter(({ kind }) => kind !== 'foreign' && kind !== 'refused');
  if (passing.length > 0 && passing.every(({ kind }) => kind === 'awaited')) return awaiting(passing);
  if (passing.length > 0) return { kind: 'blocked', message: named(passing.map(describe)) };
  const stale = await liveObjects(target, clearing.stale, signal);
  const notes = [
    ...stale.map(
      ({ key }) =>
        `${key} keeps the old data that it has in ${target.name}, since the recovery point has none of it`,
    ),
    ...(cache.returning?.conflicts ?? []),
  ];
  const kept =
    claims.length === 0
      ? ''
      : `; ${counted(claims.length, 'claim')} made anew, former volumes are kept until ${until.slice(0, 10)}`;
  return { kind: 'done', message: `what was left in ${target.name} is at rest${kept}`, notes };
}
