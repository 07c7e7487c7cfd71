/**
 * The one error that calls to a Kubernetes API throw. Its message is short and
 * holds no body, header or credential, so it may be logged and shown as it is.
 */

export type KubeErrorCode =
  | 'NotFound' // the path or kind is not there (a missing *object* is `undefined`, not an error, on get)
  | 'AlreadyExists'
  | 'Conflict' // resourceVersion or field ownership
  | 'Invalid' // 422: the object is refused; message names the field
  | 'Forbidden' // RBAC, quota, admission: see `denial`
  | 'Unauthorized'
  | 'Gone' // 410: the resourceVersion is too old
  | 'TooManyRequests'
  | 'Unavailable' // 5xx from the server
  | 'Unreachable' // no connection, reset, deadline exceeded
  | 'UntrustedCertificate' // TLS: the server's certificate is not signed by the kubeconfig's CA, or has expired
  | 'Malformed'; // the response could not be parsed

export class KubeError extends Error {
  override readonly name = 'KubeError';
  readonly code: KubeErrorCode;
  /** The HTTP status, if there was a response. */
  readonly status: number | undefined;
  /** For Forbidden: what denied it. `access` is the region's `spec.access`, and the request was never sent. */
  readonly denial: 'rbac' | 'quota' | 'admission' | 'access' | undefined;
  readonly cluster: string;
  /** For Invalid: the immutable fields that the server rejected. Empty if there was another cause. */
  readonly unchangeable: readonly string[];
  /** For Unreachable: the UID of another cluster that answers in the region's place. The request was never sent. */
  readonly otherCluster: string | undefined;

  constructor(
    code: KubeErrorCode,
    message: string,
    details: Pick<KubeError, 'cluster'> & Partial<Omit<KubeError, 'name' | 'code' | 'message' | 'stack'>>,
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.code = code;
    this.status = details.status;
    this.denial = details.denial;
    this.cluster = details.cluster;
    this.unchangeable = details.unchangeable ?? [];
    this.otherCluster = details.otherCluster;
  }
}

export const isKubeError = (error: unknown, ...codes: readonly KubeErrorCode[]): error is KubeError =>
  error instanceof KubeError && codes.includes(error.code);

/** Repeats `work` at once while it fails with `code`. @throws any other error, and that of the last attempt */
export const retryingOn = <T>(code: KubeErrorCode, attempts: number, work: () => Promise<T>): Promise<T> =>
  work().catch((error: unknown) => {
    if (attempts <= 1 || !isKubeError(error, code)) throw error;
    return retryingOn(code, attempts - 1, work);
  });

export const UNREACHABLE: ReadonlySet<KubeErrorCode> = new Set([
  'Unreachable',
  'Unavailable',
  'Unauthorized',
  'UntrustedCertificate',
]);

/**
 * Distinguishes an unreachable region, which the caller waits for, from one that rejects a request.
 * Runs `request`, and falls back to `whenUnreachable` if the named cluster is unreachable. @throws any other error
 */
export async function unlessUnreachable<T, A>(
  cluster: string,
  request: () => Promise<T>,
  whenUnreachable: (why: string) => A,
): Promise<T | A> {
  try {
    return await request();
  } catch (error) {
    if (error instanceof KubeError && error.cluster === cluster && UNREACHABLE.has(error.code))
      return whenUnreachable(error.message);
    throw error;
  }
}
