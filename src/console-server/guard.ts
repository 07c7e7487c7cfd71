/**
 * Access control for the local console. Any page in the user's browser can send requests to it, and other users of the
 * machine can connect to it. So a request must have the right Host, the right origin and the session cookie.
 */

import { hash, timingSafeEqual } from 'node:crypto';
import { type ConsoleRequest, cookieOf, splitUrl } from './routes.ts';

export interface Session {
  /** The token of the printed link. */
  readonly token: string;
  /** The value of the session cookie. */
  readonly cookie: string;
  /** Creates a one-time token. */
  createOneTimeToken(): string;
  /** Whether the token is valid. A one-time token is consumed by this call. */
  redeem(token: string): boolean;
  /** Whether the value is the session cookie. */
  isValidCookie(cookie: string): boolean;
}

const TOKEN_BYTES = 32;

/**
 * The session of a local console. A token in a link is exchanged for a cookie. The link that launches the browser
 * works once, because other users of the machine can see process arguments. The link printed in the terminal works
 * for as long as the console runs.
 * @param randomBytes must be cryptographically secure
 */
export function createSession(randomBytes: (size: number) => Buffer): Session {
  const newToken = (): string => randomBytes(TOKEN_BYTES).toString('base64url');
  const [token, cookie] = [newToken(), newToken()];
  const oneTimeTokens = new Set<string>();
  return {
    token,
    cookie,
    createOneTimeToken: () => {
      const oneTimeToken = newToken();
      oneTimeTokens.add(oneTimeToken);
      return oneTimeToken;
    },
    redeem: (given) => {
      const found = [...oneTimeTokens].find((one) => isSame(one, given));
      return found === undefined ? isSame(token, given) : oneTimeTokens.delete(found);
    },
    isValidCookie: (given) => isSame(cookie, given),
  };
}

/** Compares in constant time. */
const isSame = (expected: string, given: string): boolean =>
  timingSafeEqual(hash('sha256', expected, 'buffer'), hash('sha256', given, 'buffer'));

export type Verdict =
  | { readonly kind: 'allowed' }
  /** The URL has a valid token: set this cookie, and redirect to a URL without the token. */
  | { readonly kind: 'enter'; readonly cookie: string }
  | { readonly kind: 'refused'; readonly message: string };

export type Guard = (question: ConsoleRequest) => Verdict;

const refused = (message: string): Verdict => ({ kind: 'refused', message });

/** @param port the port that the console listens on */
export function loopbackGuard(port: number, session: Session): Guard {
  const urls = ['127.0.0.1', 'localhost'].map((name) => new URL(`http://${name}:${port}`));
  const hosts = urls.map((url) => url.host);
  const origins = urls.map((url) => url.origin);
  // Browsers share cookies between the ports of a host, so each console needs its own cookie name.
  const cookieName = `antipode-console-${port}`;
  return ({ method = '', url = '', headers }) => {
    const { host = '', origin, 'sec-fetch-site': site, cookie = '' } = headers;
    // Any other host name could be a DNS rebinding attack.
    if (!hosts.includes(host)) return refused('The Host header does not match the address of the console.');
    if (origin !== undefined && !origins.includes(origin))
      return refused('Requests from another site are not allowed.');
    if (site !== undefined && site !== 'same-origin' && site !== 'none')
      return refused('Navigation from another site is not allowed.');
    const isKnown = session.isValidCookie(cookieOf(cookie, cookieName));
    const { path, query } = splitUrl(url);
    const token = new URLSearchParams(query).get('token');
    if (method === 'GET' && path === '/' && token !== null)
      return session.redeem(token) || isKnown
        ? { kind: 'enter', cookie: `${cookieName}=${session.cookie}; HttpOnly; SameSite=Strict; Path=/` }
        : refused('This link is invalid or has expired.');
    if (!isKnown) return refused('This browser has no console session.');
    // CSRF protection: a form cannot send this header, and a cross-origin script would need a preflight.
    const writes = method !== 'GET' && method !== 'HEAD';
    if (writes && headers['x-antipode'] !== 'console') return refused('The header x-antipode is missing.');
    return { kind: 'allowed' };
  };
}
