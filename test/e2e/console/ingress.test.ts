/** Tests the in-cluster console in a browser, behind a TLS ingress, with OIDC tokens that a real API server verifies. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { load } from 'js-yaml';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { untilEstablished } from '../../../hack/harness/definitions.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { trustIssuers } from '../../../hack/lab/processes/cluster-files.ts';
import { pki } from '../../../hack/lab/processes/control-plane-flags.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { arrayAt, textAt } from '../../../src/api/fields.ts';
import { kinds } from '../../../src/api/v1alpha1/kinds.ts';
import { INGRESS_HOST, openBrowser } from '../../console/browser.ts';
import { getLab } from '../lab.ts';
import { aNamespace, apply, aScenario } from '../support/antipode.ts';
import { startIngress, startIssuer } from './front-door.ts';

const TEAM = 'console-team';
const ROOT = join(import.meta.dirname, '../../..');
const RBAC = 'rbac.authorization.k8s.io';
const ADA = { sub: 'ada', groups: ['on-call'] };
let lab: Lab;
let browser: Browser;
let port: number;
let issuer: Awaited<ReturnType<typeof startIssuer>>;
let ingress: Awaited<ReturnType<typeof startIngress>>;

const inTeam = (...args: readonly string[]): Promise<string> => lab.objective.kubectl(['-n', TEAM, ...args]);

/** The group may read its namespace, and start executions there. */
const ROLE = [
  {
    kind: 'Role',
    rules: [
      { apiGroups: ['antipode.dev'], resources: ['*'], verbs: ['list', 'watch'] },
      { apiGroups: ['antipode.dev'], resources: ['drexecutions'], verbs: ['create'] },
    ],
  },
  {
    kind: 'RoleBinding',
    roleRef: { apiGroup: RBAC, kind: 'Role', name: 'on-call' },
    subjects: [{ apiGroup: RBAC, kind: 'Group', name: 'oidc:on-call' }],
  },
].map((object) => ({ apiVersion: `${RBAC}/v1`, metadata: { namespace: TEAM, name: 'on-call' }, ...object }));

beforeAll(async () => {
  lab = await getLab();
  const { objective } = lab;
  issuer = await startIssuer();
  trustIssuers(objective, [issuer.trust]);
  await objective.kubectl([
    'apply',
    '--server-side',
    '--force-conflicts',
    '-f',
    join(ROOT, 'charts/antipode/files/crds'),
  ]);
  await untilEstablished(
    objective,
    kinds.map(({ plural }) => `${plural}.antipode.dev`),
  );
  await apply(objective, [
    aNamespace(TEAM),
    ...ROLE,
    aScenario(lab, { namespace: TEAM, name: 'shop', namespaces: ['shop'] }),
  ]);

  const [cluster] = arrayAt(load(await readFile(objective.kubeconfig, 'utf8')), 'clusters');
  const server = new URL(textAt(cluster, 'cluster', 'server') ?? '');
  port = await freePort();
  const flags = [`--listen=127.0.0.1:${port}`, `--certificate-authority=${pki(objective, 'ca.crt')}`];
  await lab.run('team-console', [process.execPath, join(ROOT, 'dist/console-server.js'), ...flags], {
    KUBERNETES_SERVICE_HOST: server.hostname,
    KUBERNETES_SERVICE_PORT: server.port,
  });
  await waitFor({ what: 'the API server to trust the issuer', seconds: 120 }, async () => {
    const headers = { authorization: `Bearer ${issuer.token(ADA)}` };
    const response = await fetch(`http://127.0.0.1:${port}/api/session`, { headers });
    return textAt(await response.json(), 'user', 'name');
  });
  ingress = await startIngress(port);
  browser = await openBrowser();
});

afterEach(async () => {
  for (const context of browser.contexts()) await context.close();
});

afterAll(async () => {
  await browser?.close();
  ingress?.close();
  await lab.program('team-console').stop();
  trustIssuers(lab.objective, []);
  issuer?.close();
  await inTeam('delete', 'drx,drs', '--all');
  await lab.objective.kubectl(['delete', 'namespace', TEAM, '--wait=false']);
});

