/** The Helm chart renders, is admitted by real API servers, and grants each ServiceAccount least privilege. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { kinds } from '../../../src/api/v1alpha1/kinds.ts';
import { getLab } from '../lab.ts';
import { runShown } from './documented-commands.ts';
import { CHART, helm, install, kubectlPath, notes, RELEASE, remove, render, uninstall } from './helm.ts';
import {
  canI,
  expectPermissions,
  narrowRecoveryPermissions,
  operatorPermissions,
  regionPermissions,
  WITHHELD,
  withheldPermissions,
} from './permissions.ts';

const OPERATOR = `${RELEASE}-antipode`;
const REGION = `${RELEASE}-antipode-region`;
let lab: Lab;

beforeAll(async () => {
  lab = await getLab();
});

describe('helm', () => {
  it('lints the chart without findings', async () => {
    await expect(helm(['lint', '--strict', CHART])).resolves.toContain('0 chart(s) failed');
  });

  it('renders valid labels for a version with build metadata, as Flux sets it', async () => {
    const directory = await mkdtemp(path.join(tmpdir(), 'antipode-chart-'));
    const version = `0.2.0+${'0123456789.'.repeat(6)}1`;
    await helm(['package', CHART, '--version', version, '--destination', directory]);

    const manifests = await helm([
      'template',
      path.join(directory, `antipode-${version}.tgz`),
      '--set',
      'part=source,mover.enabled=false',
    ]);

    await rm(directory, { recursive: true });
    const accounts = manifests.split('\n---\n').filter((text) => /^kind: ServiceAccount$/m.test(text));
    await expect(
      lab.source.kubectl(['create', '--dry-run=server', '-f', '-'], { input: accounts.join('\n---\n') }),
    ).resolves.toContain('created');
  });

  it('runs each shard in its own Deployment, and serves downloads only from the main operator', async () => {
    const deployments = (await render(['shards={us,asia}', 'store.migrate=false']))
      .split('\n---')
      .filter((text) => /^kind: Deployment/m.test(text));
    expect(deployments.map((text) => text.match(/--shards?=\S+|containerPort: 8081/g))).toEqual([
      ['--shards=us,asia', 'containerPort: 8081'],
      ['--shard=us', '--shards=us,asia'],
      ['--shard=asia', '--shards=us,asia'],
    ]);
  });

  it.each(['source', 'recovery'])(
    'notes what part=%s grants, and warns of all that it withholds',
    async (part) => {
      const [granted, withheld] = [await notes([`part=${part}`]), await notes([`part=${part}`, ...WITHHELD])];

      for (const text of [granted, withheld]) expect(text).toContain('cluster admin');
      expect(granted).not.toContain('WARNING');
      expect(withheld.match(/^WARNING/gm)).toHaveLength(WITHHELD.length);
      expect(withheld).toContain(`--set ${WITHHELD.join().replaceAll('false', 'true')}`);
    },
  );

  it('accepts the values that installed releases have, and that no longer have an effect', async () => {
    const former = ['store.sizeLimit=10Gi', 'source.customGroups={a.example.com}', 'volumes.snapshots=true'];

    expect(await render(['part=source', ...former])).toBe(await render(['part=source']));
  });

  it.each([
    ['an unknown part', 'part=everything', 'part'],
    ['an unknown value', 'replica=2', 'replica'],
    ['a log level that does not exist', 'logLevel=loud', 'logLevel'],
    ['a negative number of replicas', 'replicas=-1', 'replicas'],
    ['a port out of range', 'service.port=70000', 'port'],
    ['an invalid namespace name', 'scenarioNamespaces={Shop}', 'scenarioNamespaces'],
    ['an invalid administrator', 'access.administrators={DR}', 'administrators'],
    ['a receiver without an address', 'notify[0].name=pager', 'notify'],
    ['a negative failover limit', 'failovers.atOnce=-1', 'atOnce'],
  ])('rejects %s', async (_what, value, field) => {
    await expect(render([value])).rejects.toThrow(field);
  });

  it('leaves the CRDs in the cluster when the release is uninstalled', async () => {
    const manifests = await render([]);

    expect(manifests.match(/^kind: CustomResourceDefinition$/gm)).toHaveLength(kinds.length);
    const definitions = manifests
      .split('\n---\n')
      .filter((one) => /^kind: CustomResourceDefinition$/m.test(one));
    expect(definitions.filter((one) => !one.includes('helm.sh/resource-policy: keep'))).toEqual([]);
    expect(await render(['crds.install=false'])).not.toContain('CustomResourceDefinition');
  });

  it('passes failover limits as flags, including 0', async () => {
    const limits = ['failovers.atOnce=0', 'failovers.perHour=20'];
    expect(await render(limits)).toMatch(/--failovers-at-once=0\s+- --failovers-per-hour=20/);
  });

  it('renders a ServiceMonitor only when enabled', async () => {
    expect(await render([])).not.toContain('ServiceMonitor');
    expect(await render(['serviceMonitor.enabled=true'])).toContain('kind: ServiceMonitor');
  });
});

describe('The installed operator', () => {
  let removable: string;

  beforeAll(async () => {
    const optional = [
      'podDisruptionBudget.enabled=true',
      'networkPolicy.enabled=true',
      'networkPolicy.egress[0].ports[0].port=443',
    ];
    removable = await render(['crds.install=false', ...optional]);
    await install(lab.objective, await render(optional));
  });

  afterAll(() => uninstall(lab.objective, removable));

  it('is admitted under the restricted Pod Security Standard', async () => {
    const wait = ['wait', `deployment/${OPERATOR}`, '--for=condition=Available', '--timeout=120s'];

    await expect(lab.objective.kubectl([...wait, '-n', RELEASE])).resolves.toContain('condition met');
  });

  it('does not block a node drain with its only replica', async () => {
    const wait = [
      'wait',
      `poddisruptionbudget/${OPERATOR}`,
      '--for=condition=DisruptionAllowed',
      '--timeout=120s',
    ];

    await expect(lab.objective.kubectl([...wait, '-n', RELEASE])).resolves.toContain('condition met');
  });

  it('has the permissions it needs in the objective cluster, and no more', async () => {
    await expectPermissions(lab.objective, OPERATOR, operatorPermissions);
  });

  it('rejects an execution whose requestedBy names another user', async () => {
    const attempt = (requestedBy: string) => {
      const spec = { scenario: 'shop', kind: 'Test', requestedBy };
      const execution = { apiVersion: API_VERSION, kind: 'DRExecution', metadata: { name: 'asked' }, spec };
      return lab.objective
        .kubectl(['create', '--dry-run=server', '--as=ada', '--as-group=system:masters', '-f', '-'], {
          input: JSON.stringify(execution),
        })
        .catch((error: unknown) => String(error));
    };

    // An admission policy takes effect shortly after it is created.
    await expect
      .poll(() => attempt('grace'), { timeout: 60_000 })
      .toContain('spec.requestedBy must be ada (the requesting user) or be omitted');
    expect(await attempt('ada')).toContain('created (server dry run)');
  });

  it('may write Services and ConfigMaps only in scenarioNamespaces, if that is set', async () => {
    const values = ['crds.install=false', 'scenarioNamespaces={default}'];
    await remove(lab.objective, removable);
    removable = await render(values);
    await install(lab.objective, removable);

    await expectPermissions(lab.objective, OPERATOR, {
      allowed: [
        'create services default',
        'patch services default',
        'list services',
        'patch configmaps default',
        `patch configmaps ${RELEASE}`,
      ],
      denied: [
        'create services kube-system',
        'patch services',
        'patch configmaps',
        'get configmaps kube-system',
      ],
    });
  });
});

describe('The ServiceAccount for a source region', () => {
  let manifests: string;

  beforeAll(async () => {
    manifests = await render(['part=source']);
    await install(lab.source, manifests);
  });

  afterAll(() => uninstall(lab.source, manifests));

  it('may fence, restore, test and run the mover by default', async () => {
    await expectPermissions(lab.source, REGION, regionPermissions);
  });

  it('gets the same answers from kubectl auth can-i', async () => {
    expect(await canI(lab.source, REGION, ['list', 'nodes'])).toBe('yes');
    expect(await canI(lab.source, REGION, ['update', 'deployments', '-n', 'default'])).toBe('no');
  });

  it('gets a working kubeconfig for observers from the commands in the release notes', async () => {
    const values = ['part=source', 'observers.enabled=true', 'token.create=true'];
    manifests = await render(values);
    await install(lab.source, manifests);
    const account = `${OPERATOR}-nodes`;
    await lab.source.kubectl(['wait', `secret/${account}`, '-n', RELEASE, '--for=jsonpath={.data.token}']);
    const context = (await lab.source.kubectl(['config', 'current-context'])).trim();
    const commands = shownCommands(await notes(values))
      .replaceAll(/HERE|OBSERVER/g, context)
      .replace('$name-kubeconfig', 'stored');

    await runShown(lab.source, commands);

    const directory = await mkdtemp(path.join(tmpdir(), 'antipode-chart-'));
    await lab.source
      .kubectl(['-n', RELEASE, 'get', 'secret/stored', '-o', 'jsonpath={.data.kubeconfig}'])
      .then((data) => writeFile(path.join(directory, 'kubeconfig'), Buffer.from(data, 'base64')));
    const whoami = await promisify(execFile)(await kubectlPath(), [
      '--kubeconfig',
      path.join(directory, 'kubeconfig'),
      'auth',
      'whoami',
    ]);
    await rm(directory, { recursive: true });

    expect(whoami.stdout).toContain(`system:serviceaccount:${RELEASE}:${account}`);
  });
});

describe('The ServiceAccount for a region that withholds permissions', () => {
  let manifests: string;

  beforeAll(async () => {
    manifests = await render(['part=recovery', 'token.create=true', ...WITHHELD]);
    await install(lab.recovery, manifests);
  });

  afterAll(() => uninstall(lab.recovery, manifests));

  it('may read and create restored resources, including roles, and delete only snapshots', async () => {
    await expectPermissions(lab.recovery, REGION, withheldPermissions);
  });

  it('cannot proxy to Services, although the wildcard of the custom groups includes that', async () => {
    const proxy = ['get', '--raw', '/api/v1/namespaces/default/services/web/proxy/'];
    const as = `--as=system:serviceaccount:${RELEASE}:${REGION}`;

    await expect
      .poll(() => lab.recovery.kubectl([...proxy, as]).catch(String), { timeout: 60_000 })
      .toContain('recovery.tests=true');
  });

  it('gets a token that does not expire with token.create', async () => {
    const get = ['get', 'secret', REGION, '-n', RELEASE, '-o', 'jsonpath={.data.token}'];

    await expect.poll(() => lab.recovery.kubectl(get), { timeout: 120_000 }).not.toBe('');
  });

  it('may delete namespaces and proxy to Services only for DR tests and dry runs', async () => {
    const forTests = await render(['part=recovery', ...WITHHELD, 'recovery.tests=true']);
    // These values add admission policies, which the uninstallation must remove too.
    manifests += `\n---\n${forTests}`;
    await lab.recovery.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], {
      input: forTests,
    });
    const names = ['at-work', 'of-a-test'];
    for (const name of names) await lab.recovery.kubectl(['create', 'namespace', name]);
    await lab.recovery.kubectl(['label', 'namespace', 'of-a-test', 'antipode.dev/drill=x1']);
    const as = [`--as=system:serviceaccount:${RELEASE}:${REGION}`];
    const attempt = (...args: readonly string[]) =>
      lab.recovery.kubectl([...args, ...as]).catch((error: unknown) => String(error));
    const proxyToService = (namespace: string) =>
      attempt('get', '--raw', `/api/v1/namespaces/${namespace}/services/web/proxy/`);

    // An admission policy takes effect shortly after it is created.
    await expect
      .poll(() => attempt('delete', 'namespace', 'at-work', '--dry-run=server'), { timeout: 60_000 })
      .toContain('may only delete the namespaces of its own DR tests');
    await lab.recovery.kubectl(['create', 'namespace', 'of-a-dry-run']);
    await lab.recovery.kubectl(['label', 'namespace', 'of-a-dry-run', 'antipode.dev/stand-in=true']);
    expect(await attempt('delete', 'namespace', 'of-a-dry-run', '--wait=false')).toContain('deleted');
    expect(await proxyToService('at-work')).toContain('in DR test namespaces');
    await expect.poll(() => proxyToService('of-a-test'), { timeout: 60_000 }).toContain('not found');
    const deletePod = (name: string) => attempt('-n', 'at-work', 'delete', 'pod', name, '--dry-run=server');
    for (const label of ['app', 'placeholder']) {
      const run = ['-n', 'at-work', 'run', label, '--image=none', `--labels=antipode.dev/${label}=order`];
      await expect.poll(() => lab.recovery.kubectl(run), { timeout: 60_000 }).toContain('created');
    }
    await expect.poll(() => deletePod('app'), { timeout: 60_000 }).toContain('may only delete placeholders');
    expect(await deletePod('placeholder')).toContain('deleted');
    await lab.recovery.kubectl(['-n', 'of-a-test', 'run', 'app', '--image=none']);
    expect(await attempt('-n', 'of-a-test', 'delete', 'pod', 'app', '--dry-run=server')).toContain('deleted');
    expect(await attempt('delete', 'namespace', 'of-a-test', '--wait=false')).toContain('deleted');
    await lab.recovery.kubectl(['delete', 'namespace', 'at-work', '--wait=false']);
  });

  it('cannot exec, proxy or create tokens when the custom groups are listed', async () => {
    await lab.recovery.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], {
      input: await render(['part=recovery', ...WITHHELD, 'recovery.customGroups={shop.example.com}']),
    });

    await expectPermissions(lab.recovery, REGION, narrowRecoveryPermissions);
  });
});

/** Extracts the commands that store the observers' kubeconfig. */
function shownCommands(text: string): string {
  const here = text.slice(text.indexOf('Store its kubeconfig'));
  return here
    .split('\n')
    .filter((line) => line.startsWith('  '))
    .join('\n');
}
