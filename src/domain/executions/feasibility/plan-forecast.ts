/** Predicts recovery times for a plan diff, so that the CLI and the console show the same figures. Pure. */
import type { Forecast } from '../../graph/diff/plan-diff.ts';
import type { Durations } from './durations.ts';
import { forecast } from './forecast.ts';

export function forecastFor(hostnames: readonly string[], durations: Durations): Forecast {
  return (units, edges) => {
    const { p50, p95, basis } = forecast({ units, edges, hostnames, durations });
    return { p50: p50.total, p95: p95.total, basis };
  };
}
