/** MariaDB, a blog and a gateway call each other across namespaces. A policy protects them, and they return together. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import { s3Endpoint } from '../../hack/kind/clusters.ts';
import type { Clusters } from '../../hack/lab/types.ts';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';
import { BLOG, SERVERS, statefulSet } from './databases/applications.ts';
import { makeSite, type Site, untilSourceIs } from './site.ts';

const timeout = 1_800_000;
const WAIT = { seconds: 600, every: 3000 };
/** Like the blog, it exits if its backend is missing at the start. */
const GATEWAY = `
import http.server, os, urllib.request
call = lambda body=None: urllib.request.urlopen(os.environ['BLOG_URL'], body).read()
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        answer = call(self.path[1:].encode() or None)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(answer)
call()
http.server.HTTPServer(('', 8080), Handler).serve_forever()`;
const APPLICATIONS = {
  records: SERVERS.mysql,
  blog: { ...BLOG, env: { ...BLOG.env, DB_HOST: 'app.records' } },
  gateway: {
    ...BLOG,
    env: { WEB: GATEWAY },
    derivedEnv: { BLOG_URL: 'http://app.blog.svc.cluster.local:8080/' },
  },
};
let site: Site;
let clusters: Clusters;

const dr = (command: string) =>
  site.run(`node dist/cli/main.js region ${command} -n dr --context objective --only records,blog,gateway`);
const apply = (cluster: Clusters['source'], ...items: readonly object[]) =>
  cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) });
const get = (cluster: Clusters['source'], namespace: string, url = 'http://localhost:8080/') =>
  cluster.kubectl([
    '-n',
    namespace,
    'exec',
    'app-0',
    '-c',
    'server',
    '--',
    'python3',
    '-c',
    `import urllib.request as u; print(u.urlopen('${url}', timeout=10).read().decode(), end='')`,
  ]);

beforeAll(async () => {
  site = await makeSite('apart');
  ({ clusters } = site);
  await bash('hack/kind/databases/up.sh');
  for (const section of ['1', '2']) await site.follow('quick-start', section);
  const { source, recovery, objective } = clusters;
  for (const [name, server] of Object.entries(APPLICATIONS)) {
    await apply(
      source,
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
      ...statefulSet('app', server, { name, hasSnapshots: true }),
    );
    await source.kubectl(['-n', name, 'rollout', 'status', 'statefulset', '--timeout=10m']);
  }
  await get(source, 'gateway', 'http://localhost:8080/1');
  const s3 = {
    bucket: 'points',
    region: 'eu-central-1',
    endpoint: await s3Endpoint(),
    forcePathStyle: true,
    credentialsSecret: 'bucket',
  };
  const spec = {
    source: { region: source.name },
    recovery: { region: recovery.name },
    namespaces: { include: Object.keys(APPLICATIONS) },
    tiers: [{ name: 'all', objectives: { rpo: '1h', rto: '10m' } }],
    template: { replication: { store: { s3 } } },
  };
  await apply(
    objective,
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'dr' } },
    { apiVersion: API_VERSION, kind: 'DRPolicy', metadata: { namespace: 'dr', name: 'cluster' }, spec },
  );
  await waitFor({ what: 'three protected scenarios', ...WAIT }, () =>
    objective.kubectl(['-n', 'dr', 'wait', '--for=condition=Ready', 'drs', ...Object.keys(APPLICATIONS)]),
  );
  await objective.kubectl([
    '-n',
    'dr',
    'wait',
    '--for=jsonpath={.status.calls}',
    '--timeout=5m',
    'drs',
    'blog',
    'gateway',
  ]);
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

test('in a joint test, the copies reach each other and nothing else', { timeout }, async () => {
  const { source, recovery } = clusters;
  const output = await dr(`test ${source.name} --keep-for 1h`);
  console.log(output);
  const copy = `${/drill-\w{8}/.exec(output)?.[0]}-gateway`;

  await get(recovery, copy, 'http://localhost:8080/2');

  expect([await get(recovery, copy), await get(source, 'gateway')]).toEqual(['[1, 2]', '[1]']);
  await expect(get(recovery, copy, await s3Endpoint())).rejects.toThrow('timed out');
});

test('after the loss of the region, each starts once, after its dependency', { timeout }, async () => {
  const { source, recovery } = clusters;
  await source.kill();
  await untilSourceIs(clusters, 'Failed');

  console.log(await dr(`failover ${source.name} --yes`));

  expect(await get(recovery, 'gateway')).toBe('[1]');
  for (const name of Object.keys(APPLICATIONS))
    expect(
      await recovery.kubectl([
        '-n',
        name,
        'get',
        'pod',
        'app-0',
        '-o',
        'jsonpath={.status.containerStatuses[0].restartCount}',
      ]),
    ).toBe('0');
});
