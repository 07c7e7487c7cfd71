import { load, loadAll } from 'js-yaml';
import { describe, expect, it } from 'vitest';
import { run } from '../../../test/support/cli/program.ts';
import { CERTIFICATE, OTHER_KEY, SERVER_CERTIFICATE } from '../../../test/support/kube/certificates.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { arrayAt, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Millis, tick, toRfc3339 } from '../../domain/base/time.ts';
import { LEASE_NAME } from '../../domain/records/scenario/shards.ts';
import { kubeconfigDigest } from '../../system/kube/client/kubeconfig.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { tokenSecret } from './token.ts';

const REGION = 'RegionHealth.antipode.dev/eu-west';
const SERVER = 'https://west.example:6443';
const base64 = (text: string) => Buffer.from(text).toString('base64');
const aNode = (name: string, region?: string): KubeObject => {
  const labels = { 'topology.kubernetes.io/region': region ?? '', 'topology.kubernetes.io/zone': name };
  return anObject('Node', name, { metadata: { labels: region === undefined ? {} : labels } });
};
const aFile = (name: string, cluster: object) =>
  JSON.stringify({
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster }],
    users: [{ name, user: { token: 'hunter2' } }],
  });

interface Setting {
  readonly nodes?: readonly KubeObject[];
  readonly cluster?: object;
  readonly issuesTokens?: boolean;
}

/** Two clusters, with a token controller in the region and an operator that reports whenever the command sleeps. */
function site({
  nodes = [aNode('a', 'west-1'), aNode('b', 'west-1')],
  cluster,
  issuesTokens = true,
}: Setting = {}) {
  const west = memoryCluster('west', {}, (key, region) => {
    const data = { token: base64('durable'), 'ca.crt': base64(CERTIFICATE) };
    const secret = region.objects.get(key);
    if (secret !== undefined && issuesTokens) region.put({ ...secret, data });
  });
  const kubeSystem = (uid: string) => anObject('Namespace', 'kube-system', { metadata: { uid } });
  west.put(kubeSystem('first'), anObject('ServiceAccount', 'antipode-system/antipode-region'), ...nodes);
  const objective = memoryCluster('objective', {});
  const clock = manualClock();
  const lease = { holderIdentity: 'one', leaseDurationSeconds: 15, renewTime: toRfc3339(clock.now()) };
  const leaseOf = { apiVersion: 'coordination.k8s.io/v1', metadata: { resourceVersion: '1' }, spec: lease };
  objective.put(anObject('Lease', `antipode-system/${LEASE_NAME}`, leaseOf));
  const kubeconfig = () =>
    atob(
      textAt(objective.objects.get('Secret/antipode-system/eu-west-kubeconfig'), 'data', 'kubeconfig') ?? '',
    );
  const operator = { isRunning: true };
  let now = 0;
  const sleep = async (duration: Millis) => {
    now += duration;
    const region = objective.objects.get(REGION);
    if (region === undefined || !operator.isRunning) return;
    const isReachable = !kubeconfig().includes('unreachable.example');
    const conditions = ['Reachable', 'Healthy'].map((type) => ({
      type,
      status: isReachable ? 'True' : 'False',
      reason: isReachable ? 'Fine' : 'NoAnswer',
      message: isReachable ? 'fine' : 'connection refused',
      lastTransitionTime: toRfc3339(clock.now()),
    }));
    const seen = {
      observedGeneration: 1,
      clusterUid: 'first',
      kubeconfigDigest: kubeconfigDigest(kubeconfig()),
    };
    const status = { ...seen, verdict: 'Healthy', conditions };
    objective.put({ ...region, metadata: { ...region.metadata, generation: 1 }, status });
  };
  const files = {
    '/objective': aFile('objective', { server: 'https://objective.example' }),
    '/west': aFile('west', {
      server: SERVER,
      'certificate-authority-data': base64(SERVER_CERTIFICATE),
      ...cluster,
    }),
    '/ca.crt': CERTIFICATE,
  };
  const connect = (_: unknown, name: string): Cluster => ({
    ...(name === 'objective' ? objective : west).cluster,
    time: async () => clock.now(),
    close: async () => undefined,
  });
  const cli = { connect, clock: { ...clock, sleep, tick: () => tick(now) } };
  const addAs = (name: string, ...args: readonly string[]) =>
    run(['region', 'add', name, '--context', 'west', ...args], {
      files,
      environment: { KUBECONFIG: '/objective:/west' },
      cli,
    });
  return {
    west,
    objective,
    operator,
    kubeconfig,
    addAs,
    add: (...args: readonly string[]) => addAs('eu-west', ...args),
    rebuild: () => west.put(kubeSystem('second')),
    route: () => fieldsAt(arrayAt(load(kubeconfig()), 'clusters')[0], 'cluster'),
    spec: () => objective.objects.get(REGION)?.['spec'],
    writes: () => [...west.calls, ...objective.calls].filter((call) => !/^(get|list) /.test(call)),
  };
}

