/**
 * The final capture of a planned move sees a stopped application, and keeps the baselines of the previous point. An
 * improvement is what the move saw of an object just before it stopped it, where that outdates the baseline. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Improvement } from '../../api/v1alpha1/dr-execution-report.ts';
import { counted } from '../base/counted.ts';
import { type ObservedReadiness, type ReadinessBaseline, rank } from './baseline.ts';

/** Whether a restore would expect less of the object than its spec asks for. */
export const canImprove = ({ stood, ran }: ReadinessBaseline): boolean =>
  stood !== undefined || ran !== undefined;

/** @returns undefined if the baseline still holds */
export function improvementOf(
  key: string,
  before: ReadinessBaseline,
  { stood, ran }: Pick<ObservedReadiness, 'stood' | 'ran'>,
): Improvement | undefined {
  const isBetter = rank(stood) > rank(before.stood);
  // Without an available Pod, nothing shows which template works.
  const rolledOut =
    before.ran !== undefined &&
    stood?.available !== 0 &&
    !isDeepStrictEqual([ran?.template, ran?.replicas], [before.ran.template, before.ran.replicas]);
  if (!isBetter && !rolledOut) return undefined;
  return {
    key,
    ...(isBetter && (stood === undefined ? { ready: true } : { available: stood.available })),
    ...(rolledOut && { rolledOut }),
  };
}

/** @param baselines by refKey */
export function withImprovements(
  baselines: ReadonlyMap<string, ReadinessBaseline>,
  improvements: readonly Improvement[] = [],
): ReadonlyMap<string, ReadinessBaseline> {
  if (improvements.length === 0) return baselines;
  const improved = new Map(baselines);
  for (const { key, ready, available = 0, rolledOut } of improvements) {
    const before = baselines.get(key);
    if (before === undefined) continue;
    const seen = ready ? undefined : { message: `${counted(available, 'replica')} available`, available };
    const stood = rank(seen) > rank(before.stood) ? seen : before.stood;
    improved.set(key, { ...before, stood, ran: rolledOut ? undefined : before.ran });
  }
  return improved;
}
