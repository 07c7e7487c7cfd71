/**
 * Decides what a failed request to a cluster or a store means: whether it may have taken effect, and whether another
 * attempt can succeed. Callers decide only how long they can afford to keep trying.
 */

import { KubeError, type KubeErrorCode } from './kube/errors.ts';
import { DeadlineExceededError, orError } from './runtime/deadline.ts';
import { StoreError, type StoreErrorCode } from './store/store.ts';

type FailureKind =
  /** The request had no effect, and a later attempt may succeed. */
  | 'transient'
  /** The request had no effect, and fails until its content, a permission or a setting changes. */
  | 'refused'
  /** The request may have taken effect. Repeat it only if it is idempotent, and trust nothing that was read before. */
  | 'unknown';

export type Failure = { readonly kind: FailureKind } & (
  | { readonly from: 'cluster'; readonly error: KubeError }
  | { readonly from: 'store'; readonly error: StoreError }
  | { readonly from: 'deadline'; readonly error: DeadlineExceededError }
);

export type RequestOutcome<T> = { readonly kind: 'done'; readonly value: T } | Failure;

const KINDS: Readonly<Record<KubeErrorCode | StoreErrorCode, FailureKind>> = {
  NotFound: 'transient',
  AlreadyExists: 'transient',
  Conflict: 'transient',
  Gone: 'transient',
  TooManyRequests: 'transient',
  StoreBusy: 'transient',
  Invalid: 'refused',
  Forbidden: 'refused',
  Unauthorized: 'refused',
  UntrustedCertificate: 'refused',
  StoreFull: 'refused',
  StoreReadOnly: 'refused',
  StoreNotFound: 'refused',
  StoreUnauthorized: 'refused',
  StoreMisconfigured: 'refused',
  // etcd can commit a write after the API server has reported its timeout.
  Unavailable: 'unknown',
  Unreachable: 'unknown',
  Malformed: 'unknown',
  StoreUnavailable: 'unknown',
};

/** @returns undefined unless the error comes from a request */
export function classifyFailure(error: unknown): Failure | undefined {
  if (error instanceof DeadlineExceededError) return { kind: 'unknown', from: 'deadline', error };
  if (error instanceof StoreError) return { kind: KINDS[error.code], from: 'store', error };
  if (!(error instanceof KubeError)) return undefined;
  return { kind: dependsOnOthers(error) ? 'transient' : KINDS[error.code], from: 'cluster', error };
}

/** A namespace or kind may be about to appear, ending Pods free a quota, and a webhook's backend may be starting. */
const dependsOnOthers = ({ code, denial }: KubeError): boolean =>
  code === 'NotFound' || code === 'AlreadyExists' || denial === 'quota' || denial === 'admission';

/**
 * Whether a cluster rejects the request as things stand: it is refused, or transient only because other objects may
 * change. This is for callers that report such an answer instead of waiting for that change.
 */
export const isRejection = (error: KubeError): boolean =>
  KINDS[error.code] === 'refused' ||
  dependsOnOthers(error) ||
  // A status without a code of its own, such as 405.
  (error.code === 'Malformed' && error.status !== undefined);

/** Resolves to the error if a cluster rejects the request. See {@link isRejection}. @throws any other error */
export async function orRejection<T>(work: Promise<T>): Promise<T | KubeError> {
  const result = await orError(work, KubeError);
  if (result instanceof KubeError && !isRejection(result)) throw result;
  return result;
}

/** @throws the signal's reason, and errors that do not come from a request */
export async function outcomeOf<T>(work: Promise<T>, signal: AbortSignal): Promise<RequestOutcome<T>> {
  try {
    return { kind: 'done', value: await work };
  } catch (error) {
    signal.throwIfAborted();
    const failure = classifyFailure(error);
    if (failure === undefined) throw error;
    return failure;
  }
}

/**
 * Repeats idempotent work once, unless it was refused. It is for work that no later pass repeats, because its failure
 * only becomes a warning or a finding. It does not pause, since an application may be down meanwhile.
 * @throws the error of the last attempt
 */
export async function withSecondAttempt<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T> {
  const first = await outcomeOf(work(), signal);
  if (first.kind === 'refused') throw first.error;
  return first.kind === 'done' ? first.value : work();
}
