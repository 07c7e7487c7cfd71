/** Checks that the demo holds its own RPO, by sampling the operator's metrics. */
import { setTimeout as pause } from 'node:timers/promises';

const SAMPLE_MS = 1000;

export interface ObservedRpo {
  readonly targetSeconds: number;
  /** The greatest age of the newest recovery point. */
  readonly worstSeconds: number;
}

function sampleOf(metrics: string, kind: 'target' | 'current'): number[] {
  const labels = ['antipode_rpo_seconds{', 'scenario="dr/shop"', `kind="${kind}"`];
  return metrics
    .split('\n')
    .filter((line) => labels.every((label) => line.includes(label)))
    .map((line) => Number(line.split(' ').at(-1)));
}

/**
 * Samples the shop's RPO until `work` has ended.
 * @param metrics yields an empty text if the metrics cannot be read at the moment
 * @returns undefined if no sample had the shop
 */
export async function observeRpo(
  metrics: () => Promise<string>,
  work: Promise<unknown>,
): Promise<ObservedRpo | undefined> {
  const ended = work.then(() => true);
  const [ages, targets]: [number[], number[]] = [[], []];
  for (let hasEnded = false; !hasEnded;) {
    // If the work fails during a sample, its error must already have a handler.
    const [text, result] = await Promise.all([metrics(), Promise.race([ended, pause(SAMPLE_MS, false)])]);
    ages.push(...sampleOf(text, 'current'));
    targets.push(...sampleOf(text, 'target'));
    hasEnded = result;
  }
  const [targetSeconds] = targets;
  return targetSeconds === undefined || ages.length === 0
    ? undefined
    : { targetSeconds, worstSeconds: Math.max(...ages) };
}

/** @param lostSeconds the data loss in the failover's report */
export function describeRpo(observed: ObservedRpo | undefined, lostSeconds: number): string {
  if (observed === undefined)
    return "The RPO was NOT checked, because the operator's metrics lacked the shop.";
  const { targetSeconds, worstSeconds } = observed;
  const result = Math.max(worstSeconds, lostSeconds) <= targetSeconds ? 'held' : 'was MISSED';
  return `The RPO of ${targetSeconds} s ${result}. Before the outage, the newest recovery point was up to ${Math.ceil(worstSeconds)} s old.`;
}
