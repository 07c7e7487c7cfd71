/** Collects the details of one unit: its dependencies, its dependents and its objects. Pure. */
import { type Evidence, type GraphRecord, wavesOf } from '../../../src/domain/graph/render/record.ts';

export interface AboutUnit {
  readonly needs: GraphRecord['edges'];
  readonly neededBy: readonly string[];
  readonly objects: readonly string[];
  /** References from the unit's objects to objects that do not exist in the source region. */
  readonly lacks: readonly Evidence[];
  /** The earliest wave of every unit, starting at 1. */
  readonly waves: ReadonlyMap<string, number>;
}

export function aboutUnit(record: GraphRecord, id: string): AboutUnit {
  const objects = record.units.find((unit) => unit.id === id)?.objects ?? [];
  return {
    needs: record.edges.filter(({ from }) => from === id),
    neededBy: record.edges.filter(({ to }) => to === id).map(({ from }) => from),
    objects,
    lacks: record.dangling.filter(({ from }) => objects.includes(from)),
    waves: wavesOf(record),
  };
}
