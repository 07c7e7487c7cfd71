/** Handles the login: validates a token against the API server and stores it in a cookie. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { html, type Markup, toText } from '../../reporting/report/page/markup.ts';
import type { Transport } from '../../system/kube/client/transport.ts';
import { allowForms } from '../responses.ts';
import { readBody } from '../routes.ts';
import {
  callerOf,
  cookieFor,
  identifyToken,
  isLocal,
  namespaceOf,
  parseNamespaceInput,
  parseTokenInput,
  type TokenIdentity,
} from './token.ts';

interface LogInPage {
  /** The error to show above the form. */
  readonly problem?: string | undefined;
  /** The name of a user who is authenticated by a proxy, and therefore only chooses a namespace. */
  readonly name?: string | undefined;
  /** Hides the form, because no input could fix the problem. */
  readonly isFormHidden?: boolean;
  /** The namespace as the user typed it. */
  readonly namespace?: string | undefined;
}

/** Renders the login page. It works without scripts and uses the console's stylesheet. */
function logInPage({ problem, name, isFormHidden = false, namespace = '' }: LogInPage): string {
  const page = html`<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <meta name="color-scheme" content="light dark">
    <title>Log in – Antipode</title>
    <link rel="icon" href="data:,">
    <link rel="stylesheet" href="/console.css">
  </head>
  <body>
    <header class="top"><b class="brand">Antipode</b></header>
    <main class="log-in">
      <h1>${name === undefined ? 'Log in' : 'Choose a namespace'}</h1>
      ${problem === undefined ? undefined : html`<p class="problem bad" role="alert">${problem}</p>`}
      ${isFormHidden ? undefined : form(name, namespace)}
    </main>
  </body>
</html>
`;
  return toText(page);
}

/** The form posts to the current URL, so the hash is preserved across the login. */
const form = (name: string | undefined, namespace: string): Markup => html`<form method="post">
        ${name === undefined ? tokenField : html`<p>You are logged in as <bdi>${name}</bdi>.</p>`}
        <label for="namespace">Namespace</label>
        <input id="namespace" name="namespace" value="${namespace}" autocomplete="off" autocapitalize="none" spellcheck="false" aria-describedby="about-namespace">
        <p class="note" id="about-namespace">Required if you have access to one namespace only.</p>
        <button class="button main">${name === undefined ? 'Log in' : 'Show'}</button>
      </form>`;

const tokenField = html`<p>The console has no permissions of its own. It uses your token, so your RBAC permissions apply.</p>
        <label for="token">Token for this cluster</label>
        <input id="token" name="token" type="password" required autocomplete="off" aria-describedby="about-token">
        <div class="note" id="about-token">
          <p>To create a ServiceAccount token that is valid for eight hours:</p>
          <pre><code>kubectl create token NAME -n NAMESPACE --duration=8h</code></pre>
          <p>If the cluster uses OIDC, enter your ID token. The token is stored until you close the browser.</p>
        </div>`;

type AuthTransport = Pick<Transport, 'pass'>;

const NOT_ENCRYPTED =
  'Login failed: this connection is not encrypted, so the browser would not store your token. Open the console over https://, or on localhost through a port-forward.';

/** Serves the login page, which a user opens directly or is redirected to when the token is no longer valid. */
export async function showLogIn(
  { headers }: IncomingMessage,
  response: ServerResponse,
  transport: AuthTransport,
): Promise<void> {
  const caller = callerOf(headers);
  const namespace = namespaceOf(headers) ?? '';
  if (caller === undefined) return sendLogIn(response, 200, { namespace });
  const identity = await identifyToken(caller.token, transport);
  const isProxied = caller.by === 'header';
  if (identity.kind !== 'known') return refuse(response, identity, { namespace, isProxied });
  if (isProxied) return sendLogIn(response, 200, { name: identity.name, namespace });
  response.writeHead(303, { location: '/' }).end();
}

/** Handles the submitted form. Behind an authenticating proxy, it contains only a namespace. */
export async function logIn(
  request: IncomingMessage,
  response: ServerResponse,
  transport: AuthTransport,
): Promise<void> {
  const { headers } = request;
  const { host = '', origin = '' } = headers;
  const fields = new URLSearchParams(await readBody(request));
  const typed = fields.get('namespace') ?? '';
  const wrong = (problem: string, name?: string): void =>
    sendLogIn(response, 400, { problem, namespace: typed, name });
  if (origin.startsWith('http:') && !isLocal(host)) return wrong(NOT_ENCRYPTED);
  const caller = callerOf(headers);
  const isProxied = caller?.by === 'header';
  const token = isProxied
    ? ({ kind: 'entered', value: caller.token } as const)
    : parseTokenInput(fields.get('token') ?? '');
  if (token.kind === 'wrong') return wrong(token.message);
  const identity = await identifyToken(token.value, transport);
  if (identity.kind !== 'known') return refuse(response, identity, { namespace: typed, isProxied });
  const namespace = parseNamespaceInput(typed);
  if (namespace.kind === 'wrong') return wrong(namespace.message, isProxied ? identity.name : undefined);
  const cookies = [
    cookieFor('namespace', namespace.value, host),
    ...(isProxied ? [] : [cookieFor('token', token.value, host)]),
  ];
  response.writeHead(303, { location: '/', 'set-cookie': cookies }).end();
}

function refuse(
  response: ServerResponse,
  identity: Exclude<TokenIdentity, { kind: 'known' }>,
  { namespace, isProxied }: { readonly namespace: string; readonly isProxied: boolean },
): void {
  if (identity.kind === 'unanswered') {
    const problem = `The cluster could not verify your identity (${identity.message}). Try again.`;
    return sendLogIn(response, 502, { problem, namespace });
  }
  const whose = isProxied ? 'The token from the authenticating proxy' : 'Your token';
  const problem = `${whose} is not accepted: it has expired, or belongs to another cluster.`;
  sendLogIn(response, 401, { problem, namespace, isFormHidden: isProxied });
}

export function sendLogIn(response: ServerResponse, status: number, page: LogInPage): void {
  allowForms(response);
  response.writeHead(status, { 'content-type': 'text/html; charset=utf-8' }).end(logInPage(page));
}
