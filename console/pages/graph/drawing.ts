/** The geometry of a graph diagram, in pixels. Separate from the layout code, which is loaded on demand. Pure. */
import type { Box } from './sketch.ts';

interface Spot {
  readonly x: number;
  readonly y: number;
}

/** `x` and `y` are those of the upper left corner. */
export interface Area extends Spot {
  readonly width: number;
  readonly height: number;
}
export interface Placed extends Box, Area {
  /** The area of the box's frame, or of the box itself if it has none. Edges end here. */
  readonly outer: Area;
}
export interface Drawing extends Pick<Area, 'width' | 'height'> {
  readonly boxes: readonly Placed[];
  readonly frames: readonly (Area & { readonly title: string })[];
  readonly lines: readonly { readonly path: string; readonly isOnLongestPath: boolean }[];
}

/** The size of a unit or a collapsed namespace. It must match graph.css. */
export const BOX = { width: 176, height: 42 } as const;

/** An SVG path from the right side of `from` to the left side of `to`. @param past waypoints around other boxes */
export function link(from: Area, to: Area, past: readonly Spot[] = []): string {
  const start: Spot = { x: from.x + from.width, y: from.y + from.height / 2 };
  // The curve is horizontal at each point, so it has no corners.
  const curves = [...past, { x: to.x, y: to.y + to.height / 2 }].map(({ x, y }, i) => {
    const before = past[i - 1] ?? start;
    const middle = (before.x + x) / 2;
    return `C${middle},${before.y} ${middle},${y} ${x},${y}`;
  });
  return `M${start.x},${start.y}${curves.join('')}`;
}

const DIRECTIONS: Readonly<Partial<Record<string, readonly [x: number, y: number]>>> = {
  ArrowRight: [1, 0],
  ArrowLeft: [-1, 0],
  ArrowDown: [0, 1],
  ArrowUp: [0, -1],
};

/** Sideways distance costs more than forward distance, because users expect to stay in their row or column. */
const SIDEWAYS_WEIGHT = 3;

/**
 * Finds the box that an arrow key moves to in a diagram.
 * @returns the index of the box, or undefined if the key is not an arrow or no box lies in that direction
 */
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
