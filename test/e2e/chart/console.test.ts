/** Tests the chart's console against a real API server: each user is limited by their own RBAC permissions. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { load, loadAll } from 'js-yaml';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { untilEstablished } from '../../../hack/harness/definitions.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { arrayAt, type Fields, textAt } from '../../../src/api/fields.ts';
import { kinds } from '../../../src/api/v1alpha1/kinds.ts';
import { getLab } from '../lab.ts';
import { aNamespace, apply, aScenario } from '../support/antipode.ts';
import { CHART, helm } from './helm.ts';

const INSTALLED = 'console-test';
const CONSOLE = `${INSTALLED}-antipode-console`;
const SHOP = 'console-shop';
const API = '/api/kube/apis/antipode.dev/v1alpha1';
const ROOT = join(import.meta.dirname, '../../..');
let lab: Lab;
let url: string;

beforeAll(async () => {
  lab = await getLab();
  const { objective } = lab;
  const manifests = await render('replicas=0,console.enabled=true');
  const restricted = { name: INSTALLED, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } };
  await apply(objective, [{ ...aNamespace(INSTALLED), metadata: restricted }, aNamespace(SHOP)]);
  await objective.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], { input: manifests });
  await untilEstablished(
    objective,
    kinds.map(({ plural }) => `${plural}.antipode.dev`),
  );
  const scenario = aScenario(lab, { namespace: SHOP, name: 'shop', namespaces: [SHOP] });
  await apply(objective, [scenario, ...readerOfAll, ...starterInShop]);
  url = await startConsole(manifests);
});

afterAll(async () => {
  await lab.program('console').stop();
  await lab.objective.kubectl(['delete', 'drx,drs', '--all', '-n', SHOP]);
  const roles = ['clusterrole/console-reader', 'clusterrolebinding/console-reader'];
  await lab.objective.kubectl(['delete', ...roles]);
  const installed = await render('replicas=0,console.enabled=true,crds.install=false');
  await lab.objective.kubectl(['delete', '-f', '-'], { input: installed });
  await lab.objective.kubectl(['delete', 'namespace', INSTALLED, SHOP, '--wait=false']);
});

const render = (values: string): Promise<string> =>
  helm(['template', INSTALLED, CHART, '--namespace', INSTALLED, '--set', values]);

/** Starts the console with the command and arguments of the chart's Pod, but on a local address. */
async function startConsole(manifests: string): Promise<string> {
  const deployment = loadAll(manifests).find(
    (one) => textAt(one, 'kind') === 'Deployment' && textAt(one, 'metadata', 'name') === CONSOLE,
  );
  const [container] = arrayAt(deployment, 'spec', 'template', 'spec', 'containers');
  const [, program = ''] = arrayAt(container, 'command').map(String);
  const get = ['get', 'configmap', 'kube-root-ca.crt', '-n', INSTALLED, '-o', 'jsonpath={.data.ca\\.crt}'];
  const authority = join(lab.objective.directory, 'console-ca.crt');
  await writeFile(authority, await lab.objective.kubectl(get));
  const [cluster] = arrayAt(load(await readFile(lab.objective.kubeconfig, 'utf8')), 'clusters');
  const server = new URL(textAt(cluster, 'cluster', 'server') ?? '');
  const address = `127.0.0.1:${await freePort()}`;
  const args = [
    ...arrayAt(container, 'args').map(String),
    `--listen=${address}`,
    `--certificate-authority=${authority}`,
  ];
  await lab.run('console', [process.execPath, join(ROOT, program), ...args], {
    KUBERNETES_SERVICE_HOST: server.hostname,
    KUBERNETES_SERVICE_PORT: server.port,
  });
  await waitFor({ what: 'the console to respond', seconds: 60 }, async () =>
    (await fetch(`http://${address}/healthz`)).ok ? true : undefined,
  );
  return `http://${address}`;
}

