/**
 * Converts an error response or a connection failure into a {@link KubeError} with a short message. The server's
 * message is included, truncated and sanitised, except for Secrets, where it may quote the rejected value. Headers
 * and bodies are never included.
 */

import { arrayAt, parseJson, textAt } from '../../../api/fields.ts';
import { truncate } from '../../../api/truncate.ts';
import { classifyNetworkError, type NetworkErrorCategory } from '../../../domain/base/network-errors.ts';
import { formatDuration } from '../../../domain/base/time.ts';
import { DeadlineExceededError } from '../../runtime/deadline.ts';
import { KubeError, type KubeErrorCode } from '../errors.ts';
import { CredentialsError } from './connection-pool.ts';
import { ProxyError } from './proxy-error.ts';

/** Identifies a call in error messages. */
export interface CallContext {
  readonly cluster: string;
  /** `get`, `list`, `apply`… */
  readonly verb: string;
  readonly kind: string;
  /** `shop/web`, absent for lists. */
  readonly name?: string;
}

/** The server's message is truncated to this many characters. */
const MAX_MESSAGE_LENGTH = 1024;

/** For a status outside 200..299. `body` is the server's Status object as JSON, or whatever came instead. */
export function errorFromResponse(status: number, body: string, context: CallContext): KubeError {
  const answer = parseStatus(body);
  const code = codeOf(status, answer);
  const hide = context.kind === 'Secret' && mayQuoteValues(code, answer.message);
  const detail = hide ? answer.withoutValues : clean(answer.message);
  const fallback = `HTTP status ${status}${hide ? ', for a reason that is not shown for Secrets' : ''}`;
  const message = code === 'Unauthorized' ? UNAUTHORIZED : detail === '' ? fallback : detail;
  return new KubeError(code, `${describeCall(context)}: ${message}`, {
    cluster: context.cluster,
    status,
    ...(code === 'Forbidden' ? { denial: denialOf(answer.message) } : {}),
    ...(code === 'Invalid' ? { unchangeable: answer.unchangeable } : {}),
  });
}

/** For a call that got no response. `error` is whatever the connection threw. */
export function errorFromFailure(error: unknown, context: CallContext): KubeError {
  if (error instanceof KubeError) return error;
  if (error instanceof CredentialsError)
    return new KubeError('Unauthorized', `${describeCall(context)}: ${error.message}`, {
      cluster: context.cluster,
    });
  const network = classifyNetworkError(codeOfFailure(error));
  const hint = network === undefined ? undefined : CERTIFICATE_HINTS[network.category];
  const code: KubeErrorCode = hint === undefined ? 'Unreachable' : 'UntrustedCertificate';
  const cause = network?.description ?? describeUnclassified(error);
  const message = hint === undefined ? cause : `${cause}: ${hint}`;
  return new KubeError(code, `${describeCall(context)}: ${message}`, { cluster: context.cluster });
}

/** For a response that does not have the expected form. */
export function malformed(context: CallContext, problem: string): KubeError {
  return new KubeError('Malformed', `${describeCall(context)}: ${problem}`, { cluster: context.cluster });
}

/** `eu-west: cannot apply Deployment shop/web`. */
export function describeCall({ cluster, verb, kind, name }: CallContext): string {
  return `${cluster}: cannot ${verb} ${kind}${name === undefined ? '' : ` ${name}`}`;
}

/** True if a 404 is about a missing object, and not about an unknown kind or path. */
export function isObjectMissing(status: number, body: string): boolean {
  if (status !== 404) return false;
  const answer = parseJson(body);
  return textAt(answer, 'reason') === 'NotFound' && textAt(answer, 'details', 'name') !== undefined;
}

/**
 * The server has no machine-readable reason for an immutable field. These are its phrases: `field is
 * immutable` (apimachinery), `may not change once set` (Service), `updates to … are forbidden`
 * (StatefulSet, StorageClass), `cannot change roleRef` (bindings), `may not be changed in an update`
 * (PriorityClass), `pod updates may not change fields` (Pod), and the usual messages of CRD validation rules.
 */
const IMMUTABLE_FIELD =
  /immutable|\b(may not|can ?not) (be )?(chang|unset|modif|updat)|updates? to .* (is|are) forbidden|updates may not change/i;

