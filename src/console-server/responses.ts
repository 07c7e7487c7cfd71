/** The responses that the console server produces itself, and the security headers of every response. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { Page } from './pages.ts';

/** Pages may load only their own scripts and styles, connect only to their own server, and not be framed. */
const policyFor = (forms: "'none'" | "'self'"): string =>
  [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    "connect-src 'self'",
    "base-uri 'none'",
    `form-action ${forms}`,
    "frame-ancestors 'none'",
  ].join('; ');

/** Must be called before anything else is done with a response. */
export function setCommonHeaders(response: ServerResponse): void {
  // Pages use the Date header as the API server's clock, so only proxied responses may have it.
  response.sendDate = false;
  response.setHeader('content-security-policy', policyFor("'none'"));
  response.setHeader('x-content-type-options', 'nosniff');
  response.setHeader('referrer-policy', 'no-referrer');
  response.setHeader('cache-control', 'no-store');
}

/** Lets a page post a form to its own server, with an Origin header that the server can check. */
export function allowForms(response: ServerResponse): void {
  response.setHeader('content-security-policy', policyFor("'self'"));
  response.setHeader('referrer-policy', 'same-origin');
}

/** Aborts when the client disconnects, or the response has ended. */
export function whenClosed(response: ServerResponse): AbortSignal {
  const closed = new AbortController();
  response.once('close', () => closed.abort());
  return closed.signal;
}

export function sendJson(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}

/** Compresses the file if the client accepts gzip: the scripts are about 500 kB, and the network may be slow. */
export async function sendPage(
  { headers }: IncomingMessage,
  response: ServerResponse,
  { contentType, body }: Page,
): Promise<void> {
  response.setHeader('content-type', contentType);
  if (headers['accept-encoding']?.includes('gzip') !== true) return void response.end(body);
  const packed = await promisify(gzip)(body);
  response.setHeader('content-encoding', 'gzip').end(packed);
}

/** @param message a constant of this program; it is not escaped */
export function sendRefusal(response: ServerResponse, message: string): void {
  const page = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Antipode console</title>
<h1>Access denied</h1>
<p>${message}</p>
<p>Run <code>kubectl dr console</code> and paste the URL that it prints into the address bar.</p>
</html>
`;
  response.writeHead(403, { 'content-type': 'text/html; charset=utf-8' }).end(page);
}
