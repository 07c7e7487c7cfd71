/** Asks the API server who the user is, and checks each RBAC permission once, when a page first needs it. */
import { z } from 'zod';
import { textAt } from '../../src/api/fields.ts';
import { type Fetch, messageOf, post } from './requests.ts';

const review = z.object({ status: z.object({ allowed: z.boolean() }) });
const PATH = '/api/kube/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';

export type Permission =
  'create DRExecutions' | 'patch DRExecutions' | 'create DRScenarios' | 'patch DRScenarios';

/** @throws RefusedError */
export async function isAllowed(
  fetch: Fetch,
  resourceAttributes: Readonly<Record<string, string>>,
): Promise<boolean> {
  const body = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes },
  };
  return review.parse(await post(fetch, PATH, body)).status.allowed;
}

/** @returns a function that explains why an action is not allowed in a namespace, or returns undefined if it is */
export function permissionChecker(
  fetch: Fetch,
  onChange: () => void,
): (namespace: string, permission: Permission) => string | undefined {
  const denials = new Map<string, string | undefined>();
  const checkAccess = async (namespace: string, permission: Permission): Promise<string | undefined> => {
    const [verb = '', kinds = ''] = permission.split(' ');
    const resourceAttributes = { group: 'antipode.dev', resource: kinds.toLowerCase(), verb, namespace };
    try {
      const allowed = await isAllowed(fetch, resourceAttributes);
      return allowed ? undefined : `You do not have permission to ${permission} in namespace ${namespace}.`;
    } catch (error) {
      return `Your permissions could not be checked: ${messageOf(error)}.`;
    }
  };
  return (namespace, permission) => {
    const key = `${namespace} ${permission}`;
    if (!denials.has(key)) {
      denials.set(key, 'Checking your permissions…');
      void checkAccess(namespace, permission).then((answer) => {
        denials.set(key, answer);
        onChange();
      });
    }
    return denials.get(key);
  };
}

const REVIEW = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
const REVIEW_PATH = '/api/kube/apis/authentication.k8s.io/v1/selfsubjectreviews';
/** Short, because the lookup must not delay a failover. */
const TIMEOUT = 2000;

/**
 * Looks up the user's name with a SelfSubjectReview.
 * Undefined if the lookup fails or times out.
 */
export async function whoAmI(fetch: Fetch): Promise<string | undefined> {
  const fetchWithTimeout: Fetch = (path, init) =>
    fetch(path, { ...init, signal: AbortSignal.timeout(TIMEOUT) });
  try {
    return textAt(await post(fetchWithTimeout, REVIEW_PATH, REVIEW), 'status', 'userInfo', 'username');
  } catch {
    return undefined;
  }
}
