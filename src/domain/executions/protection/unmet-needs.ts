/**
 * Compares what the captured workloads need with what the capture has. It starts from the needs, so every way of
 * omitting an object is reported unless it is listed here as harmless. Pure.
 */
import { fieldsAt, numberAt } from '../../../api/fields.ts';
import { isPresent, type KubeObject, mainOwnerOf, type ObjectRef, refKey } from '../../../api/object.ts';
import { COPY_LABEL } from '../../../api/ownership.ts';
import { producerOf } from '../../graph/infer/operators.ts';
import { isSuppliedByCluster } from '../../graph/selection/cluster-supplied.ts';
import type { LeftOut, LeftOutReason } from '../../graph/types.ts';
import { needsOf } from '../../graph/workload-needs.ts';
import { cachedInventory } from '../../objects/inventory.ts';
import { type KindLookup, kindOf, ownerKey } from '../../objects/kinds.ts';
import { keepsPodsRunning, WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import type { PointObject } from '../../objects/point-format/point.ts';
import { hasTerminated } from '../../objects/status.ts';

type Baseline = Pick<PointObject, 'stood' | 'ran'>;

export interface Captured {
  readonly included: readonly KubeObject[];
  /** Every object that was listed in the source, by key. */
  readonly listed: ReadonlyMap<string, { readonly object: KubeObject }>;
  readonly leftOut: readonly LeftOut[];
  readonly baselines: ReadonlyMap<string, Baseline>;
  readonly excluded: (ref: ObjectRef) => boolean;
  readonly lookup: KindLookup;
}

/** The user has chosen these omissions, or the recovery region gets the object in another way. */
const HARMLESS: readonly LeftOutReason[] = ['ExcludedByUser', 'Replicated', 'ClusterOwned'];

/** @returns a sentence with the cause and the remedy for each object that is needed and not captured, sorted */
export function unmetNeeds(captured: Captured): string[] {
  const { included, listed, leftOut, baselines, excluded, lookup } = captured;
  const inventory = cachedInventory(included, lookup);
  const reasons = new Map(leftOut.map(({ key, reason }) => [key, reason]));
  const ofTemplates = [...inventory.objects].flatMap(([by, object]) =>
    needsOf(asRestored(object, baselines.get(by)), inventory).map(({ to, optional }) => ({
      by,
      to,
      mustExist: optional !== true && hasRun(object, baselines.get(by)),
    })),
  );
  // An operator can mount PVCs that no template names. It recreates its Pods' settings, but not their data.
  const ofPods = podsOfCaptured(inventory.objects, listed).flatMap(({ by, pod }) =>
    needsOf(pod, inventory)
      .filter(({ to }) => to.kind === 'PersistentVolumeClaim')
      .filter(({ to }) => reasons.get(refKey(to)) !== 'GeneratedByController')
      .map(({ to }) => ({ by, to, mustExist: false })),
  );
  const unmet = new Map<string, string>();
  for (const { by, to, mustExist } of [...ofTemplates, ...ofPods]) {
    const key = refKey(to);
    if (inventory.objects.has(key) || unmet.has(key) || excluded(to) || isSuppliedByCluster(to)) continue;
    const cause = causeOf(reasons.get(key), listed.get(key)?.object, mustExist);
    if (cause !== undefined && producerOf(key, inventory) === undefined)
      unmet.set(key, `${by} needs ${key}, which is not in the recovery point because ${cause}`);
  }
  return [...unmet.values()].toSorted();
}

function causeOf(
  reason: LeftOutReason | undefined,
  live: KubeObject | undefined,
  mustExist: boolean,
): string | undefined {
  if (reason === undefined && live !== undefined) return 'it is not selected: add it to spec.resources';
  if (reason === undefined)
    return mustExist
      ? 'the capture did not find it: restore or create it, and check that spec.resources selects it'
      : undefined;
  if (HARMLESS.includes(reason) || (reason === 'GeneratedByController' && isRegenerated(live)))
    return undefined;
  if (reason === 'BeingDeleted')
    return 'it or its owner is being deleted: let the deletion finish, then restore or create it';
  if (reason === 'NotReadable' || reason === 'AccessDenied')
    return "the operator may not read it: correct its RBAC permissions or the region's spec.access";
  return whyOmitted(reason, live?.metadata);
}

function whyOmitted(reason: LeftOutReason, metadata: KubeObject['metadata'] | undefined): string {
  if (metadata?.labels?.[COPY_LABEL] !== undefined)
    return `it is a restored copy: remove its label ${COPY_LABEL}`;
  return (metadata?.ownerReferences ?? []).length > 0
    ? 'its owner is not replicated: remove its ownerReferences'
    : `such objects are never replicated (${reason}): move its content to another object`;
}

/** A recreated Pod or Job does not bring back what the old one owned, except through the Secrets Store CSI driver. */
const isRegenerated = (live: KubeObject | undefined): boolean =>
  live?.metadata.labels?.['secrets-store.csi.k8s.io/managed'] !== undefined ||
  !(live?.metadata.ownerReferences ?? []).some(({ kind }) => ['Pod', 'Job', 'ReplicaSet'].includes(kind));

/** During a stuck rollout, a recovery starts the template that was running. */
const asRestored = (object: KubeObject, { ran }: Baseline = {}): KubeObject =>
  ran === undefined ? object : { ...object, spec: { ...fieldsAt(object, 'spec'), template: ran.template } };

/** A workload that does not run in the source loses nothing by a reference that is broken there too. */
const hasRun = (object: KubeObject, { stood }: Baseline = {}): boolean =>
  WORKLOAD_KINDS.includes(kindOf(object)) &&
  keepsPodsRunning(object) &&
  numberAt(object, 'status', 'desiredNumberScheduled') !== 0 &&
  (stood === undefined || (stood.available ?? 0) > 0);

/** The live Pods of the captured objects, each with the key of its nearest captured controller. */
export const podsOfCaptured = (captured: ReadonlyMap<string, unknown>, listed: Captured['listed']) =>
  [...listed.values()].flatMap(({ object: pod }) => {
    const by = isLivePod(pod) ? controllersOf(pod, listed).find((key) => captured.has(key)) : undefined;
    return by === undefined ? [] : { by, pod };
  });

const isLivePod = (object: KubeObject): boolean =>
  kindOf(object) === 'Pod' && !hasTerminated(object) && isPresent(object);

/** Nearest first. The depth is limited because owners can form a cycle. */
function controllersOf(object: KubeObject | undefined, listed: Captured['listed'], depth = 4): string[] {
  const owner = object && mainOwnerOf(object);
  if (object === undefined || owner === undefined || depth === 0) return [];
  const key = ownerKey(object, owner);
  return [key, ...controllersOf(listed.get(key)?.object, listed, depth - 1)];
}
