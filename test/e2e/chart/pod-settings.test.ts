/** The chart's values for security contexts, extra variables and volumes, disruptions and network access. */
import { loadAll } from 'js-yaml';
import { describe, expect, it } from 'vitest';
import { arrayAt, at, fieldsAt, textAt } from '../../../src/api/fields.ts';
import { tokenAudience } from '../../../src/api/region-identities.ts';
import { AGENT_SECRET } from '../../../src/domain/objects/own-names.ts';
import { parseOptions } from '../../../src/operator/options.ts';
import { CHART, helm, notes } from './helm.ts';

const OPENSHIFT = ['--api-versions', 'security.openshift.io/v1'];
const NON_ROOT = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } };

/** Renders the operator and the console, and returns the objects of one kind: the console's first. */
async function rendered(kind: string, values: object, flags: readonly string[] = []): Promise<unknown[]> {
  const all = { crds: { install: false }, console: { enabled: true }, ...values };
  const sets = Object.entries(all).flatMap(([key, value]) => [
    '--set-json',
    `${key}=${JSON.stringify(value)}`,
  ]);
  const nameOf = (object: unknown): string => textAt(object, 'metadata', 'name') ?? '';
  return loadAll(await helm(['template', 'antipode', CHART, ...sets, ...flags]))
    .filter((object) => textAt(object, 'kind') === kind)
    .toSorted((one, other) => nameOf(other).localeCompare(nameOf(one)));
}

const pods = async (values: object, flags?: readonly string[]) =>
  (await rendered('Deployment', values, flags)).map((one) => fieldsAt(one, 'spec', 'template', 'spec'));
const contexts = async (values: object, flags?: readonly string[]) =>
  (await pods(values, flags)).map((pod) => at(pod, 'securityContext'));

describe('Security contexts', () => {
  const ids = { ...NON_ROOT, runAsUser: 65_532, runAsGroup: 65_532 };
  const fixed = [ids, { ...ids, fsGroup: 65_532, fsGroupChangePolicy: 'OnRootMismatch' }];
  const assigned = [NON_ROOT, { ...NON_ROOT, fsGroupChangePolicy: 'OnRootMismatch' }];

  it.each([
    ['fixed IDs by default', {}, [], fixed],
    ['no IDs on OpenShift', {}, OPENSHIFT, assigned],
    ['fixed IDs on OpenShift on request', { fixedIDs: 'Always' }, OPENSHIFT, fixed],
    ['no IDs elsewhere on request', { fixedIDs: 'Never' }, [], assigned],
  ])('have %s', async (_what, values, flags, expected) => {
    expect(await contexts(values, flags)).toEqual(expected);
  });

  it('take fields from the values, including false, and keep the other defaults', async () => {
    const both = await pods({
      podSecurityContext: { runAsUser: 1_000_680_000 },
      securityContext: { readOnlyRootFilesystem: false },
    });

    const expected = {
      securityContext: { ...ids, runAsUser: 1_000_680_000 },
      containers: [{ securityContext: { readOnlyRootFilesystem: false, allowPrivilegeEscalation: false } }],
    };
    expect(both).toMatchObject([expected, expected]);
  });
});

describe('Extra variables and volumes', () => {
  it('are added to the operator, with their text unchanged', async () => {
    const variable = { name: 'NO_PROXY', value: '{{ .svc }}, a: b' };
    const volume = { name: 'ca', configMap: { name: 'private-ca' } };
    const mount = { name: 'ca', mountPath: '/etc/ca' };

    const [, pod] = await pods({ extraEnv: [variable], extraVolumes: [volume], extraVolumeMounts: [mount] });

    expect(pod).toMatchObject({
      containers: [{ env: [{ name: 'POD_NAME' }, variable], volumeMounts: [{ name: 'tmp' }, mount] }],
      volumes: [{ name: 'tmp' }, volume],
    });
  });

  it.each([
    [{ extraEnv: [{ name: 'PORT', value: 1 }] }, 'extraEnv'],
    [{ extraEnv: [{ name: 'POD_NAME', value: 'same' }] }, 'extraEnv: POD_NAME'],
    [{ extraVolumes: [{ name: 'tmp', emptyDir: {} }] }, 'extraVolumes: the name tmp'],
    [{ extraVolumeMounts: [{ name: 'ca', mountPath: '/etc/ca' }] }, 'extraVolumeMounts: there is no volume'],
  ])('are rejected if they are %j', async (values, error) => {
    await expect(pods(values)).rejects.toThrow(error);
  });
});

