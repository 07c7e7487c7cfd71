/** Looks up the user's name with a SelfSubjectReview. */
import { textAt } from '../../src/api/fields.ts';
import { type Fetch, write } from './requests.ts';

const REVIEW = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
const PATH = '/api/kube/apis/authentication.k8s.io/v1/selfsubjectreviews';
/** Short, because the lookup must not delay a failover. */
const TIMEOUT = 2000;

/** Undefined if the lookup fails or times out. */
export async function whoAmI(fetch: Fetch): Promise<string | undefined> {
  const fetchWithTimeout: Fetch = (path, init) =>
    fetch(path, { ...init, signal: AbortSignal.timeout(TIMEOUT) });
  try {
    return textAt(await write(fetchWithTimeout, 'POST', PATH, REVIEW), 'status', 'userInfo', 'username');
  } catch {
    return undefined;
  }
}
