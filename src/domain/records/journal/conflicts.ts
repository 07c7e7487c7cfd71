/**
 * Determines which units are blocked by conflicting objects. A conflict blocks its own unit and the dependent units,
 * never the whole execution. A foreign Service or workload with the same name suggests that another copy of the
 * application runs in that namespace, and restored workloads might write to its database. In such a namespace,
 * everything except inert objects is held back. Pure.
 */
import { numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { isPassive } from '../../graph/ordering/units.ts';
import { kindOf } from '../../objects/kinds.ts';
import { podTemplatesOf, WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import type { PointView } from '../../objects/point-format/point.ts';

/** A conflict that waiting cannot resolve. */
export interface PermanentConflict {
  readonly kind: 'foreign' | 'refused';
  readonly key: string;
  /** The message includes the remedy. */
  readonly message: string;
}

/** The reasons why units cannot be restored, by unit ID. */
export interface Conflicts {
  /** Units that contain a conflicting object. */
  readonly failed: ReadonlyMap<string, string>;
  /** Units that are held back only because their namespace has a foreign Service or workload. */
  readonly held: ReadonlyMap<string, string>;
}

/** @param point transformed for the recovery region, whose name is `target` */
export function conflictsOf(
  conflicts: readonly PermanentConflict[],
  point: PointView<'units'>,
  target: string,
): Conflicts {
  const messages = new Map(conflicts.map(({ key, message }) => [key, message]));
  const taken = new Map<string, string>();
  for (const { kind, key } of conflicts) {
    const object = point.object(key);
    const { namespace } = object?.metadata ?? {};
    if (kind === 'foreign' && namespace !== undefined && isServiceOrWorkload(object) && !taken.has(namespace))
      taken.set(namespace, key);
  }
  const failed = new Map<string, string>();
  const held = new Map<string, string>();
  for (const { id, objects } of point.manifest.units) {
    const own = objects.flatMap((key) => messages.get(key) ?? []);
    const members = objects.flatMap((key) => point.object(key) ?? []);
    // A unit of unrelated objects is not failed here, so that its step can still restore the other objects.
    if (own.length > 0 && !members.every(isPassive))
      failed.set(id, own.slice(0, MAX_LISTED_CONFLICTS).join('; '));
    else {
      const place = members.find((object) => !isInert(object) && taken.has(object.metadata.namespace ?? ''));
      const { namespace = '' } = place?.metadata ?? {};
      const key = taken.get(namespace);
      if (key !== undefined) held.set(id, describeHeld(key, namespace, target));
    }
  }
  return { failed, held };
}

/** The number of conflicts that the message of one step lists. */
const MAX_LISTED_CONFLICTS = 3;

const describeHeld = (key: string, namespace: string, target: string): string =>
  `not started: ${key} in ${target} belongs to another owner, and workloads restored in ${namespace} might use it. Restore into another namespace with namespaces in spec.replication.transforms or, if it is safe to use, list it in spec.leaveOut of another DRExecution`;

/** The spec fields in which custom resources commonly set their number of Pods. */
const REPLICA_FIELDS: readonly string[] = ['replicas', 'instances', 'members'];

/** Whether the object can serve clients: a Service, or anything that runs Pods. */
export function isServiceOrWorkload(object: KubeObject | undefined): boolean {
  if (object === undefined) return false;
  const kind = kindOf(object);
  if (kind === 'Service' || WORKLOAD_KINDS.includes(kind) || podTemplatesOf(object).length > 0) return true;
  return REPLICA_FIELDS.some((field) => numberAt(object, 'spec', field) !== undefined);
}

/** Kinds that neither run anything nor affect existing objects. */
const INERT_KINDS: ReadonlySet<string> = new Set([
  'ConfigMap',
  'Namespace',
  'PersistentVolumeClaim',
  'Role.rbac.authorization.k8s.io',
  'RoleBinding.rbac.authorization.k8s.io',
  'Secret',
  'ServiceAccount',
]);

export const isInert = (object: KubeObject): boolean => INERT_KINDS.has(kindOf(object));
