/**
 * Decides how the in-cluster console handles a request. The static pages contain no data and are public. Requests
 * to the API server need a token, and must come from the console's own pages or from a non-browser client.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { type ConsoleRequest, isApiRequest, splitUrl } from '../routes.ts';
import { callerOf } from './token.ts';

export type AccessDecision =
  /** Continue to the pages or the API server. */
  | { readonly kind: 'open' }
  /** The liveness probe. */
  | { readonly kind: 'alive' }
  | { readonly kind: 'log-in-page' }
  /** The login form was submitted. */
  | { readonly kind: 'log-in' }
  | { readonly kind: 'log-out' }
  /** Redirect to the login page. */
  | { readonly kind: 'to-log-in' }
  | { readonly kind: 'refused'; readonly status: 401 | 403; readonly message: string };

export const LOG_IN = '/log-in';

export function decideAccess(request: ConsoleRequest): AccessDecision {
  const { method = '', url = '', headers } = request;
  const { path } = splitUrl(url);
  const crossOrigin = crossOriginReason(headers);
  if (path === '/healthz') return { kind: 'alive' };
  if (isApiRequest(url))
    return crossOrigin === undefined ? decideApiAccess(request) : refused(403, crossOrigin);
  if (path === LOG_IN && method === 'POST')
    return crossOrigin === undefined ? { kind: 'log-in' } : refused(403, crossOrigin);
  if (path === LOG_IN) return { kind: 'log-in-page' };
  // Browsers omit the cookie after a cross-site link. In that case the page loads and checks the session itself.
  const mustLogIn = path === '/' && crossOrigin === undefined && callerOf(headers) === undefined;
  return { kind: mustLogIn ? 'to-log-in' : 'open' };
}

const refused = (status: 401 | 403, message: string): AccessDecision => ({
  kind: 'refused',
  status,
  message,
});

function decideApiAccess({ method = '', url = '', headers }: ConsoleRequest): AccessDecision {
  // CSRF protection: a form cannot send this header, and a cross-origin script would need a preflight.
  const writes = method !== 'GET' && method !== 'HEAD';
  if (writes && headers['x-antipode'] !== 'console') return refused(403, 'The header x-antipode is missing.');
  if (callerOf(headers) === undefined)
    return refused(401, 'Log in, or send a bearer token for this cluster.');
  return { kind: method === 'DELETE' && splitUrl(url).path === '/api/session' ? 'log-out' : 'open' };
}

/** Why the request counts as cross-origin. Undefined if it comes from this origin or from the address bar. */
function crossOriginReason({
  host,
  origin,
  'sec-fetch-site': site,
}: IncomingHttpHeaders): string | undefined {
  if (site !== undefined && site !== 'same-origin' && site !== 'none')
    return 'Navigation from another site is not allowed.';
  if (origin === undefined) return undefined;
  const isOwn = URL.canParse(origin) && new URL(origin).host === host;
  return isOwn ? undefined : 'Requests from another site are not allowed.';
}