async function visit(url: string): Promise<Page> {
  // The browser does not have the test's certificate authority.
  const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage();
  await page.goto(url);
  return page;
}

async function logIn(claims: object, namespace = TEAM, hash = ''): Promise<Page> {
  const page = await visit(`${ingress.url}/${hash}`);
  await page.getByLabel('Token for this cluster').fill(issuer.token(claims));
  await page.getByLabel('Namespace').fill(namespace);
  await page.getByRole('button', { name: 'Log in' }).click();
  return page;
}

it('logs a user in with an ID token, keeps it in a secure cookie, and logs them out', async () => {
  const page = await logIn(ADA);
  await page.getByText('oidc:ada').waitFor();

  expect(await page.context().cookies()).toContainEqual(
    expect.objectContaining({
      name: '__Host-antipode-token',
      domain: INGRESS_HOST,
      secure: true,
      httpOnly: true,
      sameSite: 'Strict',
    }),
  );
  await page.getByRole('button', { name: 'Log out' }).click();
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  expect(await page.context().cookies()).toEqual([]);
});

it('streams changes through the ingress', async () => {
  const page = await logIn(ADA);
  await page.getByRole('link', { name: 'shop', exact: true }).waitFor();

  await apply(lab.objective, [aScenario(lab, { namespace: TEAM, name: 'billing', namespaces: ['billing'] })]);

  // An idle watch is reopened after 30 seconds, which would deliver the change even through a buffer.
  await expect.poll(() => page.innerText('#scenarios'), { timeout: 20_000 }).toContain('billing');
});

it("starts an execution in the user's name, and allows only what their groups may do", async () => {
  const page = await logIn(ADA, TEAM, `#/scenario/${TEAM}/shop`);
  await page.getByRole('button', { name: 'Recovery points' }).click();
  await page.getByRole('button', { name: 'Capture now' }).click();
  await page.getByRole('heading', { name: 'Capture of shop' }).waitFor();

  expect(await inTeam('get', 'drx', '-o', 'jsonpath={.items[*].spec.requestedBy}')).toBe('oidc:ada');
  await page.goto(`${ingress.url}/#/change/${TEAM}/shop`);
  await page.getByText(`You do not have permission to patch DRScenarios in namespace ${TEAM}.`).waitFor();
});

it('names the missing permission for a user outside the group', async () => {
  const page = await logIn({ sub: 'eve', groups: [] });
  await page.getByRole('heading', { name: 'The scenarios cannot be read' }).waitFor();

  expect(await page.innerText('main')).toContain('You do not have permission to list drscenarios');
  expect(await page.innerText('main')).not.toContain('forbidden');
});

it.each([
  ['has expired', { exp: Math.floor(Date.now() / 1000) - 600 }],
  ['is for another audience', { aud: 'wiki' }],
])('refuses a token that %s', async (_, claims) => {
  const page = await logIn({ ...ADA, ...claims });

  expect(await page.getByRole('alert').innerText()).toContain('is not accepted');
  expect(await page.context().cookies()).toEqual([]);
});

it('takes the token from an authenticating proxy', async () => {
  const proxy = await startIngress(port, issuer.token(ADA));
  try {
    const page = await visit(`${proxy.url}/log-in`);
    await page.getByLabel('Namespace').fill(TEAM);
    await page.getByRole('button', { name: 'Show' }).click();
    await page.getByRole('link', { name: 'shop', exact: true }).waitFor();

    expect(await page.getByRole('button', { name: 'Log out' }).count()).toBe(0);
  } finally {
    proxy.close();
  }
});

it('tells a stopped console from a lost cluster, and reconnects without a new login', async () => {
  const page = await logIn(ADA);
  await page.getByRole('link', { name: 'shop', exact: true }).waitFor();

  await lab.program('team-console').stop();
  await page.getByText('No connection to the console (HTTP status 502)').waitFor();
  await lab.program('team-console').start();

  await page.getByText('No connection').waitFor({ state: 'detached' });
  expect(await page.innerText('.account')).toContain('oidc:ada');
});
