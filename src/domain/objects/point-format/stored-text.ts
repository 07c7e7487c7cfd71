/**
 * Earlier releases recorded some facts only in messages. These functions read the structured field, and fall back to
 * that text for the statuses that those releases stored. Only this module and upgrade.ts may match on Antipode's own
 * messages. Never change the strings: they describe stored data, not current messages.
 */
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';

type Report = NonNullable<DRExecutionStatus['report']>;

export const isLossGrowing = ({ lossIsGrowing, lost }: Pick<Report, 'lossIsGrowing' | 'lost'>): boolean =>
  lossIsGrowing ?? /\bgrowing\b/.test(lost);

export const isLossless = ({ lossless, lost }: Pick<Report, 'lossless' | 'lost'>): boolean =>
  lossless ?? lost === 'nothing';

export const emptyVolumeCount = ({ emptyVolumes, lost }: Pick<Report, 'emptyVolumes' | 'lost'>): number =>
  emptyVolumes ?? Number(/\b(\d+) claims?$/.exec(lost)?.[1] ?? 0);

/** The text in `spec.keep` that an administrator removes to confirm a mass deletion. */
export const massDeletionMarker = (vanished: DRScenarioStatus['vanished']): string =>
  vanished?.marker ?? 'deleted by mistake?';
