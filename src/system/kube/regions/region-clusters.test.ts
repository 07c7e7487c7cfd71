import { expect, test } from 'vitest';
import { connectionFrom, kubeconfigOf } from '../../../../test/support/kube/api-server.ts';
import { CERTIFICATE } from '../../../../test/support/kube/certificates.ts';
import { type ManualClock, manualClock } from '../../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { RegionIdentities } from '../../../api/region-identities.ts';
import { instant, laterBy, millis, minutes, seconds } from '../../../domain/base/time.ts';
import type { RenewableCluster } from '../client/cluster-client.ts';
import type { Connection } from '../client/kubeconfig.ts';
import type { Cluster, ClusterAccess, Informer, InformerOptions, ResourceType } from '../cluster.ts';
import { CLOSE_GRACE, startRegionClusters } from './region-clusters.ts';
import type { LoginSources } from './region-logins.ts';

const never = new AbortController().signal;
const WEST = 'https://west.test:6443';

/** Records the calls to a region's client. */
interface Client {
  readonly cluster: RenewableCluster;
  readonly connections: Connection[];
  isOpen: boolean;
}

const kubeconfig = (token: string, server = WEST, authority = CERTIFICATE): string =>
  kubeconfigOf(server, { token }, authority);

/** An objective cluster with one RegionHealth and its Secret, both controlled by the test. */
async function world(
  first: string | undefined,
  clusterRef: object = { secretName: 'west' },
  loginSources?: LoginSources,
) {
  const clock = manualClock(instant(Date.parse('2026-06-01T00:00:00Z')));
  const stop = new AbortController();
  const changed = new Map<string, InformerOptions['onChange']>();
  const state = { kubeconfig: first, isDeclared: true };
  const region: KubeObject = {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'RegionHealth',
    metadata: { name: 'west' },
    spec: { clusterRef },
  };
  const objects = (kind: string): KubeObject[] => {
    if (kind === 'RegionHealth') return state.isDeclared ? [region] : [];
    if (state.kubeconfig === undefined) return [];
    const data = { kubeconfig: Buffer.from(state.kubeconfig).toString('base64') };
    return [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'west', namespace: 'antipode' }, data }];
  };
  const informer = ({ kind }: ResourceType, { onChange }: InformerOptions): Informer => {
    changed.set(kind, onChange);
    return {
      get: ({ name }) => objects(kind).find(({ metadata }) => metadata.name === name),
      list: () => objects(kind),
      synced: async () => undefined,
      staleness: () => millis(0),
      position: () => '1',
      lastError: () => undefined,
      isWatching: () => true,
    };
  };
  const clients: Client[] = [];
  const connect = (connection: Connection, name: string): RenewableCluster => {
    const client: Client = {
      connections: [connection],
      isOpen: true,
      cluster: {
        ...partialCluster(name, {
          close: async () => {
            client.isOpen = false;
          },
        }),
        renew: (renewed) => client.connections.push(renewed),
      },
    };
    clients.push(client);
    return client.cluster;
  };
  const objective = partialCluster('objective', { informer });
  const changes: string[] = [];
  const clusters = startRegionClusters(
    {
      objective,
      namespace: 'antipode',
      clock,
      log: silent,
      connect,
      onChange: (name) => changes.push(name),
      ...(loginSources && { loginSources }),
    },
    stop.signal,
  );
  await clusters.synced(never);
  return {
    clock,
    clients,
    changes,
    access: () => clusters.region('west'),
    stop: () => stop.abort(),
    put: (text: string | undefined) => {
      state.kubeconfig = text;
      changed.get('Secret')?.({ group: '', kind: 'Secret', namespace: 'antipode', name: 'west' });
    },
    declare: (isDeclared: boolean) => {
      state.isDeclared = isDeclared;
      changed.get('RegionHealth')?.({ group: 'antipode.dev', kind: 'RegionHealth', name: 'west' });
    },
  };
}

function clusterOf(access: ClusterAccess): Cluster | undefined {
  return access.kind === 'available' ? access.cluster : undefined;
}

const tokensOf = ({ connections }: Client) =>
  connections.map(({ kubeConfig }) => kubeConfig.getCurrentUser()?.token);
const afterTheGrace = (clock: ManualClock): Promise<void> => clock.advance(millis(CLOSE_GRACE + seconds(1)));

test("a region's client stays usable across kubeconfig rotations", async () => {
  const { clock, clients, access, put } = await world(kubeconfig('1'));
  const held = clusterOf(access());
  for (const token of ['2', '3', '4']) {
    put(kubeconfig(token));
    await afterTheGrace(clock);
  }
  expect(clusterOf(access())).toBe(held);
  expect(clients.map(tokensOf)).toEqual([['1', '2', '3', '4']]);
  expect(clients.map(({ isOpen }) => isOpen)).toEqual([true]);
});

test.each([
  ['another server', kubeconfig('1', 'https://east.test:6443')],
  ['a server with another certificate authority', kubeconfig('1', WEST, `${CERTIFICATE}\n`)],
])('%s gets a new client immediately, and the old one is closed after the grace period', async (_, other) => {
  const { clock, clients, access, put } = await world(kubeconfig('1'));
  const held = clusterOf(access());
  put(other);
  expect(clusterOf(access())).toBe(clients[1]?.cluster);
  expect(clusterOf(access())).not.toBe(held);
  await clock.advance(millis(CLOSE_GRACE - 1));
  expect(clients.map(({ isOpen }) => isOpen)).toEqual([true, true]);
  await clock.advance(millis(1));
  expect(clients.map(({ isOpen }) => isOpen)).toEqual([false, true]);
});