const FULL =
  '--probe a=https://a.example/?x=1 --probe tcp://[fd00::1]:5432 --failure-for 30s --scenarios-in dr --allow hooks'.split(
    ' ',
  );

describe('region add', () => {
  it("stores the ServiceAccount's token and a RegionHealth, and reports the operator's check", async () => {
    const { add, kubeconfig, route, spec } = site();

    const { code, stdout } = await add(...FULL);

    expect({ code, stdout }).toEqual({
      code: 0,
      stdout: expect.stringMatching(/ok +region eu-west: Healthy/),
    });
    expect(load(kubeconfig())).toMatchObject({ users: [{ user: { token: 'durable' } }] });
    expect(kubeconfig() + stdout).not.toContain('hunter2');
    expect(route()).toEqual({ server: SERVER, 'certificate-authority-data': base64(SERVER_CERTIFICATE) });
    expect(spec()).toEqual({
      region: 'west-1',
      clusterRef: { secretName: 'eu-west-kubeconfig', key: 'kubeconfig' },
      probes: [
        { name: 'probe-1', zone: 'a', http: { url: 'https://a.example/?x=1' } },
        { name: 'probe-2', tcp: { host: 'fd00::1', port: 5432 } },
      ],
      failure: { for: '30s' },
      access: [{ scenariosIn: ['dr'], namespaces: ['*'], into: ['*'], hooks: true }],
    });
  });

  it.each([
    ['the same options', FULL],
    ['no options', []],
  ])('writes nothing when it is run again with %s', async (_, again) => {
    const { add, writes } = site();
    await add(...FULL, '--server', 'https://internal.example', '--proxy-url', 'http://proxy.example');
    const before = writes();

    expect(await add(...again)).toMatchObject({ code: 0 });
    expect(writes()).toEqual(before);
  });

  it("trusts the cluster's own CA for another --server, unless a CA is given", async () => {
    const { add, route } = site({ cluster: { 'tls-server-name': 'public.example' } });

    await add('--server', 'https://internal.example/');
    expect(route()).toEqual({
      server: 'https://internal.example',
      'certificate-authority-data': base64(SERVER_CERTIFICATE + CERTIFICATE),
    });
    await add('--certificate-authority', '/ca.crt');
    expect(route()).toMatchObject({ 'certificate-authority-data': base64(CERTIFICATE) });
    await add('--certificate-authority', '');
    expect(route()).toEqual({ server: 'https://internal.example' });
  });

  it("copies the context's proxy without printing its password, and removes it on request", async () => {
    const { add, route } = site({ cluster: { 'proxy-url': 'http://ada:secret@proxy.example:3128' } });

    const { stderr } = await add();
    expect(route()).toHaveProperty('proxy-url');
    expect(stderr).toContain('proxy proxy.example:3128');
    expect(stderr).not.toContain('secret');
    await add('--proxy-url', '');
    expect(route()).not.toHaveProperty('proxy-url');
  });

  it('fails if the operator cannot use a changed kubeconfig, although the old status is healthy', async () => {
    const { add } = site();
    await add();

    expect(await add('--server', 'https://unreachable.example')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('Reachable: connection refused'),
    });
  });

  it('fails if no operator checks the region, unless it does not wait', async () => {
    const { add, operator } = site();
    operator.isRunning = false;

    expect(await add()).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('has not checked it within 3m'),
    });
    expect(await add('--no-wait')).toMatchObject({ code: 0 });
  });

  it('points an existing region to another cluster only with --replace', async () => {
    const { add, rebuild, objective } = site();
    await add();
    rebuild();

    expect(await add()).toMatchObject({ code: 1, stderr: expect.stringContaining('pass --replace') });
    expect(await add('--replace')).toMatchObject({ code: 0 });
    expect(objective.objects.get(REGION)?.metadata.annotations).toEqual({
      'antipode.dev/cluster-uid': 'second',
    });
  });

  it('does not keep a route that leads to another cluster', async () => {
    const { add, route, objective } = site();
    await add('--server', 'https://other.example');
    const region = objective.objects.get(REGION);
    if (region !== undefined)
      objective.put({ ...region, status: { clusterUid: 'first', otherClusterUid: 'x' } });

    await add();

    expect(route()).toMatchObject({ server: SERVER });
  });

  it('warns of a Rancher proxy, and of two regions behind one host', async () => {
    const { add, addAs } = site({ cluster: { server: 'https://rancher.example/k8s/clusters/c-1' } });

    const first = await add();
    const second = await addAs('eu-north', '--no-wait');

    expect(first.stderr).toContain('is a Rancher proxy');
    expect(first.stderr).not.toContain('also serves');
    expect(second.stderr).toContain('rancher.example:443 also serves eu-west');
  });

  it.each<[string, readonly KubeObject[], readonly string[], string]>([
    ['its name for unlabelled nodes', [aNode('a')], [], 'eu-west'],
    ['--region for a cluster without nodes', [], ['--region', 'west-9'], 'west-9'],
  ])('takes the region from %s', async (_, nodes, args, region) => {
    const { add, spec } = site({ nodes });

    await add(...args);

    expect(spec()).toMatchObject({ region });
  });

  it.each<[string, string, Setting?]>([
    ['--region east-1', 'one of west-1'],
    ['--no-wait', 'several regions', { nodes: [aNode('a', 'x'), aNode('b', 'y')] }],
    ['--no-wait', 'pass --region', { nodes: [] }],
    ['--probe c=https://c.example', 'use one of a, b'],
    ['--probe shop.example', '--probe number 1 is invalid'],
    ['--probe tcp://db.example', '--probe number 1 is invalid'],
    ['--probe https://ada:pw@shop.example', '--probe is invalid'],
    ['--failure-for soon', '--failure-for is invalid'],
    ['--scenarios-in DR --namespaces shop', '--scenarios-in or --namespaces is invalid'],
    ['--scenarios-in dr,team-shop', 'team-shop needs --namespaces'],
    ['--allow hooks', 'pass that option too'],
    ['--scenarios-in dr --allow all', 'Choose from hooks'],
    ['--server http://west.example', 'not an https:// URL'],
    ['--proxy-url proxy.example', 'proxy-url is not'],
    ['--certificate-authority /missing', '/missing is missing'],
    ['--certificate-authority /west', 'not a PEM certificate'],
    ['--service-account other', 'no ServiceAccount antipode-system/other'],
    ['--objective-context other', 'no context "other"'],
    ['-o yaml', 'needs --dry-run'],
    ['--dry-run -o yaml', 'token.create=true'],
  ])('refuses %s before it writes anything: %s', async (args, message, setting) => {
    const { add, writes } = site(setting);

    const { code, stdout, stderr } = await add(...args.split(' '));

    expect(code).not.toBe(0);
    expect(stderr).toContain(message);
    expect([stdout, writes()]).toEqual(['', []]);
  });

  it('stores nothing in the objective cluster if the region issues no token', async () => {
    const { add, writes } = site({ issuesTokens: false });

    expect(await add()).toMatchObject({ code: 1, stderr: expect.stringContaining('token controller') });
    expect(writes()).toEqual(['create Secret']);
  });

  it('lists the changes of a dry run without making them', async () => {
    const { add, writes } = site();

    expect(await add('--dry-run')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('RegionHealth eu-west created (dry run)'),
    });
    expect(writes()).toEqual([]);
  });

  it("prints manifests with the chart's token, without the objective cluster", async () => {
    const { add, west, objective, writes } = site();
    const secret = tokenSecret({ namespace: 'antipode-system', name: 'antipode-region' });
    west.put({
      ...secret,
      metadata: { ...secret.metadata, name: 'antipode-region' },
      data: { token: base64('chart') },
    });

    const { stdout } = await add('--dry-run', '-o', 'yaml', ...FULL);

    const [printedSecret, printedRegion] = loadAll(stdout);
    expect(atob(textAt(printedSecret, 'data', 'kubeconfig') ?? '')).toContain('token: chart');
    expect(printedRegion).toMatchObject({ kind: 'RegionHealth', spec: { region: 'west-1' } });
    expect([objective.calls, writes()]).toEqual([[], []]);
  });
});

