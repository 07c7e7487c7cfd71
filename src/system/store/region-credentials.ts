/** Chooses the credentials for an S3 bucket that may leave the operator for a Pod in a region. */
import type { S3StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { Instant } from '../../domain/base/time.ts';
import { type AwsCredentials, readSettings, type SecretReader } from './secrets.ts';
import type { IssueRequest, Store } from './store.ts';

interface CredentialsSource {
  readonly store: Store;
  readonly s3: S3StoreSpec;
  readonly secrets: SecretReader;
  /** `volumes.mover.credentialsSecret`: a second key, which the user has limited. */
  readonly secondKey?: string | undefined;
}

/**
 * The second key if there is one, or else temporary credentials. Only a store that has never issued any gives its own key.
 * @returns no credentials for a workload identity. @throws StoreError, KubeError
 */
export async function regionCredentials(
  { store, s3, secrets, secondKey }: CredentialsSource,
  request: IssueRequest,
  signal: AbortSignal,
): Promise<{ readonly credentials: AwsCredentials | undefined; readonly expiresAt?: Instant }> {
  // A team may name the installation's Secret, and that is no second key.
  const isLimited = secondKey !== undefined && secondKey !== s3.credentialsSecret;
  const issued = isLimited ? undefined : await store.issue?.(request, signal);
  if (typeof issued === 'object') return issued;
  const spec = { ...s3, credentialsSecret: secondKey ?? s3.credentialsSecret };
  return readSettings(spec, secrets, signal, secondKey && 'volumes.mover.credentialsSecret');
}
