/** Finds in live objects what would keep a PVC from being replaced, or a Pod from starting again. Pure. */
import { arrayAt, at, fieldsAt, parseJson, textAt } from '../../api/fields.ts';
import { controllerOf, type KubeObject, objectKey, refKey } from '../../api/object.ts';
import { FIELD_MANAGER } from '../../api/ownership.ts';
import { firstFew } from '../base/first-few.ts';
import { parseQuantity } from '../base/quantity.ts';
import { canCatchUp, companionsOf } from '../data/databases/consistency-groups.ts';
import { isProvisioned } from '../data/volumes/folders.ts';
import { pvcNameFromKey } from '../data/volumes/unprotected.ts';
import { describeTracker, trackerOf } from '../graph/gitops/tracking.ts';
import { podInputs } from '../graph/infer/pods.ts';
import { ownerKey } from '../objects/kinds.ts';
import { LAST_APPLIED } from '../objects/labels.ts';
import { podTemplatesOf } from '../objects/pod-template.ts';
import type { PointVolume } from '../objects/point-format/point.ts';
import { describeFinding } from '../records/scenario/feasibility-finding.ts';

export const findingAbout = (object: KubeObject, message: string, remedy: string): readonly string[] => [
  describeFinding({ object: objectKey(object), message, remedy }),
];

const COPY_BACK = 'restore it with --copy-to, and copy the files back';

/** Why the PVC has to stay on its volume. */
export function whyBoundForGood(pvc: KubeObject, volume: KubeObject): readonly string[] {
  const { name } = volume.metadata;
  const leaves = `it would leave the static PersistentVolume ${name}, which keeps the current data for its other users`;
  if (!isProvisioned(volume)) return findingAbout(pvc, leaves, COPY_BACK);
  return declaresVolume(pvc, name)
    ? findingAbout(pvc, `its manifest sets spec.volumeName to ${name}, and would no longer apply`, COPY_BACK)
    : [];
}

function declaresVolume(pvc: KubeObject, name: string): boolean {
  const applied = pvc.metadata.annotations?.[LAST_APPLIED];
  return (
    textAt(parseJson(applied ?? ''), 'spec', 'volumeName') === name ||
    arrayAt(pvc, 'metadata', 'managedFields').some((entry) => {
      const manager = textAt(entry, 'manager') ?? '';
      const isDeployer = textAt(entry, 'operation') === 'Apply' || manager.startsWith('helm');
      const ownsField = at(entry, 'fieldsV1', 'f:spec', 'f:volumeName') !== undefined;
      return isDeployer && ownsField && !manager.startsWith(FIELD_MANAGER);
    })
  );
}

/**
 * Finds the recreated PVCs that would be older than the rest of their database. A former primary can make its replicas
 * drop their newer data, and data does not start with another log. A whole replica only has to catch up.
 * @param live the copies of the PVCs that exist and keep their current data
 */
export function partialDatabases(created: readonly PointVolume[], live: readonly PointVolume[]) {
  const found: Record<'problems' | 'warnings', string[]> = { problems: [], warnings: [] };
  for (const volume of created) {
    const newer = companionsOf([volume.claim], [volume, ...live]);
    if (newer.length === 0) continue;
    const names = newer.map(({ claim }) => pvcNameFromKey(claim));
    const text = `PVC ${pvcNameFromKey(volume.claim)} gets older data than ${firstFew(names, 3)} of the same database`;
    if (canCatchUp(volume, newer)) found.warnings.push(`${text}. Check that it catches up as a replica`);
    else
      found.problems.push(
        `${text}. Rebuild it from another member, or scale the database to zero, restore this PVC anyway, and then all of them with --in-place`,
      );
  }
  return found;
}

/** The keys of the objects that a running Pod can do without, but its replacement cannot. */
export function neededToRestart(pod: KubeObject): readonly string[] {
  const owner = controllerOf(pod);
  const inputs = podTemplatesOf(pod)
    .flatMap((template) => podInputs(pod, template))
    .flatMap(({ to, optional }) => (optional === true ? [] : refKey(to)));
  return [...(owner === undefined ? [] : [ownerKey(pod, owner)]), ...new Set(inputs.toSorted())];
}

/**
 * A full quota denies a second copy of an object, but admits its replacement. One that was lowered below its usage
 * denies both.
 * @param denial the API server's message, which names the quota and the exceeded resources
 */
export const fitsAfterDeletion = (denial: string, quotas: readonly KubeObject[]): boolean =>
  denial.includes('exceeded quota') &&
  quotas
    .filter(({ metadata }) => denial.includes(`quota: ${metadata.name},`))
    .every((quota) => {
      const amount = (...path: string[]): number => parseQuantity(textAt(quota, 'status', ...path)) ?? 0;
      return Object.keys(fieldsAt(quota, 'status', 'hard') ?? {})
        .filter((resource) => denial.includes(`${resource}=`))
        .every((resource) => amount('used', resource) <= amount('hard', resource));
    });

/** Helm alone changes nothing until its next upgrade. */
export function deployerWarnings(object: KubeObject): readonly string[] {
  const tracker = trackerOf(object);
  if (tracker === undefined || tracker.kind === 'Helm') return [];
  const message = `the ${describeTracker(tracker)} may undo the restore`;
  return findingAbout(object, message, 'suspend it, or revert the change in Git too');
}
