/** Plans and describes a Restore that replaces the data of existing PVCs, copies one, or puts files back. Pure. */
import { parseRefKey } from '../../api/object.ts';
import type { DRExecutionSpec, DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { firstFew } from '../base/first-few.ts';
import { companionsOf } from '../data/databases/consistency-groups.ts';
import { isCopied } from '../data/volumes/storage.ts';
import { pvcNameFromKey } from '../data/volumes/unprotected.ts';
import type { PointManifest } from '../objects/point-format/point.ts';
import type { ExecutionPlan } from '../records/journal/plan-kind.ts';
import { recaptureStart } from '../records/journal/restore-frame.ts';
import { hasBegun, hasSucceeded } from '../records/journal/rollback.ts';
import { pendingStep, type StepKind, subjectOf } from '../records/journal/step-kinds.ts';
import type { ExecutionObject, ScenarioObject } from '../records/scenario/facts.ts';

type PvcRequest = Pick<DRExecutionSpec, 'inPlace' | 'copyTo' | 'path' | 'undo'>;

export const restoresPvcData = ({ inPlace, copyTo, path }: PvcRequest): boolean =>
  inPlace === true || (copyTo ?? path) !== undefined;

/** Its record in the region must fit into one ConfigMap. */
const MAX_PVCS = 64;

/** @returns why the files of an object cannot be read from the point, with the alternative */
export function whyNoFiles(key: string, { name, volumes = [] }: PointManifest): string | undefined {
  if (parseRefKey(key)?.kind !== 'PersistentVolumeClaim') return `${key} is not a PVC: restore it separately`;
  const volume = volumes.find(({ claim }) => claim === key);
  if (volume?.restic !== undefined) return undefined;
  if (volume !== undefined && isCopied(volume))
    return `${key} is replicated with ${volume.strategy}, and only the mover supports this. Read its data in a copy of the application instead: kubectl dr test --point ${name} --keep-for 4h`;
  const copied = volumes.filter(isCopied).map(({ claim }) => pvcNameFromKey(claim));
  return `recovery point ${name} has no data of ${key}. PVCs with data: ${firstFew(copied, 10) || 'none'}`;
}

/**
 * The missing PVCs are not added automatically, because the user has not agreed to replace their data.
 * @param manifest with all the PVCs that the scenario can restore
 */
export function whyNotWholeDatabase(
  { inPlace, undo }: PvcRequest,
  keys: readonly string[],
  { volumes = [] }: Pick<PointManifest, 'volumes'>,
): string | undefined {
  if (inPlace !== true || undo !== undefined) return undefined;
  const missing = companionsOf(keys, volumes).filter(({ restic }) => restic !== undefined);
  // A larger database can only be restored in parts.
  if (missing.length === 0 || keys.length + missing.length > MAX_PVCS) return undefined;
  const names = missing.map(({ claim }) => `pvc/${pvcNameFromKey(claim)}`).join(' ');
  return `spec.objects has only some PVCs of a database, which would not match the others. To read one of them, use --copy-to. To restore the database, add: ${names}`;
}

/** @returns the steps, or why there are none */
export function pvcRestoreSteps(
  { inPlace, path, undo }: PvcRequest,
  keys: readonly string[],
  manifest: PointManifest,
): readonly StepStatus[] | string {
  if (keys.length > MAX_PVCS)
    return `spec.objects has more than ${MAX_PVCS} PVCs: restore them in several executions`;
  const isSwappedBack = inPlace === true && undo !== undefined;
  const [problem] = keys.flatMap((key) =>
    isSwappedBack && key.startsWith('PersistentVolumeClaim/') ? [] : (whyNoFiles(key, manifest) ?? []),
  );
  if (path !== undefined && keys.length > 1) return 'spec.objects matches several PVCs: name exactly one';
  if (path !== undefined)
    return problem ?? [pendingStep('Prepare'), pendingStep('PutBack', keys[0]), pendingStep('Recapture')];
  const swapping: readonly StepKind[] = inPlace === true ? ['Stop', 'Swap', 'Start', 'Recapture'] : [];
  const fills = [...new Set(keys)].map((key) => pendingStep('Fill', key));
  return problem ?? [pendingStep('Prepare'), ...fills, ...swapping.map((kind) => pendingStep(kind))];
}

export const restoredPvcKeys = (steps: readonly StepStatus[] = []): readonly string[] =>
  steps.filter(({ kind }) => kind === 'Fill' || kind === 'PutBack').map(subjectOf);

/** The PVCs whose volume was replaced on request since a time, which is therefore no sign of a mistake. */
export const pvcsReplacedSince = (
  time: string,
  executions: readonly { readonly status: DRExecutionStatus }[],
): readonly string[] =>
  executions.flatMap(({ status }) => {
    const { steps = [], plan, findings } = status;
    const isSwapped = steps.some(
      ({ kind, phase, finishedAt = '' }) =>
        kind === 'Swap' && (phase === 'Running' || (phase === 'Succeeded' && finishedAt >= time)),
    );
    if (isSwapped) return restoredPvcKeys(steps);
    // A deleted PVC that is recreated from an older point has lost data, and no volume retains it.
    const hasLostNothing = recaptureStart({ status }) !== undefined && (plan?.pointCapturedAt ?? '') >= time;
    return (findings?.pvcs ?? [])
      .filter(({ kind }) => hasLostNothing && kind === 'proven')
      .map(({ claim }) => claim);
  });

/** Says which data the PVCs have after the execution has ended. */
export function describePvcRestore(
  { namespace, name, spec }: { readonly namespace: string; readonly name: string; readonly spec: PvcRequest },
  plan: ExecutionPlan,
  steps: readonly StepStatus[],
): string {
  const pvcs = firstFew(restoredPvcKeys(steps).map(pvcNameFromKey), 5);
  const data =
    spec.undo === undefined ? `the data of ${plan.recoveryPoint}` : `the data that ${spec.undo} replaced`;
  const undo = `kubectl dr undo ${name} -n ${namespace}`;
  if (spec.path !== undefined)
    return hasSucceeded(steps, 'PutBack')
      ? `${spec.path} in ${pvcs} has ${data}: ${steps.find(({ kind }) => kind === 'PutBack')?.message}. To undo this: ${undo}`
      : `${describeInterruption(steps)}${hasBegun(steps, 'PutBack') ? `. To undo those: ${undo}` : ''}`;
  if (spec.copyTo !== undefined)
    return hasSucceeded(steps, 'Fill')
      ? `restored ${data} as PVC ${spec.copyTo}, beside ${pvcs} in ${plan.recoveryRegion}. The copy is not protected until a workload mounts it; delete it when you are done`
      : `${pvcs} is unchanged`;
  if (hasSucceeded(steps, 'Swap'))
    return `restored ${data} into ${pvcs}. To get the replaced data back: ${undo}`;
  return hasSucceeded(steps, 'Start') || !hasBegun(steps, 'Stop')
    ? `the data of ${pvcs} is unchanged`
    : `the data of ${pvcs} is retained, but the Pods may still be stopped. kubectl dr status shows what keeps them from starting on the original volumes`;
}

/** Says what becomes of the PVCs if the execution ends early. The region's cleanup does the rest. */
export function describeInterruption(steps: readonly StepStatus[]): string {
  const pvcs = firstFew(restoredPvcKeys(steps).map(pvcNameFromKey), 5);
  if (hasBegun(steps, 'PutBack')) return `any files that were put back into ${pvcs} are whole`;
  if (!hasBegun(steps, 'Stop')) return `the data of ${pvcs} is unchanged`;
  if (!hasSucceeded(steps, 'Swap'))
    return `the swap is being rolled back, so ${pvcs} gets its original data back`;
  return hasSucceeded(steps, 'Start')
    ? `${pvcs} keeps the restored data`
    : `${pvcs} keeps the restored data if its Pods were already starting, and is rolled back otherwise`;
}

export function excludedPathWarnings(key: string, paths: readonly string[] = []): readonly string[] {
  const warning = `the restored volume of ${pvcNameFromKey(key)} lacks the excluded paths ${firstFew(paths, 10)}, which stay only on the original volume`;
  return paths.length === 0 ? [] : [warning];
}

/** What a user confirms before an in-place restore, or before any undo. */
export function inPlaceConsequences(
  { objects = [], path, undo }: Pick<DRExecutionSpec, 'objects' | 'path' | 'undo'>,
  { status }: Pick<ScenarioObject, 'status'>,
): readonly string[] {
  const pvcs = objects.map(pvcNameFromKey);
  if (path !== undefined)
    return [
      `the files that ${undo} replaced at ${path} in ${pvcs.join()} return, and those that it added are removed, even if they have changed since`,
      'other files stay, no Pod is stopped, and this can be undone too',
    ];
  const excluded = (status.volumes ?? [])
    .filter(({ claim }) => undo === undefined && pvcs.includes(pvcNameFromKey(claim)))
    .flatMap(({ claim, excludedPaths }) => excludedPathWarnings(claim, excludedPaths));
  const stem = (pvc: string): string => pvc.replace(/-\d+$/, '-');
  const others = (status.volumes ?? [])
    .map(({ claim }) => pvcNameFromKey(claim))
    .filter((pvc) => !pvcs.includes(pvc));
  const peers = others.filter((other) => pvcs.some((pvc) => stem(pvc) === stem(other)));
  const unrestored = `${firstFew(peers, 10)} is not restored. Members of a database cluster must be restored together`;
  return [
    `the Pods that use ${firstFew(pvcs, 10)} keep running until the data is ready, and are down while the volumes are swapped`,
    'the current data is kept until you release it, so that this can be undone',
    ...excluded.map((warning) => `warning: ${warning}`),
    ...(peers.length === 0 ? [] : [`warning: ${unrestored}`]),
  ];
}

/** @returns the request that undoes a restore of PVC data, or undefined if it has replaced nothing */
export function undoRequest(
  execution: Pick<ExecutionObject, 'name' | 'spec' | 'status'>,
): Pick<DRExecutionSpec, 'scenario' | 'kind' | 'objects' | 'inPlace' | 'path' | 'undo'> | undefined {
  const { name, spec, status } = execution;
  const { steps = [] } = status;
  const objects = [...restoredPvcKeys(steps)];
  const request = { scenario: spec.scenario, kind: 'Restore', objects, undo: name } as const;
  if (hasBegun(steps, 'PutBack')) return { ...request, path: spec.path };
  return hasSucceeded(steps, 'Swap') ? { ...request, inPlace: true } : undefined;
}