/** Builds a ServiceAccount in the shop namespace, bound to a Role or a ClusterRole. */
function account(name: string, scope: '' | 'Cluster', rules: readonly Fields[]): readonly Fields[] {
  const metadata = scope === '' ? { name, namespace: SHOP } : { name };
  const group = 'rbac.authorization.k8s.io';
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace: SHOP } },
    { apiVersion: `${group}/v1`, kind: `${scope}Role`, metadata, rules },
    {
      apiVersion: `${group}/v1`,
      kind: `${scope}RoleBinding`,
      metadata,
      roleRef: { apiGroup: group, kind: `${scope}Role`, name },
      subjects: [{ kind: 'ServiceAccount', name, namespace: SHOP }],
    },
  ];
}

const reading = { apiGroups: ['antipode.dev'], resources: ['*'], verbs: ['get', 'list', 'watch'] };
const starting = { apiGroups: ['antipode.dev'], resources: ['drexecutions'], verbs: ['create'] };
const readerOfAll = account('console-reader', 'Cluster', [reading]);
const starterInShop = account('console-starter', '', [reading, starting]);

const tokenOf = (name: string): Promise<string> =>
  lab.objective.kubectl(['create', 'token', name, '-n', SHOP]).then((text) => text.trim());

/** Logs in through the form. @returns a function that sends requests as that user's browser would */
async function logIn(name: string) {
  const loginResponse = await fetch(`${url}/log-in`, {
    method: 'POST',
    body: new URLSearchParams({ token: await tokenOf(name) }),
    headers: { origin: url },
    redirect: 'manual',
  });
  expect(loginResponse.status).toBe(303);
  const cookie = loginResponse.headers
    .getSetCookie()
    .map((one) => one.split(';')[0])
    .join('; ');
  return async (path: string, body?: object) => {
    const headers = { cookie, 'x-antipode': 'console', 'content-type': 'application/json' };
    const init = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`${url}${path}`, { headers, ...init });
    return { status: response.status, text: await response.text() };
  };
}

const test = {
  apiVersion: 'antipode.dev/v1alpha1',
  kind: 'DRExecution',
  metadata: { generateName: 'shop-test-', namespace: SHOP },
  spec: { scenario: 'shop', kind: 'Test' },
};

describe('the console in a cluster', () => {
  it('is admitted under the restricted Pod Security Standard, with a ServiceAccount without permissions', async () => {
    const wait = ['wait', `deployment/${CONSOLE}`, '--for=condition=Available', '--timeout=120s'];
    const own = `--as=system:serviceaccount:${INSTALLED}:${CONSOLE}`;

    expect(await lab.objective.kubectl([...wait, '-n', INSTALLED])).toContain('condition met');
    await expect(lab.objective.kubectl(['get', 'drs', '-A', own])).rejects.toThrow('cannot list resource');
  });

  it('shows a reader everything, and returns the RBAC error when they start a DR test', async () => {
    const request = await logIn('console-reader');

    const scenarios = await request(`${API}/drscenarios`);
    const started = await request(`${API}/namespaces/${SHOP}/drexecutions`, test);

    expect(scenarios).toMatchObject({ status: 200, text: expect.stringContaining('"name":"shop"') });
    expect(started).toMatchObject({
      status: 403,
      text: expect.stringMatching(/console-reader.* cannot create resource .*drexecutions/),
    });
  });

  it('shows a namespace-scoped user their namespace, and lets them start a DR test there', async () => {
    const request = await logIn('console-starter');

    expect(await request(`${API}/drscenarios`)).toMatchObject({ status: 403 });
    expect(JSON.parse((await request('/api/session')).text)).toMatchObject({ namespace: SHOP });
    expect(await request(`${API}/namespaces/${SHOP}/drscenarios`)).toMatchObject({ status: 200 });
    expect(await request(`${API}/namespaces/${SHOP}/drexecutions`, test)).toMatchObject({ status: 201 });
  });

  it('accepts a bearer token from an authenticating proxy', async () => {
    const authorization = `Bearer ${await tokenOf('console-reader')}`;

    expect((await fetch(`${url}${API}/drscenarios`, { headers: { authorization } })).status).toBe(200);
  });

  it('rejects requests with a missing or invalid token', async () => {
    const statuses = [{}, { authorization: 'Bearer of-nobody' }].map(async (headers) => {
      const response = await fetch(`${url}${API}/drscenarios`, { headers });
      return response.status;
    });

    expect(await Promise.all(statuses)).toEqual([401, 401]);
  });
});
