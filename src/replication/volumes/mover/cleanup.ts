/** Entry file: finds the temporary objects of all scenarios in a region by their labels, and removes them. */

import { at, definedFields, textAt } from '../../../api/fields.ts';
import { isPresent, type KubeObject } from '../../../api/object.ts';
import { PURPOSE_LABEL, RECOVERY_POINT_ANNOTATION, SCENARIO_LABEL } from '../../../api/ownership.ts';
import type { Instant } from '../../../domain/base/time.ts';
import type { Temporary } from '../../../domain/data/mover/leftovers.ts';
import { isWaitingPod, podState } from '../../../domain/data/mover/pod.ts';
import { abandonment } from '../../../domain/data/mover/staging-action.ts';
import { handOverStage, isSpent } from '../../../domain/data/mover/staging-state.ts';
import { isProvisioned, overlappingVolumes } from '../../../domain/data/volumes/folders.ts';
import { mayDelete } from '../../../domain/executions/deletion/may-delete.ts';
import { CHECK_NAMESPACE, MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import { claimNamesOf } from '../../../domain/objects/pod-template.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { type KindName, listOf, removeOne } from '../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PODS, PVCS } from '../../../system/kube/resource-types.ts';
import type { LateContents } from '../clean/late-contents.ts';
import {
  asScratch,
  contentNameOf,
  GROUPED,
  removeContent,
  removeObjects,
  SINGLE,
} from '../clean/remove-snapshots.ts';
import {
  ALIAS_LABEL,
  ASIDE_LABEL,
  CONTENT,
  GROUP,
  GROUP_CONTENT,
  MOVER_INPUT_LABEL,
  MOVER_LABEL,
  SNAPSHOT,
} from '../kinds.ts';
import { deleteVolume } from '../persistent-volumes.ts';
import { lacksTask } from '../task-pods.ts';
import { CLONE_SUFFIX } from './marks.ts';
import { removeClaim, removeMoverObjects } from './remove.ts';
import { abandon, observeHandOver } from './staging/hand-over.ts';
import { recordUnattendedFill } from './staging/set-aside.ts';
import { handOversIn } from './staging/staging.ts';

export interface FoundTemporary extends Omit<Temporary, 'owner'> {
  readonly object: KubeObject;
  readonly purpose: string;
  /** The value of its scenario label. */
  readonly scenario: string;
}

const RUNS = ['backup', 'reader', 'prune', 'read-back'];
const labelSelector = `${PURPOSE_LABEL} in (${[...RUNS, 'bucket', 'check', 'restore', 'staging'].join(',')})`;

/** In the order of removal. Tenants can set labels, so only snapshots are looked for in their namespaces. */
const PLACES: readonly (readonly [KindName, Parameters<typeof listOf>[2]])[] = [
  [PODS, { namespace: MOVER_NAMESPACE, labelSelector }],
  ...[PVCS, SNAPSHOT].flatMap((kind) =>
    [MOVER_NAMESPACE, CHECK_NAMESPACE].map((namespace) => [kind, { namespace, labelSelector }] as const),
  ),
  ...[PERSISTENT_VOLUMES, CONTENT, GROUP_CONTENT].map((kind) => [kind, { labelSelector }] as const),
  ...[GROUP, SNAPSHOT, GROUP_CONTENT, CONTENT].map(
    (kind) => [kind, { labelSelector: `${PURPOSE_LABEL}=point,${MOVER_INPUT_LABEL}=true` }] as const,
  ),
];

const labelOf = ({ metadata }: KubeObject, label: string): string => metadata.labels?.[label] ?? '';

/** The objects of a run share their name. The aliases of a fill or a reader have other names than its Pod. */
const workOf = (object: KubeObject): string =>
  ['staging', 'reader'].includes(labelOf(object, PURPOSE_LABEL))
    ? `${labelOf(object, SCENARIO_LABEL)} ${labelOf(object, MOVER_LABEL)}`
    : object.metadata.name;

