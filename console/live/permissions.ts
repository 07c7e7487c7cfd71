/** Asks the API server who the user is, and checks each RBAC permission while a page needs it. */
import { z } from 'zod';
import { textAt } from '../../src/api/fields.ts';
import { type Fetch, lacksPermission, messageOf, post, withTimeout } from './requests.ts';

const review = z.object({ status: z.object({ allowed: z.boolean() }) });
const PATH = '/api/kube/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';

export type Permission =
  `${'create' | 'patch'} ${'DRExecutions' | 'DRScenarios'}` | 'list DRScenarios' | 'patch RecoveryPoints';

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

const CHECK_TIMEOUT = 10_000;
const RETRY_AFTER_ERROR = 2000;
/** An administrator may grant the permission while the page is open. */
const RETRY_AFTER_DENIAL = 30_000;

/** @throws RefusedError */
export function hasPermission(fetch: Fetch, namespace: string, permission: Permission): Promise<boolean> {
  const [verb = '', kinds = ''] = permission.split(' ');
  const attributes = { group: 'antipode.dev', resource: kinds.toLowerCase(), verb, namespace };
  return isAllowed(withTimeout(fetch, CHECK_TIMEOUT), attributes);
}

/** @returns a function that explains why an action is not allowed in a namespace, or returns undefined if it is */
export function permissionChecker(
  { fetch, tick }: { readonly fetch: Fetch; readonly tick: () => number },
  onChange: () => void,
): (namespace: string, permission: Permission) => string | undefined {
  const answers = new Map<string, { readonly denial?: string; readonly retryAt?: number }>();
  const check = (namespace: string, permission: Permission) =>
    hasPermission(fetch, namespace, permission).then(
      (allowed) =>
        allowed
          ? {}
          : { denial: `${lacksPermission(permission, namespace)}.`, retryAt: tick() + RETRY_AFTER_DENIAL },
      (error: unknown) => ({
        denial: `Your permissions could not be checked: ${messageOf(error)}. Trying again…`,
        retryAt: tick() + RETRY_AFTER_ERROR,
      }),
    );
  return (namespace, permission) => {
    const key = `${namespace} ${permission}`;
    const { denial, retryAt } = answers.get(key) ?? { denial: 'Checking your permissions…', retryAt: 0 };
    if (denial !== undefined && retryAt !== undefined && retryAt <= tick()) {
      answers.set(key, { denial });
      void check(namespace, permission).then((answer) => {
        answers.set(key, answer);
        onChange();
      });
    }
    return denial;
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
  const answer = await post(withTimeout(fetch, TIMEOUT), REVIEW_PATH, REVIEW).catch(() => undefined);
  return textAt(answer, 'status', 'userInfo', 'username');
}
