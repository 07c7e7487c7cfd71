/**
 * Earlier releases recorded some facts only in messages. These functions read the structured field, and fall back to
 * that text for objects and recovery points that those releases stored. This is the only module that may match on
 * Antipode's own messages. Never change the strings: they describe stored data, not current messages.
 */
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointManifest } from './point.ts';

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

export const exclusionWarningsOf = ({
  exclusionWarnings,
  warnings = [],
}: Pick<PointManifest, 'exclusionWarnings' | 'warnings'>): readonly string[] =>
  exclusionWarnings ?? warnings.filter((warning) => warning.startsWith('spec.resources excludes'));

const CUT_CYCLE = /is ignored because it would create a cycle: |more likely dependencies are ignored$/;

/** Omits the cut cycles, which newer points have in `orderWarnings`. */
export const recoveryWarningsOf = ({ warnings = [] }: Pick<PointManifest, 'warnings'>): readonly string[] =>
  warnings.filter((warning) => !CUT_CYCLE.test(warning));
