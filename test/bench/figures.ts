/** Checks measured figures against their limits, and prints them as a table. */

export interface Figure {
  readonly what: string;
  readonly value: number;
  readonly unit: 's' | 'ms' | 'MiB' | 'cores' | '/s' | 'x' | '';
  /** Undefined if the figure has no target. */
  readonly limit?: number;
}

/** False for a figure that is NaN, so a missing measurement fails. */
export const withinLimits = (figures: readonly Figure[]): boolean =>
  figures.every(({ value, limit = Infinity }) => value <= limit);

export function print(figures: readonly Figure[]): void {
  console.log(`\n${'figure'.padEnd(56)}${'measured'.padStart(12)}${'limit'.padStart(12)}`);
  for (const { what, value, unit, limit } of figures) {
    const mark = limit !== undefined && value > limit ? '  OVER LIMIT' : '';
    const shown = (number: string): string => `${number} ${unit}`.padStart(12);
    const promised = limit === undefined ? '' : shown(`${limit}`);
    console.log(
      `${what.padEnd(56)}${shown(value.toFixed(unit === 'cores' || unit === 'x' ? 2 : 1))}${promised}${mark}`,
    );
  }
}