/** It belongs to the application, although its marks were not removed. */
const isDelivered = (object: KubeObject): boolean =>
  object.kind === PERSISTENT_VOLUMES.kind && handOverStage(object, undefined).kind === 'Delivered';

/** On a lost node it never ends, and would keep the disk attached after the application's Pod is deleted by force. */
const isStoppingReader = (object: KubeObject): boolean =>
  isWaitingPod(object) && labelOf(object, PURPOSE_LABEL) === 'reader' && !isPresent(object);

const familyOf = ({ kind }: KubeObject) =>
  kind === GROUP.kind || kind === GROUP_CONTENT.kind ? GROUPED : SINGLE;

/** The content of a snapshot for the mover. It is retained, so it outlives the application's namespace. */
const isInputContent = (object: KubeObject): boolean =>
  object.kind === familyOf(object).content.kind && labelOf(object, PURPOSE_LABEL) === 'point';

const captureIn = (namespace: string | undefined, { metadata }: KubeObject): string =>
  `${namespace} ${metadata.annotations?.[RECOVERY_POINT_ANNOTATION]}`;

function roleOf(object: KubeObject): Temporary['role'] {
  if (isInputContent(object)) return 'run';
  const purpose = labelOf(object, PURPOSE_LABEL);
  const isAlias =
    labelOf(object, ALIAS_LABEL) !== '' ||
    textAt(object, 'spec', 'selector', 'matchLabels', ALIAS_LABEL) !== undefined;
  if (object.kind === PERSISTENT_VOLUMES.kind && !isAlias)
    return labelOf(object, ASIDE_LABEL) === '' ? 'hand-over' : 'set-aside';
  // It uploads a volume that was set aside, in either region.
  if (purpose === 'prune' && claimNamesOf(at(object, 'spec')).length > 0) return 'fill';
  if (purpose !== 'staging') return RUNS.includes(purpose) ? 'run' : 'input';
  return object.kind === PODS.kind || isAlias ? 'fill' : 'staging-volume';
}

/** @throws KubeError */
export async function findTemporaries(
  region: Cluster,
  signal: AbortSignal,
): Promise<readonly FoundTemporary[]> {
  const lists = await Promise.all(
    PLACES.map(([kind, options]) =>
      listOf(region, kind, options, signal).catch((error: unknown) => {
        // The region's chart does not enable the feature that creates this kind.
        if (error instanceof KubeError && error.denial === 'rbac' && kind !== PODS) return [];
        throw error;
      }),
    ),
  );
  const objects = lists
    .flat()
    .filter((one) => (isPresent(one) || isStoppingReader(one)) && !isDelivered(one));
  const pods = new Map<string, Temporary['pod']>();
  for (const pod of objects.filter((one) => one.kind === PODS.kind && isPresent(one)))
    if (pods.get(workOf(pod)) !== 'running' && !(await lacksTask(pod, region, signal)))
      pods.set(workOf(pod), podState(pod).kind);
  const snapshots = lists.flat().filter((one) => one.kind === familyOf(one).snapshot.kind);
  const bound = new Set(snapshots.map((one) => contentNameOf(one, familyOf(one))));
  // The snapshots of a group's members have none of our labels, so the group stands for them.
  const grouped = new Set(
    snapshots.flatMap((one) => (one.kind === GROUP.kind ? captureIn(one.metadata.namespace, one) : [])),
  );
  const copying = new Set(
    objects.flatMap((one) => (labelOf(one, PURPOSE_LABEL) === 'backup' ? labelOf(one, SCENARIO_LABEL) : [])),
  );
  // A content goes with its snapshot if it has one, and a copy in progress may still clone it.
  const isUsedContent = (object: KubeObject): boolean =>
    isInputContent(object) &&
    (bound.has(object.metadata.name) ||
      grouped.has(captureIn(textAt(object, 'spec', SINGLE.ref, 'namespace'), object)) ||
      copying.has(labelOf(object, SCENARIO_LABEL)));
  const claims = new Map(
    objects.filter(({ kind }) => kind === PVCS.kind).map((one) => [one.metadata.name, one]),
  );
  // A scenario looks at a waiting Pod only for its next task, which may be an hour away, or never come if its PVC is gone.
  const hasNoFill = (object: KubeObject): boolean => {
    const staged = claims.get(object.metadata.name);
    return staged === undefined ? isWaitingPod(object) : isSpent(object, staged);
  };
  return objects
    .filter((object) => !isUsedContent(object))
    .map((object) => ({
      object,
      purpose: labelOf(object, PURPOSE_LABEL),
      scenario: labelOf(object, SCENARIO_LABEL),
      role: hasNoFill(object) ? 'run' : roleOf(object),
      pod:
        isWaitingPod(object) && podState(object).kind === 'ended'
          ? 'ended'
          : (pods.get(workOf(object)) ?? 'none'),
    }));
}