describe('region add --auth identity', () => {
  const IDENTITY = ['--auth', 'identity', '--no-wait'];
  const endpoint = {
    server: SERVER,
    certificateAuthority: SERVER_CERTIFICATE,
    serviceAccount: { namespace: 'antipode-system', name: 'antipode-region' },
  };

  it('writes only a RegionHealth, and later runs keep the method', async () => {
    const { add, spec, writes } = site();

    expect(await add(...IDENTITY)).toMatchObject({ code: 0 });
    expect(await add('--no-wait')).toMatchObject({ code: 0 });

    expect(spec()).toEqual({ region: 'west-1', clusterRef: { endpoint } });
    expect(writes()).toEqual([expect.stringContaining('RegionHealth')]);
  });

  it('switches between the methods, and names the token that is left to revoke', async () => {
    const { add, spec } = site();
    await add();

    const { stderr } = await add(...IDENTITY, '--proxy-url', 'http://proxy.example');
    await add('--no-wait', '--proxy-url', '');

    expect(stderr).toContain('antipode-system/antipode-region-token');
    expect(fieldsAt(spec(), 'clusterRef')).toEqual({ key: 'kubeconfig', endpoint });
    await add('--auth', 'token');
    expect(fieldsAt(spec(), 'clusterRef')).toEqual({ key: 'kubeconfig', secretName: 'eu-west-kubeconfig' });
  });

  it('prints a manifest without a key that the CA file also contains', async () => {
    const { add } = site({
      cluster: { 'certificate-authority-data': base64(SERVER_CERTIFICATE + OTHER_KEY) },
    });

    const { stdout } = await add(...IDENTITY, '--dry-run', '-o', 'yaml');

    expect(loadAll(stdout)).toMatchObject([{ spec: { clusterRef: { endpoint } } }]);
  });

  it("refuses to put a proxy's password into the RegionHealth", async () => {
    const { add, writes } = site();

    const { code, stderr } = await add(...IDENTITY, '--proxy-url', 'http://a:hunter2@proxy.example');

    expect([code, writes()]).toEqual([1, []]);
    expect(stderr).toContain('HTTPS_PROXY');
    expect(stderr).not.toContain('hunter2');
  });

  it("warns of GKE's DNS endpoint only for a stored token", async () => {
    const { add } = site({ cluster: { server: 'https://gke-1.europe-west1.gke.goog' } });

    expect((await add()).stderr).toContain('--enable-k8s-tokens-via-dns');
    expect((await add(...IDENTITY)).stderr).not.toContain('gcloud');
  });
});
