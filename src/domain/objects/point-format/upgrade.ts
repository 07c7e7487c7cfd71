/**
 * Upgrades the manifest of an earlier release when it is read. Points are signed and can be locked, so the stored
 * bytes and their digest never change. Never change the strings: they describe stored data, not current messages. Pure.
 */
import type { PointManifest } from './point.ts';

const isExclusion = (warning: string): boolean => warning.startsWith('spec.resources excludes');

const isCutCycle = (warning: string): boolean =>
  /is ignored because it would create a cycle: |more likely dependencies are ignored$/.test(warning);

/** Sorts the `warnings` of such a point into the fields that newer points have for them. */
export function upgradeManifest(stored: PointManifest): PointManifest {
  const { warnings = [], orderWarnings = [] } = stored;
  const [exclusionWarnings, cutCycles] = [warnings.filter(isExclusion), warnings.filter(isCutCycle)];
  return {
    ...(exclusionWarnings.length > 0 && { exclusionWarnings }),
    ...stored,
    ...(cutCycles.length > 0 && {
      warnings: warnings.filter((warning) => !isCutCycle(warning)),
      orderWarnings: [...orderWarnings, ...cutCycles],
    }),
  };
}
