/** Decides whether a passed DR test counts for a region. The console bundles this, so it must not need Node.js. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';

/** A test shows nothing about another region than the one that it ran in. */
export const provenAtIn = (
  region: string | undefined,
  proven: DRScenarioStatus['proven'],
): string | undefined =>
  region === undefined || (proven?.region ?? region) === region ? proven?.at : undefined;
