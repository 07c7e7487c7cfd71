/**
 * What the target answers about one object of a point: yes, no and why, or that
 * it cannot be asked yet, which is never a yes.
 */
import { textAt } from '../../../api/fields.ts';
import { type KubeObject, refKey } from '../../../api/object.ts';
import type { Finding } from '../../../domain/feasibility/feasibility-finding.ts';
import type { KubeError } from '../../../kube/errors.ts';
import type { OpenPoint } from '../../engine.ts';
import { type Obstacle, obstacleOf } from '../obstacles.ts';

export interface ObjectAnswer {
  readonly key: string;
  readonly verdict: /** `newAs`: the target has none yet; plural name of its kind there. */
    | { readonly kind: 'accepted'; readonly newAs: string | undefined }
    | { readonly kind: 'refused' }
    | { readonly kind: 'not-rehearsed'; readonly why: string };
  readonly findings: readonly Finding[];
  /** What a restore would note of it, a sentence each. */
  readonly notes: readonly string[];
}

type Verdict = ObjectAnswer['verdict'];
/** What one question brought: the target's answer, or what stands in the way. */
export type Answer =
  | (Exclude<Verdict, { kind: 'refused' }> & { readonly note?: string | undefined })
  | { readonly kind: 'obstacle'; readonly obstacle: Obstacle };

export const NO_NAMESPACE = 'namespace does not exist yet';
export const NO_DEFINITION = 'the definition of its kind is part of the recovery';
const NO_ROLE = 'the role it binds is part of the recovery';
const NO_DRY_RUN = 'an admission webhook does not support dry-run';
export const NOT_IN_POINT = 'it is not in the recovery point';
const NO_ACCOUNT = 'its namespace has no default ServiceAccount yet';
const CHANGED_MEANWHILE = 'it was being changed at that moment';

export const notRehearsed = (why: string): Answer => ({ kind: 'not-rehearsed', why });

/**
 * What a refusal says of an object that was tried.
 * @throws KubeError `error` itself when it says nothing of the object
 */
export function explain(point: OpenPoint, key: string, object: KubeObject, error: KubeError): Answer {
  if (isAboutTheServer(error)) throw error;
  if (/does not support dry run/i.test(error.message)) return notRehearsed(NO_DRY_RUN);
  // Of a namespace that was made a moment ago. Words of the ServiceAccount admission plugin.
  if (object.kind === 'Pod' && /error looking up service account/i.test(error.message))
    return notRehearsed(NO_ACCOUNT);
  if (error.code === 'NotFound' && bindsRoleOf(point, object)) return notRehearsed(NO_ROLE);
  if (error.code === 'Conflict' || error.code === 'AlreadyExists') return notRehearsed(CHANGED_MEANWHILE);
  return { kind: 'obstacle', obstacle: obstacleOf(key, error) };
}

/** Whether the next object would get the same answer: then asking on is useless, and no object is to blame. */
function isAboutTheServer({ code, message }: KubeError): boolean {
  switch (code) {
    case 'Unreachable':
    case 'UntrustedCertificate':
    case 'Unauthorized':
    case 'TooManyRequests':
    case 'Malformed':
    case 'Gone':
      return true;
    case 'Unavailable':
      return !/webhook/i.test(message);
    case 'NotFound':
    case 'AlreadyExists':
    case 'Conflict':
    case 'Invalid':
    case 'Forbidden':
      break;
  }
  return false;
}

const RBAC = 'rbac.authorization.k8s.io';

/** The API server can check a binding only once its role is there. */
function bindsRoleOf(point: OpenPoint, object: KubeObject): boolean {
  const kind = textAt(object, 'roleRef', 'kind');
  const name = textAt(object, 'roleRef', 'name');
  if (kind === undefined || name === undefined) return false;
  const { namespace } = object.metadata;
  const isClusterWide = kind === 'ClusterRole' || namespace === undefined;
  const ref = isClusterWide ? { group: RBAC, kind, name } : { group: RBAC, kind, name, namespace };
  return point.object(refKey(ref)) !== undefined;
}
