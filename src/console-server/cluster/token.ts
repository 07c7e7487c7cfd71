/**
 * Finds the token of a request: in the Authorization header that a proxy has set, or else in the cookie from the login
 * page. The server stores no tokens, so any replica can serve any user.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { parseJson, textAt } from '../../api/fields.ts';
import type { ApiRequest } from '../../system/kube/client/api-request.ts';
import type { Transport } from '../../system/kube/client/transport.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { cookieOf } from '../routes.ts';

export interface Caller {
  readonly token: string;
  readonly by: 'header' | 'cookie';
}

/** The token syntax of RFC 6750. Nothing else may be copied into a header. */
const TOKEN = /^[\w.~+/-]+=*$/;
const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;
/** Browsers limit a cookie to 4096 characters, including its name and attributes. */
const MAX_TOKEN_LENGTH = 3950;

type Headers = Pick<IncomingHttpHeaders, 'authorization' | 'cookie' | 'host'>;
type CookieKind = 'token' | 'namespace';

export function callerOf({ authorization = '', cookie = '', host = '' }: Headers): Caller | undefined {
  const [, given = ''] = /^Bearer +(\S+)$/i.exec(authorization.trim()) ?? [];
  if (TOKEN.test(given)) return { token: given, by: 'header' };
  const cookieValue = cookieOf(cookie, cookieName('token', host));
  return TOKEN.test(cookieValue) ? { token: cookieValue, by: 'cookie' } : undefined;
}

/** The namespace that the user chose at login. */
export function namespaceOf({ cookie = '', host = '' }: Headers): string | undefined {
  const cookieValue = cookieOf(cookie, cookieName('namespace', host));
  return NAMESPACE.test(cookieValue) ? cookieValue : undefined;
}

/** Whether the console is reached on localhost, through a port-forward. */
export const isLocal = (host: string): boolean => /^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/.test(host);

/**
 * The `__Host-` prefix stops other servers in the domain from setting the cookie. On localhost, the consoles of several
 * clusters differ only in their port, and browsers do not separate cookies by port.
 */
function cookieName(kind: CookieKind, host: string): string {
  const port = /:(\d+)$/.exec(host)?.[1] ?? '80';
  return isLocal(host) ? `antipode-${kind}-${port}` : `__Host-antipode-${kind}`;
}

/** A session cookie that scripts and other sites cannot use. @param value an empty value deletes the cookie */
export function cookieFor(kind: CookieKind, value: string, host: string): string {
  const secure = isLocal(host) ? '' : '; Secure';
  const end = value === '' ? '; Max-Age=0' : '';
  return `${cookieName(kind, host)}=${value}; HttpOnly; SameSite=Strict; Path=/${secure}${end}`;
}

export type LoginInput =
  { readonly kind: 'entered'; readonly value: string } | { readonly kind: 'wrong'; readonly message: string };

const wrong = (message: string): LoginInput => ({ kind: 'wrong', message });

/** Validates a pasted token. Whitespace is removed, because terminals wrap long lines. */
export function parseTokenInput(text: string): LoginInput {
  const value = text
    .trim()
    .replace(/^Bearer\s+/i, '')
    .replaceAll(/\s/g, '');
  if (value === '') return wrong('Enter a token.');
  if (!TOKEN.test(value)) return wrong('This is not a valid token: it contains invalid characters.');
  return value.length > MAX_TOKEN_LENGTH
    ? wrong(
        `This token has ${value.length} characters, and a cookie can hold at most ${MAX_TOKEN_LENGTH}. Use a token with fewer groups, or an authenticating proxy.`,
      )
    : { kind: 'entered', value };
}

/** Validates the optional namespace. An empty value is allowed. */
export function parseNamespaceInput(text: string): LoginInput {
  const value = text.trim();
  return value === '' || NAMESPACE.test(value)
    ? { kind: 'entered', value }
    : wrong('This is not a valid namespace name: use lower-case letters, digits and hyphens.');
}

// Identifies the owner of a token with a SelfSubjectReview, which every authenticated user may create.

export type TokenIdentity =
  | { readonly kind: 'known'; readonly name: string }
  | { readonly kind: 'refused' }
  /** The API server gave no usable response, so the token may or may not be valid. */
  | { readonly kind: 'unanswered'; readonly message: string };

const API = '/apis/authentication.k8s.io/v1';
const REVIEW = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
/** In bytes. Some users are in hundreds of groups. */
const MAX_RESPONSE_BYTES = 2 ** 18;

/** Adds the token to a request as its bearer token. */
export const withToken = (request: ApiRequest, token: string): ApiRequest => ({
  ...request,
  headers: { authorization: `Bearer ${token}` },
});

export async function identifyToken(
  token: string,
  transport: Pick<Transport, 'pass'>,
): Promise<TokenIdentity> {
  const request = {
    verb: 'create',
    method: 'POST',
    path: `${API}/selfsubjectreviews`,
    kind: 'selfsubjectreviews',
    body: { contentType: 'application/json', text: JSON.stringify(REVIEW) },
    repeat: 'once',
  } as const;
  const { signal } = new AbortController();
  const answer = await orError(
    transport.pass(withToken(request, token), MAX_RESPONSE_BYTES, signal),
    KubeError,
  );
  if (answer instanceof KubeError) return { kind: 'unanswered', message: answer.message };
  if (answer.status === 401) return { kind: 'refused' };
  const name = textAt(parseJson(answer.text), 'status', 'userInfo', 'username');
  return name === undefined
    ? { kind: 'unanswered', message: `HTTP status ${answer.status}` }
    : { kind: 'known', name };
}

/** Extracts the namespace from the user name of a ServiceAccount. */
export const namespaceOfAccount = (name: string): string | undefined =>
  /^system:serviceaccount:([^:]+):[^:]+$/.exec(name)?.[1];
