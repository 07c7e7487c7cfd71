/** Checks the user's RBAC permissions with a SelfSubjectAccessReview, once for each, when a page first needs it. */
import { z } from 'zod';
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
