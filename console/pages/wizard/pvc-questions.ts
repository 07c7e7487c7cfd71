/** The PVCs that are not protected unless the user decides something, and the spec that records the answers. Pure. */
import type { VolumeStatus, VolumesSpec } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { isLiveCopyAllowed, pvcNameFromKey } from '../../../src/domain/data/volumes/unprotected.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';

export type Answer = 'LiveCopy' | 'Exclude' | 'Later';

export interface Question {
  /** `namespace/name`. */
  readonly pvc: string;
  /** Why its data cannot be copied. Undefined if it can, but only while it is in use. */
  readonly obstacle: string | undefined;
  readonly answer: Answer | undefined;
}

/** @param before the scenario being edited, which need not answer again for the PVCs that it has */
export function questionsOf(
  previewed: readonly VolumeStatus[],
  answers: Readonly<Record<string, Answer>>,
  before: ScenarioObject | undefined,
): readonly Question[] {
  return previewed.flatMap((preview) => {
    // A capture knows the hooks and databases, which a preview does not run.
    const known = before?.status.volumes?.find(({ claim }) => claim === preview.claim);
    const { claim, strategy, reason, hasData, consistency, database } = known ?? preview;
    const pvc = pvcNameFromKey(claim);
    const isAllowed = before !== undefined && isLiveCopyAllowed(pvc, before.spec.replication, 'Files');
    const isLive = consistency === 'None' && database === undefined && !isAllowed;
    const isUncopied = known === undefined && strategy === 'Exclude' && hasData !== false;
    const answer = answers[pvc] ?? (known && 'Later');
    return isLive || isUncopied ? { pvc, obstacle: isLive ? undefined : reason, answer } : [];
  });
}

/** @returns undefined if the answers change nothing */
export function volumesSpecOf(
  questions: readonly Question[],
  before: VolumesSpec | undefined,
): Partial<VolumesSpec> | undefined {
  const answered = (wanted: Answer) =>
    questions.filter(({ answer }) => answer === wanted).map(({ pvc }) => pvc);
  const [live, excluded] = [answered('LiveCopy'), answered('Exclude')];
  if (live.length + excluded.length === 0) return undefined;
  const allowLiveCopy = [...(before?.mover?.allowLiveCopy ?? []), ...live];
  // The first matching entry wins.
  const claims = [
    ...excluded.map((claim) => ({ claim, strategy: 'Exclude' as const })),
    ...(before?.claims ?? []).filter(({ claim }) => !excluded.includes(claim)),
  ];
  return {
    ...before,
    ...(excluded.length > 0 && { claims }),
    ...(live.length > 0 && { mover: { ...before?.mover, allowLiveCopy } }),
  };
}
