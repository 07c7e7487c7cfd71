/** Announces the databases that may need an administrator after a restore. Pure. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import type { SpecAndStatus } from '../../records/scenario/facts.ts';
import { BUILT_IN_MANUAL_STEPS } from '../databases/built-in.ts';
import { withOwnProfiles } from '../databases/profiles.ts';

export function withManualStep(
  { replication }: DRScenarioSpec,
  volumes: DRScenarioStatus['volumes'],
): readonly DatabaseProfile[] {
  const used = new Set(volumes?.map(({ database }) => database?.profile));
  return withOwnProfiles(BUILT_IN_MANUAL_STEPS, replication.databases).filter(
    ({ name, manualStep = '' }) => used.has(name) && manualStep !== '',
  );
}

export const manualStepWarnings = ({ spec, status }: SpecAndStatus): readonly string[] =>
  withManualStep(status.acceptedSpec ?? spec, status.volumes).map(
    ({ name, manualStep }) => `${name} needs a manual step, which the predicted time excludes: ${manualStep}`,
  );
