/**
 * What a finding about one object means for the recovery: which units would not
 * come back because of it, decided as a failover decides it. All others would.
 */
import { type ConflictingPoint, conflictsOf } from '../execution/conflicts.ts';
import { firstFew } from '../first-few.ts';
import { grouped } from '../graph/grouped.ts';
import type { PointManifest } from '../protection/point.ts';
import type { Finding } from './feasibility-finding.ts';

interface Point extends ConflictingPoint {
  readonly manifest: Pick<PointManifest, 'units' | 'edges'>;
}

/** Findings that say so; the others are counted in status, and nobody reads so many. */
const TOLD = 64;
/** Units that one finding names. */
const NAMED = 5;

/** @param region name of the recovery region */
export function withUnits(findings: readonly Finding[], point: Point, region: string): readonly Finding[] {
  const needing = grouped(point.manifest.edges, ({ to }) => to);
  return findings.map((finding, index) => {
    if (index >= TOLD) return finding;
    const { object: key, message, isForeign } = finding;
    const kind = isForeign === true ? 'foreign' : 'refused';
    const { failed, held } = conflictsOf([{ kind, key, message }], point, region);
    const stopped = new Set([...failed.keys(), ...held.keys()]);
    // A set is gone through to its end, whatever is added meanwhile.
    for (const unit of stopped) for (const { from } of needing.get(unit) ?? []) stopped.add(from);
    if (stopped.size === 0) return finding;
    return { ...finding, message: `${message}; not recovered then: ${firstFew([...stopped], NAMED)}` };
  });
}