/** A Pod's Secret is deleted with it. @throws KubeError */
export async function removeTemporary(
  { object, purpose }: FoundTemporary,
  { region, late, now }: { readonly region: Cluster; readonly late: LateContents; readonly now: Instant },
  signal: AbortSignal,
): Promise<void> {
  if (isInputContent(object)) return removeContent(asScratch(object), familyOf(object), region, signal);
  if (purpose === 'point') return removeObjects([asScratch(object)], familyOf(object), region, late, signal);
  if (object.kind === PVCS.kind) return removeClaim(object, region, signal);
  const byForce = definedFields({ uid: object.metadata.uid, gracePeriodSeconds: 0 });
  if (isStoppingReader(object)) return void (await region.remove(PODS, object.metadata, signal, byForce));
  if (object.kind === PODS.kind && purpose === 'staging')
    await recordUnattendedFill(object, region, now, signal);
  return removeOne(region, object, signal);
}

/** A CSI volume is named after the UID of the PVC that it was provisioned for. Any other was only bound to it. */
function isAbandonedClone(volume: KubeObject): boolean {
  const claim = (field: string): string => textAt(volume, 'spec', 'claimRef', field) ?? '';
  return (
    textAt(volume, 'status', 'phase') === 'Released' &&
    claim('namespace') === MOVER_NAMESPACE &&
    claim('name').endsWith(CLONE_SUFFIX) &&
    isProvisioned(volume) &&
    volume.metadata.name.endsWith(`-${claim('uid')}`)
  );
}

/** Provisioning continues after a PVC is deleted, and a Retain class then keeps the disk. @throws KubeError */
export async function removeAbandonedClones(region: Cluster, signal: AbortSignal): Promise<void> {
  const volumes = await listOf(region, PERSISTENT_VOLUMES, {}, signal);
  for (const volume of volumes.filter(isAbandonedClone)) {
    const mayHoldOtherData = overlappingVolumes(volume, volumes).length > 0;
    const verdict = mayDelete(volume, { kind: 'ScratchVolume', mayHoldOtherData });
    if (!verdict.isGranted) continue;
    await deleteVolume(verdict, region, signal).catch((error: unknown) => {
      // All scenarios sweep the same volumes.
      if (!(error instanceof KubeError && ['Conflict', 'NotFound'].includes(error.code))) throw error;
    });
  }
}

/** Removes staging volumes with their Pods, in whatever state they are. @throws KubeError */
export async function removeStaging(region: Cluster, selector: string, signal: AbortSignal): Promise<void> {
  for (const volume of await handOversIn(region, selector, signal))
    await abandon(abandonment(await observeHandOver(volume, region, signal)), region, signal);
  await removeMoverObjects(region, selector, signal);
}

/** Like {@link removeStaging}, but also deletes the data of volumes that their PVCs have released. @throws KubeError */
export async function discardStaging(region: Cluster, selector: string, signal: AbortSignal): Promise<void> {
  for (const volume of await handOversIn(region, selector, signal))
    if (textAt(volume, 'status', 'phase') === 'Released')
      await deleteVolume(mayDelete(volume, { kind: 'Scratch' }), region, signal);
  await removeStaging(region, selector, signal);
}
