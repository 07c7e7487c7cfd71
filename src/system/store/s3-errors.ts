/**
 * Translates S3 and network errors into store errors that give the cause and the fix, and decides which to retry.
 * Servers differ in their error codes; each row lists those of AWS first.
 */

import { isFields, numberAt, textAt } from '../../api/fields.ts';
import type { S3StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { classifyNetworkError, type NetworkErrorCategory } from '../../domain/base/network-errors.ts';
import { ProxyError } from '../kube/client/proxy-error.ts';
import { StoreError, type StoreErrorCode } from './store.ts';

const FIELD = 'spec.replication.store.s3';

const UNKNOWN_REMEDY = `check the server's own logs, and ${FIELD}`;

interface Explanation {
  /** S3 error names or Node.js error codes. */
  readonly names?: readonly string[];
  /** For servers that use one name for several errors: their message must match this too. */
  readonly message?: RegExp;
  /** Whole categories of network errors. */
  readonly categories?: readonly NetworkErrorCategory[];
  readonly code: StoreErrorCode;
  readonly what: string;
  readonly remedy: string;
}

const UNKNOWN_ACCESS_KEY: Explanation = {
  code: 'StoreUnauthorized',
  what: 'does not recognise the access key',
  remedy: `correct accessKeyId in the Secret of ${FIELD}.credentialsSecret`,
};

const UNEXPLAINED: Explanation = { code: 'StoreUnavailable', what: 'cannot be used', remedy: UNKNOWN_REMEDY };

const WRONG_SECRET_KEY: Explanation = {
  code: 'StoreUnauthorized',
  what: 'does not accept the secret key',
  remedy: `correct secretAccessKey in the Secret of ${FIELD}.credentialsSecret`,
};

const EXPLANATIONS: readonly Explanation[] = [
  {
    names: ['NoSuchBucket'],
    code: 'StoreNotFound',
    what: 'does not exist',
    remedy: `create the bucket, or correct ${FIELD}.bucket`,
  },
  {
    names: ['PermanentRedirect', 'AuthorizationHeaderMalformed', 'IllegalLocationConstraintException'],
    code: 'StoreMisconfigured',
    what: 'is in another region',
    remedy: `correct ${FIELD}.region`,
  },
  {
    names: [
      'InvalidAccessKeyId',
      'XAdminUserNotFound',
      'InvalidClientTokenId',
      'UnrecognizedClientException',
    ],
    ...UNKNOWN_ACCESS_KEY,
  },
  { names: ['SignatureDoesNotMatch'], ...WRONG_SECRET_KEY },
  // Garage
  { names: ['AccessDenied'], message: /no such key/i, ...UNKNOWN_ACCESS_KEY },
  { names: ['AccessDenied'], message: /invalid signature/i, ...WRONG_SECRET_KEY },
  {
    names: ['ExpiredToken', 'ExpiredTokenException', 'TokenRefreshRequired', 'InvalidToken'],
    code: 'StoreUnauthorized',
    what: 'reports that the session has expired or is invalid',
    remedy: `renew sessionToken, or remove it from the Secret of ${FIELD}.credentialsSecret`,
  },
  {
    names: ['CredentialsProviderError', 'TokenProviderError'],
    code: 'StoreUnauthorized',
    what: 'cannot be used without credentials, and the operator has none of its own',
    remedy: `set ${FIELD}.credentialsSecret, or give the operator's ServiceAccount an identity`,
  },
  {
    names: ['RequestTimeTooSkewed', 'RequestExpired', 'RequestInTheFuture'],
    code: 'StoreUnauthorized',
    what: 'reports too much clock skew between the server and the operator',
    remedy: "set the clock (NTP) of the operator's node or of the server",
  },
  {
    names: ['AccessDenied', 'AllAccessDisabled', 'AccountProblem', 'Forbidden', 'UnauthorizedAccess'],
    code: 'StoreReadOnly',
    what: 'denies access to these credentials',
    remedy:
      'allow s3:ListBucket on the bucket and s3:GetObject, s3:PutObject, s3:DeleteObject on its objects',
  },
  {
    names: ['KMS.DisabledException', 'KMS.NotFoundException', 'KMS.KMSInvalidStateException'],
    code: 'StoreMisconfigured',
    what: 'cannot encrypt with the configured key',
    remedy: `correct ${FIELD}.encryption.kmsKeyId, or enable the key`,
  },
  {
    names: ['InvalidEncryptionAlgorithmError', 'ServerSideEncryptionConfigurationNotFoundError'],
    code: 'StoreMisconfigured',
    what: 'does not support this encryption method',
    remedy: `correct or remove ${FIELD}.encryption`,
  },
  {
    names: ['InvalidRequest'],
    message: /MD5/i,
    code: 'StoreMisconfigured',
    what: 'requires an MD5 checksum, which Node.js does not provide in FIPS mode',
    remedy: "remove the bucket's default retention (Object Lock)",
  },
  {
    names: ['InvalidRequest', 'InvalidArgument'],
    code: 'StoreMisconfigured',
    what: 'rejected a request as invalid',
    remedy: UNKNOWN_REMEDY,
  },
  {
    names: ['NotImplemented'],
    code: 'StoreMisconfigured',
    what: 'does not support a request',
    remedy: UNKNOWN_REMEDY,
  },
  {
    names: ['InvalidObjectState'],
    code: 'StoreUnavailable',
    what: 'has moved objects to an archive storage class',
    remedy: 'restore them, and exempt the prefix from such lifecycle rules',
  },
  {
    names: [
      'QuotaExceeded',
      'InsufficientStorage',
      'XMinioStorageFull',
      'InsufficientCapacity',
      'BucketQuotaExceeded',
    ],
    code: 'StoreFull',
    what: 'has no space or quota left',
    remedy:
      'raise its quota, free space, or lower spec.replication.keep. With versioning or Object Lock, deleted objects take space until their versions expire',
  },
  {
    names: [
      'SlowDown',
      'ServiceUnavailable',
      'RequestLimitExceeded',
      'TooManyRequests',
      'ThrottlingException',
    ],
    code: 'StoreBusy',
    what: 'is throttling requests',
    remedy: 'the request is retried automatically; if this persists, check what else uses the bucket',
  },
  {
    categories: ['dns-not-found', 'dns-failure'],
    code: 'StoreUnavailable',
    what: 'cannot be found: its host name does not resolve',
    remedy: `correct ${FIELD}.endpoint or region, or check the cluster's DNS`,
  },
  {
    names: ['TimeoutError'],
    categories: ['refused', 'reset', 'timeout', 'unreachable'],
    code: 'StoreUnavailable',
    what: 'cannot be reached',
    remedy: `check that the server is running and that no NetworkPolicy blocks the operator, or correct ${FIELD}.endpoint`,
  },
  {
    categories: ['certificate-hostname'],
    code: 'StoreMisconfigured',
    what: 'has a certificate for another host name',
    remedy: `correct ${FIELD}.endpoint, or set ${FIELD}.forcePathStyle if the bucket name was added to the host name`,
  },
  {
    categories: ['certificate-validity'],
    code: 'StoreMisconfigured',
    what: 'has a certificate that has expired or is not yet valid',
    remedy: "renew the server's certificate",
  },
  {
    categories: ['certificate-untrusted'],
    code: 'StoreMisconfigured',
    what: 'has a certificate from an unknown authority',
    remedy: `add the CA certificate as ca.crt to the Secret of ${FIELD}.caSecret`,
  },
  {
    names: ['EPROTO', 'ERR_SSL_WRONG_VERSION_NUMBER'],
    code: 'StoreMisconfigured',
    what: 'failed the TLS handshake',
    remedy: `correct http or https in ${FIELD}.endpoint`,
  },
];

/** Transient server and network errors, in addition to HTTP 429 and 5xx. */
const TRANSIENT_ERRORS = {
  // The client corrects its clock offset from the response, so a retry can succeed after `RequestTimeTooSkewed`.
  names: [
    'SlowDown',
    'Throttling',
    'RequestTimeout',
    'OperationAborted',
    'ConditionalRequestConflict',
    'TooManyRequests',
    'RequestTimeTooSkewed',
    'TimeoutError',
  ],
  categories: ['refused', 'reset', 'timeout', 'unreachable', 'dns-failure'],
} as const;

/** Returns an error's S3 name and its Node.js code, if it has one. */
function namesOf(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return [];
  const code = 'code' in error ? [String(error.code)] : [];
  // If several addresses were tried, the first failure represents them all.
  const first = error instanceof AggregateError ? namesOf(error.errors[0]) : [];
  return [error.name, ...code, ...first];
}

/** Returns the HTTP status of the response; undefined if there was no response. */
export function statusOf(error: unknown): number | undefined {
  return isFields(error) ? numberAt(error, '$metadata', 'httpStatusCode') : undefined;
}

/** Whether `error` is one of these S3 errors, e.g. `NoSuchKey`. */
export function isNamed(error: unknown, ...names: readonly string[]): boolean {
  return namesOf(error).some((name) => names.includes(name));
}

export function isTransientS3Error(error: unknown): boolean {
  const status = statusOf(error) ?? 0;
  return (
    error instanceof ProxyError ||
    status === 429 ||
    (status >= 500 && status !== 501) ||
    matches(error, TRANSIENT_ERRORS)
  );
}

function matches(error: unknown, { names = [], message, categories = [] }: Partial<Explanation>): boolean {
  if (message?.test(textAt(error, 'message') ?? '') === false) return false;
  return namesOf(error).some((name) => {
    const category = classifyNetworkError(name)?.category;
    return names.includes(name) || (category !== undefined && categories.includes(category));
  });
}

/** For responses whose error name is unknown, such as those without a body. */
const NAME_BY_STATUS: Readonly<Record<number, string>> = { 301: 'PermanentRedirect', 403: 'Forbidden' };

const explanationOf = (error: unknown): Explanation | undefined =>
  EXPLANATIONS.find((explanation) => matches(error, explanation)) ??
  EXPLANATIONS.find(({ names }) => names?.includes(NAME_BY_STATUS[statusOf(error) ?? 0] ?? ''));

/** Whether different credentials may fix the error. */
export const concernsCredentials = (error: unknown): boolean =>
  ['StoreUnauthorized', 'StoreReadOnly'].includes(explanationOf(error)?.code ?? '');

/** Returns the original SDK error behind a StoreError. */
export const sdkErrorOf = (error: unknown): unknown => (error instanceof StoreError ? error.cause : error);

export const REDACTED = '[redacted]';
const MAX_SERVER_MESSAGE_LENGTH = 300;

/**
 * The message of an S3 error response. s3.ts has removed the credentials of Secrets. Long words with a digit go
 * too: they are signatures, tokens or the operator's own keys, or request IDs that would change the status each time.
 */
function serverMessage(error: Error): string | undefined {
  // A plain Error is the SDK's failure to parse a response, and `UnknownError` its text for an empty message.
  if (statusOf(error) === undefined || error.name === 'Error' || /^(UnknownError)?$/.test(error.message))
    return undefined;
  return error.message
    .replaceAll(/[\w+/=%-]{16,}/g, (word) => (/\d/.test(word) && /[\w+=%]{16}/.test(word) ? REDACTED : word))
    .replaceAll(/[\s\p{C}]+/gu, ' ')
    .slice(0, MAX_SERVER_MESSAGE_LENGTH);
}

/** The name, status and message of an SDK or network error. */
export function detailOf(error: Error): string {
  const [status, message] = [statusOf(error), serverMessage(error)];
  const name = textAt(error, 'code') ?? error.name;
  return `${name}${status === undefined ? '' : `, HTTP ${status}`}${message === undefined ? '' : `: "${message}"`}`;
}

/** Converts an SDK or network error to a StoreError. Store errors pass unchanged. */
export function explainS3(error: unknown, { bucket, endpoint, encryption }: S3StoreSpec): unknown {
  if (!(error instanceof Error) || error instanceof StoreError) return error;
  const { code, what, remedy } = explanationOf(error) ?? UNEXPLAINED;
  const where = endpoint === undefined ? `bucket ${bucket}` : `bucket ${bucket} at ${endpoint}`;
  if (error instanceof ProxyError)
    return new StoreError('StoreUnavailable', `${where} cannot be reached: ${error.message}`, {
      cause: error,
    });
  // No two servers refuse encryption with the same error, and Ceph gives no message.
  const hint =
    encryption !== undefined && statusOf(error) !== undefined && remedy === UNKNOWN_REMEDY
      ? `. If the server is not set up for ${encryption.algorithm} encryption, configure its key management or remove ${FIELD}.encryption`
      : '';
  return new StoreError(code, `${where} ${what} (${detailOf(error)}): ${remedy}${hint}`, { cause: error });
}
