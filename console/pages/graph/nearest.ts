/** Finds the box that an arrow key moves to in a diagram. Pure. */
import type { Spot } from './drawing.ts';

const DIRECTIONS: Readonly<Partial<Record<string, readonly [x: number, y: number]>>> = {
  ArrowRight: [1, 0],
  ArrowLeft: [-1, 0],
  ArrowDown: [0, 1],
  ArrowUp: [0, -1],
};

/** Sideways distance costs more than forward distance, because users expect to stay in their row or column. */
const SIDEWAYS_WEIGHT = 3;

/** @returns the index of the box, or undefined if the key is not an arrow or no box lies in that direction */
export function nearest(spots: readonly Spot[], from: number, key: string): number | undefined {
  const [direction, start] = [DIRECTIONS[key], spots[from]];
  if (direction === undefined || start === undefined) return undefined;
  const [x, y] = direction;
  const ahead = spots.flatMap((spot, i) => {
    const [dx, dy] = [spot.x - start.x, spot.y - start.y];
    const along = dx * x + dy * y;
    return along < 1 ? [] : [{ i, cost: along + SIDEWAYS_WEIGHT * Math.abs(dx * y + dy * x) }];
  });
  return ahead.toSorted((a, b) => a.cost - b.cost)[0]?.i;
}