function parseStatus(body: string) {
  const answer = parseJson(body);
  const reason = textAt(answer, 'reason') ?? '';
  const causes = arrayAt(answer, 'details', 'causes');
  const fieldsOf = (some: readonly unknown[]): readonly string[] =>
    some.map((cause) => textAt(cause, 'field')).filter((field) => field !== undefined);
  const fields = fieldsOf(causes);
  /** The names of the immutable fields that were rejected. */
  const unchangeable = fieldsOf(
    causes.filter((cause) => IMMUTABLE_FIELD.test(textAt(cause, 'message') ?? '')),
  );
  const where = fields.length === 0 ? '' : ` (${clean(fields.join(', '))})`;
  /** The reason and field names only, for use when the message may quote a secret value. */
  const withoutValues = `${clean(reason)}${where}`;
  return { reason, message: textAt(answer, 'message') ?? '', withoutValues, unchangeable };
}

const BY_STATUS: Readonly<Record<number, KubeErrorCode>> = {
  400: 'Invalid',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'Conflict',
  410: 'Gone',
  413: 'Invalid',
  415: 'Invalid',
  422: 'Invalid',
  429: 'TooManyRequests',
};

/** Whether the message may be derived from the object's content. Other messages mention only its name. */
function mayQuoteValues(code: KubeErrorCode, message: string): boolean {
  if (code === 'Forbidden') return denialOf(message) === 'admission' && !message.endsWith(TERMINATING);
  return code === 'Invalid' || code === 'Unavailable' || code === 'Malformed';
}

const TERMINATING = 'because it is being terminated';

/** Objects that do not fit the schema of their kind are refused with these words and, misleadingly, a 500. */
const UNREADABLE_OBJECT =
  /failed to (create typed|convert)|unable to decode|cannot be handled as|illegal base64|request is too large/;

/** A webhook chooses the status of its denial, and the API server answers 400 when it chose none. */
const DENIED_BY_WEBHOOK = /^admission webhook "[^"]+" denied the request/;

function codeOf(status: number, { reason, message }: ReturnType<typeof parseStatus>): KubeErrorCode {
  if (reason === 'AlreadyExists' || reason === 'Gone') return reason;
  // A 410 of a watch or of a continued list carries this reason.
  if (reason === 'Expired') return 'Gone';
  if (DENIED_BY_WEBHOOK.test(message)) return 'Forbidden';
  if (status === 500 && UNREADABLE_OBJECT.test(message)) return 'Invalid';
  return BY_STATUS[status] ?? (status >= 500 ? 'Unavailable' : 'Malformed');
}

/** The server has no machine-readable reason for a denial. These phrases have been stable since Kubernetes 1.8. */
function denialOf(message: string): 'rbac' | 'quota' | 'admission' {
  if (/exceeded quota|failed quota|insufficient quota/.test(message)) return 'quota';
  if (/ cannot \S+ (resource|path) "/.test(message) || OWNER_NOT_ALLOWED.test(message)) return 'rbac';
  return 'admission';
}

/** The message of the OwnerReferencesPermissionEnforcement admission plugin, which only checks RBAC permissions. */
const OWNER_NOT_ALLOWED =
  /^[^"]*"[^"]*" is forbidden: cannot set (an ownerRef|blockOwnerDeletion) .*you can't /;

/** Returns one truncated line, without the values that server-side apply quotes from the submitted object. */
function clean(text: string): string {
  const line = text
    .replace(/&value\.valueUnstructured\{.*$/s, 'a value of another type')
    .replaceAll(/[\p{Cc}\s]+/gu, ' ')
    .trim();
  return truncate(line, MAX_MESSAGE_LENGTH);
}

const UNAUTHORIZED = 'the server does not accept the credentials (expired or revoked?)';

/** The innermost error code: undici and Node wrap the cause once or twice. */
function codeOfFailure(error: unknown): string {
  let code = '';
  let current = error;
  for (let depth = 0; depth < 4 && current instanceof Error; depth += 1) {
    code = textAt(current, 'code') ?? code;
    current = current.cause;
  }
  return code;
}

/** The categories that count as UntrustedCertificate, each with its likely cause. */
const CERTIFICATE_HINTS: Readonly<Partial<Record<NetworkErrorCategory, string>>> = {
  'certificate-validity': "check the API server's certificate and the system clock",
  'certificate-hostname': 'check the server address in the kubeconfig',
  'certificate-untrusted':
    'wrong certificate-authority-data in the kubeconfig, or a different server at this address',
  'certificate-invalid': "check the API server's certificate and the kubeconfig's certificate-authority-data",
};

function describeUnclassified(error: unknown): string {
  if (error instanceof ProxyError) return error.message;
  if (error instanceof DeadlineExceededError) return `no answer within ${formatDuration(error.limit)}`;
  const code = codeOfFailure(error);
  return code === '' ? 'no answer' : `no answer (${code})`;
}
