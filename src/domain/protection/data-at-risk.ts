/**
 * This file finds claims that would come back empty although nobody asked for
 * that: their data is neither in the newest verified point nor excluded on
 * purpose. The spec as it is now decides, so that a change made after the
 * capture counts at once.
 */
import type { DRScenarioSpec, DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import type { VolumesSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { counted } from '../counted.ts';
import { firstFew } from '../first-few.ts';
import { requestedStrategy } from '../volumes/requested-strategy.ts';
import { claimName, type Unprotected, unprotectedOf } from '../volumes/unprotected.ts';

/** Status says how the data of these claims is copied; they are sorted by that. */
export interface ClaimsOfPoint {
  /** The names are written as `namespace/name`. */
  readonly atRisk: readonly string[];
  /** So many have their data in the point. */
  readonly copied: number;
  /** Those of them that do not count as protected. */
  readonly unprotected: readonly Unprotected[];
}

export function claimsOf(
  { volumes = [] }: Pick<DRScenarioStatus, 'volumes'>,
  spec: Pick<DRScenarioSpec, 'replication' | 'recovery' | 'suspend'>,
): ClaimsOfPoint {
  const { replication } = spec;
  const missing = volumes.filter(({ strategy, hasData }) => strategy === 'Exclude' && hasData !== false);
  return {
    atRisk: missing
      .filter(({ claim }) => isDataRequested(claim, replication.volumes))
      .map(({ claim }) => claimName(claim)),
    copied: volumes.filter(({ strategy }) => strategy !== 'Exclude').length,
    unprotected: unprotectedOf(volumes, spec),
  };
}

/** Tells whether the data of a claim is to be copied. @param claim its refKey */
export const isDataRequested = (claim: string, spec: VolumesSpec): boolean =>
  requestedStrategy(claimName(claim), spec) !== 'Exclude';

/**
 * Says why no failover may start by itself, with the remedy; undefined when none would bring
 * back an empty claim that nobody asked for.
 */
export function emptyVolumes(atRisk: readonly string[] = [], spec: DRScenarioSpec): string | undefined {
  if (atRisk.length === 0 || spec.failover.allowEmptyVolumes) return undefined;
  return `${describeAtRisk(atRisk)}; see status.volumes for why, exclude in replication.volumes.claims what may be empty, or set failover.allowEmptyVolumes`;
}

export const describeAtRisk = (claims: readonly string[]): string =>
  `the data of ${counted(claims.length, 'volume claim')} is in no recovery point and would be lost: ${firstFew(claims, 5)}`;