describe('The fence agent', () => {
  const region = { part: 'source' };

  it.each([{ part: 'operator' }, { part: 'observer' }, { ...region, bothWays: false }])(
    'is absent with %j',
    async (values) => {
      expect(JSON.stringify(await rendered('Deployment', values))).not.toContain('fence-agent');
    },
  );

  it('has arguments that the program accepts, and no IDs on OpenShift', async () => {
    const [pod] = await pods(region, OPENSHIFT);

    const args = arrayAt(arrayAt(pod, 'containers')[0], 'args').map(String);
    expect(parseOptions(args)).toMatchObject({ options: { isFenceAgent: true } });
    expect(at(pod, 'securityContext')).toEqual(NON_ROOT);
  });

  it('takes the settings for Pods, which cannot change the labels that identify it', async () => {
    const podLabels = { 'azure.workload.identity/use': 'true', 'app.kubernetes.io/component': 'other' };
    const tolerations = [{ key: 'pool', operator: 'Exists' }];

    const [agent] = await rendered('Deployment', {
      ...region,
      podLabels,
      tolerations,
      priorityClassName: 'high',
    });

    expect(at(agent, 'spec', 'template')).toMatchObject({
      metadata: { labels: { ...podLabels, 'app.kubernetes.io/component': 'fence-agent' } },
      spec: { priorityClassName: 'high', tolerations: expect.arrayContaining(tolerations) },
    });
  });

  it('has a Secret without data, which no upgrade can therefore reset', async () => {
    const metadata = expect.objectContaining(AGENT_SECRET);

    expect(await rendered('Secret', region)).toEqual([{ apiVersion: 'v1', kind: 'Secret', metadata }]);
  });
});

describe('region identities', () => {
  const gke = { provider: 'GKE', serviceAccount: 'a@p.iam.gserviceaccount.com' };

  it('get a projected token where the operator reads it, with the audience that it requires', async () => {
    const regionIdentities = { west: { provider: 'ServiceAccount' }, north: gke };

    const [, pod] = await pods({ regionIdentities });

    const [container] = arrayAt(pod, 'containers');
    const directory = textAt(arrayAt(container, 'volumeMounts').at(-1), 'mountPath');
    expect(parseOptions(arrayAt(container, 'args').map(String))).toMatchObject({
      options: { logins: { identities: regionIdentities, directory } },
    });
    expect(arrayAt(pod, 'volumes').at(-1)).toMatchObject({
      projected: { sources: [{ serviceAccountToken: { path: 'west', audience: tokenAudience('west') } }] },
    });
  });

  it.each([
    [{ west: gke, north: gke }, 'north and west'],
    [{ west: { provider: 'EKS' } }, 'clusterARN'],
    [{ west: { ...gke, provider: 'InCluster' } }, 'regionIdentities.west.serviceAccount'],
  ])('are rejected if they are %j', async (regionIdentities, error) => {
    await expect(pods({ regionIdentities })).rejects.toThrow(error);
  });
});

describe.each([
  ['PodDisruptionBudget', 'podDisruptionBudget', 'selector'],
  ['NetworkPolicy', 'networkPolicy', 'podSelector'],
])('A %s', (kind, value, selector) => {
  it('is not added by default, or to a region', async () => {
    expect(await rendered(kind, {})).toEqual([]);
    expect(await rendered(kind, { part: 'source', [value]: { enabled: true } })).toEqual([]);
  });

  it('selects the Pods of each Deployment', async () => {
    const objects = await rendered(kind, { [value]: { enabled: true } });

    const expected = (await rendered('Deployment', {})).map((one) => at(one, 'spec', 'selector'));
    expect(objects.map((one) => at(one, 'spec', selector))).toEqual(expected);
  });
});

it('The NetworkPolicy restricts egress only if rules are listed, and then still allows DNS', async () => {
  const from = [{ podSelector: { matchLabels: { app: 'prometheus' } } }];
  const rule = { ports: [{ port: 443 }] };

  const [, open] = await rendered('NetworkPolicy', { networkPolicy: { enabled: true } });
  const [, narrow] = await rendered('NetworkPolicy', {
    networkPolicy: { enabled: true, metricsFrom: from, egress: [rule] },
  });

  expect(at(open, 'spec', 'policyTypes')).toEqual(['Ingress']);
  expect(at(narrow, 'spec')).toMatchObject({
    policyTypes: ['Ingress', 'Egress'],
    ingress: [{ from }, { ports: [{ port: 'downloads' }] }],
  });
  expect(arrayAt(narrow, 'spec', 'egress')).toEqual([
    { ports: expect.arrayContaining([{ port: 53, protocol: 'UDP' }]) },
    rule,
  ]);
});

it.each(['source', 'recovery'])('The notes for part=%s lead to region add', async (part) => {
  expect(await notes([`part=${part}`])).toContain('kubectl dr region add NAME --context CONTEXT');
});

it.each(['source', 'observer'])('The notes for part=%s request no token that expires', async (part) => {
  expect(await notes([`part=${part}`, 'observers.enabled=true'])).not.toContain('create token');
});

it.each([
  ['v1.34.1', {}, ['system:authenticated']],
  ['v1.34.1', { groups: [] }, []],
  ['v1.34.1-gke.1200', {}, []],
  ['v1.34.1-gke.1200', { groups: ['ops'] }, ['ops']],
])('On %s with downloads %j, the groups %j can download', async (version, downloads, expected) => {
  const bindings = await rendered('RoleBinding', { downloads }, ['--kube-version', version]);

  const groups = bindings
    .flatMap((one) => arrayAt(one, 'subjects'))
    .filter((one) => at(one, 'kind') === 'Group');
  expect(groups.map((one) => at(one, 'name'))).toEqual(expected);
});