test('a Secret that is recreated within the grace period keeps its client, and the region is unavailable meanwhile', async () => {
  const { clock, clients, access, put } = await world(kubeconfig('1'));
  expect(access().kind).toBe('available');
  put(undefined);
  expect(access()).toMatchObject({ kind: 'unavailable', reason: 'KubeconfigSecretNotFound' });
  await clock.advance(seconds(10));
  put(kubeconfig('2'));
  await afterTheGrace(clock);
  expect(clients.map(tokensOf)).toEqual([['1', '2']]);
  expect(clients.map(({ isOpen }) => isOpen)).toEqual([true]);
  expect(clusterOf(access())).toBe(clients[0]?.cluster);
});

test('a RegionHealth that is recreated after the grace period gets a new client', async () => {
  const { clock, clients, access, declare } = await world(kubeconfig('1'));
  expect(access().kind).toBe('available');
  declare(false);
  expect(access()).toMatchObject({ reason: 'RegionNotFound' });
  await afterTheGrace(clock);
  declare(true);
  expect(clusterOf(access())).toBe(clients[1]?.cluster);
  expect(clients.map(({ isOpen }) => isOpen)).toEqual([false, true]);
});

test('shutdown closes all clients immediately, including retired ones', async () => {
  const { clock, clients, access, put, stop } = await world(kubeconfig('1'));
  expect(access().kind).toBe('available');
  put(kubeconfig('1', 'https://east.test:6443'));
  stop();
  await clock.advance(millis(0));
  expect(clients.map(({ isOpen }) => isOpen)).toEqual([false, false]);
  expect(clock.sleeping()).toBe(0);
});

const ENDPOINT = { endpoint: { server: WEST } };
const PROJECTED: RegionIdentities = { west: { provider: 'ServiceAccount' } };
const START = instant(Date.parse('2026-06-01T00:00:00Z'));

/** An issuer of numbered tokens that are valid for the first hour. */
function issuer(identities = PROJECTED) {
  const state = { mode: 'works', count: 0 };
  const sources: LoginSources = {
    identities,
    directory: '/tokens',
    own: connectionFrom(kubeconfig('own', 'https://objective.test'), START),
    issue: async () => {
      if (state.mode === 'fails') throw new Error('denied');
      if (state.mode === 'hangs') await new Promise(() => undefined);
      state.count += 1;
      return { token: `issued-${state.count}`, issuedAt: START, expiresAt: laterBy(START, minutes(60)) };
    },
  };
  return { state, sources };
}

test('renewed tokens reach a client in use, and change neither the digest nor any queue', async () => {
  const { clock, clients, access, changes, stop } = await world(undefined, ENDPOINT, issuer().sources);
  const [first, notified] = [access(), changes.length];

  await clock.advance(minutes(2));

  expect(clients.map(tokensOf)).toEqual([['issued-1', 'issued-2', 'issued-3']]);
  expect([access(), changes.length]).toEqual([first, notified]);
  stop();
  await clock.advance(millis(0));
  expect(clock.sleeping()).toBe(0);
});

test.each(['fails', 'hangs'])(
  'while the issuer %s, the last token is used and the problem is reported',
  async (mode) => {
    const { state, sources } = issuer();
    const { clock, clients, access } = await world(undefined, ENDPOINT, sources);

    state.mode = mode;
    await clock.advance(minutes(3));
    expect(access()).toMatchObject({ kind: 'available', identity: { problem: expect.any(String) } });
    expect(new Set(clients.flatMap(tokensOf))).toEqual(new Set(['issued-1']));

    state.mode = 'works';
    await clock.advance(minutes(1));
    expect(access()).toMatchObject({ identity: { problem: undefined } });
  },
);

test('a token that the kubelet does not replace is reported before it expires', async () => {
  const { clock, access } = await world(undefined, ENDPOINT, issuer().sources);

  await clock.advance(minutes(50));
  expect(access()).toMatchObject({ identity: { problem: undefined } });
  await clock.advance(minutes(3));
  expect(access()).toMatchObject({ identity: { problem: expect.any(String) } });
});

test('a region is unavailable until its first token arrives', async () => {
  const { state, sources } = issuer();
  state.mode = 'fails';
  const { clock, access, changes } = await world(undefined, ENDPOINT, sources);
  expect(access()).toMatchObject({
    reason: 'IdentityUnavailable',
    message: expect.stringContaining('denied'),
  });
  changes.length = 0;

  state.mode = 'works';
  await clock.advance(seconds(5));

  expect([changes, access().kind]).toEqual([['west'], 'available']);
});

test("an endpoint cannot use another region's identity", async () => {
  const { access } = await world(
    undefined,
    ENDPOINT,
    issuer({ north: { provider: 'ServiceAccount' } }).sources,
  );

  expect(access()).toMatchObject({ reason: 'IdentityUnavailable' });
});

test("a kubeconfig Secret never gets the operator's token, and cannot redirect an endpoint", async () => {
  const other = kubeconfig('theirs', 'https://other.test');
  const stored = await world(other, undefined, issuer().sources);
  const direct = await world(other, ENDPOINT, issuer().sources);

  direct.put(other);

  expect(stored.clients.flatMap(tokensOf)).toEqual(['theirs']);
  expect(direct.clients).toMatchObject([{ connections: [{ server: WEST }] }]);
});

test("InCluster impersonates the region's ServiceAccount, and ignores the endpoint's server", async () => {
  const { clients, access } = await world(
    undefined,
    ENDPOINT,
    issuer({ west: { provider: 'InCluster' } }).sources,
  );

  expect(access().kind).toBe('available');
  expect(clients[0]?.connections).toMatchObject([
    {
      server: 'https://objective.test',
      impersonation: { 'Impersonate-User': 'system:serviceaccount:antipode-system:antipode-region' },
    },
  ]);
});
