/**
 * The dry-run result for one object: accepted, rejected with a reason, or not checkable yet. The last never counts as
 * accepted.
 */

import { textAt } from '../../../api/fields.ts';
import { type KubeObject, refKey } from '../../../api/object.ts';
import type { Finding, MissingDependency } from '../../../domain/records/scenario/feasibility-finding.ts';
import type { KubeError } from '../../../system/kube/errors.ts';
import type { OpenPoint } from '../../engine.ts';
import {
  blockerFromError,
  describeDeniedPermission,
  OBJECT_REFUSALS,
  type RestoreBlocker,
} from '../blockers.ts';

export interface ObjectDryRunResult {
  readonly key: string;
  readonly verdict: /** `newAs` is the plural resource name, set if the object does not exist in the target yet. */
    | { readonly kind: 'accepted'; readonly newAs?: string }
    | { readonly kind: 'refused' }
    | { readonly kind: 'not-rehearsed'; readonly why: string };
  /** Why the rules of its namespace could not be checked. */
  readonly doubt?: string | undefined;
  /** The spec of its template's Pod as the target would admit it. */
  readonly pod?: unknown;
  readonly findings: readonly Finding[];
  /** The notes that a restore would report, one sentence each. */
  readonly notes: readonly string[];
  /** What the restored object would not have as in the source. */
  readonly changes?: readonly MissingDependency[];
}

/** The result of one request: the target's verdict, or a blocker. */
export type DryRunAnswer =
  | (Exclude<ObjectDryRunResult['verdict'], { kind: 'refused' }> & {
      readonly note?: string | undefined;
      readonly written?: KubeObject | undefined;
    } & Pick<ObjectDryRunResult, 'doubt' | 'pod'>)
  | {
      readonly kind: 'obstacle';
      readonly obstacle: RestoreBlocker;
      readonly isImmutable?: true;
      readonly isUpdate?: true;
      readonly isOverQuota?: true;
    };

const NO_ROLE = 'the role it binds is part of the recovery';
const NO_SYSTEM_WRITES = 'the cluster denies it in kube-system';
const NO_DRY_RUN = 'an admission webhook does not support dry-run';
export const NOT_IN_POINT = 'it is not in the recovery point';
const NO_SERVICE_ACCOUNT = 'its namespace has no default ServiceAccount yet';
const INJECTED_TWICE = 'its recorded Pod has the sidecars that a webhook injects again';
const MODIFIED_CONCURRENTLY = 'it was modified during the dry run';

export const notChecked = (why: string): DryRunAnswer => ({ kind: 'not-rehearsed', why });

/**
 * Interprets the error from an object's dry run.
 * @throws KubeError `error` itself, if it concerns the server rather than the object
 */
export function explain(point: OpenPoint, key: string, object: KubeObject, error: KubeError): DryRunAnswer {
  if (isServerError(error)) throw error;
  if (/does not support dry run/i.test(error.message)) return notChecked(NO_DRY_RUN);
  // The ServiceAccount admission plugin returns this for a namespace that has only just been created.
  if (object.kind === 'Pod' && /error looking up service account/i.test(error.message))
    return notChecked(NO_SERVICE_ACCOUNT);
  if (object.kind === 'Pod' && error.message.includes('Duplicate value')) return notChecked(INJECTED_TWICE);
  if (error.code === 'NotFound' && bindsRoleOf(point, object)) return notChecked(NO_ROLE);
  if (error.code === 'Conflict' || error.code === 'AlreadyExists') return notChecked(MODIFIED_CONCURRENTLY);
  const note = describeDeniedPermission(key, point, error);
  if (note !== undefined) return { kind: 'not-rehearsed', why: NO_SYSTEM_WRITES, note };
  return {
    kind: 'obstacle',
    obstacle: blockerFromError(key, error),
    ...(error.unchangeable.length > 0 && { isImmutable: true }),
    ...(error.message.includes('exceeded quota') && { isOverQuota: true }),
  };
}

/** Whether every object would get the same error. If so, the object is not at fault and continuing is pointless. */
export function isServerError({ code, message }: KubeError): boolean {
  return code === 'Unavailable' ? !/webhook/i.test(message) : !OBJECT_REFUSALS.has(code);
}

const RBAC = 'rbac.authorization.k8s.io';

/** The API server can check a binding only once its role is there. */
function bindsRoleOf(point: OpenPoint, object: KubeObject): boolean {
  const kind = textAt(object, 'roleRef', 'kind');
  const name = textAt(object, 'roleRef', 'name');
  if (kind === undefined || name === undefined) return false;
  const { namespace } = object.metadata;
  const isClusterWide = kind === 'ClusterRole' || namespace === undefined;
  return (
    point.object(refKey({ group: RBAC, kind, name, ...(!isClusterWide && { namespace }) })) !== undefined
  );
}
