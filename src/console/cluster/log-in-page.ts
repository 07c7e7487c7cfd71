/** The page that asks for a token. It works without scripts, and has the looks of the console. */
import { html, type Markup, toText } from '../../report/page/markup.ts';

export interface LogInPage {
  /** Why somebody sees it who has asked for something else. */
  readonly problem?: string | undefined;
  /** Of somebody whom a proxy has logged in: they only choose a namespace. */
  readonly name?: string | undefined;
  /** Nothing that could be entered would help. */
  readonly isHelpless?: boolean;
  /** As it was typed. */
  readonly namespace?: string | undefined;
}

export function logInPage({ problem, name, isHelpless = false, namespace = '' }: LogInPage): string {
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
      ${isHelpless ? undefined : form(name, namespace)}
    </main>
  </body>
</html>
`;
  return toText(page);
}

/** It leads to the address that the browser shows, so what is behind its `#` is where somebody comes out. */
const form = (name: string | undefined, namespace: string): Markup => html`<form method="post">
        ${name === undefined ? tokenField : html`<p>You are logged in as <bdi>${name}</bdi>.</p>`}
        <label for="namespace">Namespace</label>
        <input id="namespace" name="namespace" value="${namespace}" autocomplete="off" autocapitalize="none" spellcheck="false" aria-describedby="about-namespace">
        <p class="note" id="about-namespace">Needed if you may see one namespace, and not the whole cluster.</p>
        <button class="button main">${name === undefined ? 'Log in' : 'Show'}</button>
      </form>`;

const tokenField = html`<p>The console has no rights of its own. It asks the cluster with your token, so you see and do here what you may.</p>
        <label for="token">Token of this cluster</label>
        <input id="token" name="token" type="password" required autocomplete="off" aria-describedby="about-token">
        <div class="note" id="about-token">
          <p>Of a ServiceAccount, for eight hours:</p>
          <pre><code>kubectl create token NAME -n NAMESPACE --duration=8h</code></pre>
          <p>Where you log in to the cluster with OIDC: your ID token. This browser keeps it until it is closed.</p>
        </div>`;
