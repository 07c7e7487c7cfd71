import { expect, test } from 'vitest';
import { kubeconfigOf } from '../../test/support/kube/api-server.ts';
import { CERTIFICATE } from '../../test/support/kube/certificates.ts';
import { type ManualClock, manualClock } from '../../test/support/manual-clock.ts';
import { partialCluster } from '../../test/support/region.ts';
import { silent } from '../../test/support/silent-log.ts';
import type { KubeObject } from '../api/object.ts';
import { instant, millis, seconds } from '../domain/time.ts';
import type { Cluster, ClusterAccess, Informer, InformerOptions, ResourceType } from './cluster.ts';
import type { Connection } from './kubeconfig.ts';
import { startRegionClusters } from './region-clusters.ts';
import type { RenewableCluster } from './renewable-cluster-types.ts';
import { CLOSE_GRACE } from './retired-clients.ts';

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
async function world(first: string | undefined) {
  const clock = manualClock(instant(Date.parse('2026-06-01T00:00:00Z')));
  const stop = new AbortController();
  const changed = new Map<string, InformerOptions['onChange']>();
  const state = { kubeconfig: first, isDeclared: true };
  const region: KubeObject = {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'RegionHealth',
    metadata: { name: 'west' },
    spec: { clusterRef: { secretName: 'west' } },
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
  const clusters = startRegionClusters(
    { objective, namespace: 'antipode', clock, log: silent, connect, onChange: () => undefined },
    stop.signal,
  );
  await clusters.synced(never);
  return {
    clock,
    clients,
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
