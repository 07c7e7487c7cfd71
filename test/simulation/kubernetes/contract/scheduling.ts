/** The contract of the scheduler. It changes no existing node, because the clauses share their cluster. */
import { expect } from 'vitest';
import { at } from '../json.ts';
import type { Node } from '../objects.ts';
import { type Clauses, type Client, expectRefusal, including, saying } from './client.ts';
import { claim, mounting, type Named, named, pod, requesting } from './manifests.ts';

const [HOST, ZONE] = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'];
const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';

const on = (key: string, value: unknown) => ({
  nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: [value] }] }],
});
const besides = (app: string, topologyKey: string) => ({
  labelSelector: { matchLabels: { app } },
  topologyKey,
});

async function nodeOf(client: Client, manifest: Named): Promise<Node> {
  const { spec } = await client.until(await client.create(manifest), {
    spec: { nodeName: expect.any(String) },
  });
  return (await client.get(named('Node', String(at(spec, 'nodeName'))))) as Node;
}

const unschedulable = (text: string) => ({
  status: {
    conditions: including({
      type: 'PodScheduled',
      status: 'False',
      reason: 'Unschedulable',
      ...saying(text),
    }),
  },
});

async function expectPending(client: Client, manifest: Named, text: string): Promise<void> {
  await client.until(await client.create(manifest), unschedulable(text));
}

/** Binds the PVC `data` to a volume that no driver serves. */
async function bindVolume(client: Client, nodeAffinity?: object): Promise<void> {
  const storageClassName = client.namespace;
  await client.create(
    named('StorageClass', storageClassName, { provisioner: 'example.com/none', allowVolumeExpansion: true }),
  );
  const spec = {
    storageClassName,
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    nodeAffinity,
  };
  await client.create(
    named('PersistentVolume', client.namespace, {
      spec: { ...spec, nfs: { server: 'filer.invalid', path: '/' } },
    }),
  );
  await client.until(await client.create(claim('data', { storageClassName })), {
    status: { phase: 'Bound' },
  });
}

export const SCHEDULING: Clauses = {
  'a Pod follows its volume, and is unschedulable if its constraints exclude that node': async (client) => {
    const { name } = (await nodeOf(client, pod('first'))).metadata;
    await bindVolume(client, { required: on(HOST, name) });
    expect((await nodeOf(client, pod('a', mounting('data')))).metadata.name).toBe(name);
    const elsewhere = {
      nodeSelectorTerms: [{ matchExpressions: [{ key: HOST, operator: 'NotIn', values: [name] }] }],
    };
    await expectPending(
      client,
      pod('b', { ...mounting('data'), affinity: { nodeAffinity: { [REQUIRED]: elsewhere } } }),
      "node(s) didn't match PersistentVolume's node affinity",
    );
    await client.until(pod('b'), unschedulable("1 node(s) didn't match Pod's node affinity/selector"));
  },

  'a Pod waits for the Pod that attracts it, and avoids those that it repels or that repel it': async (
    client,
  ) => {
    const follower = pod('follower', {
      affinity: { podAffinity: { [REQUIRED]: [besides('leader', HOST)] } },
    });
    await expectPending(client, follower, "node(s) didn't match pod affinity rules");
    const repelling = (app: string) => ({
      affinity: { podAntiAffinity: { [REQUIRED]: [besides(app, ZONE)] } },
    });
    const { name, labels } = (await nodeOf(client, pod('leader', repelling('stranger')))).metadata;
    await client.until(follower, { spec: { nodeName: name } });
    expect((await nodeOf(client, pod('rival', repelling('leader')))).metadata.labels?.[ZONE]).not.toBe(
      labels?.[ZONE],
    );
    const nodeSelector = { [HOST]: name };
    await expectPending(
      client,
      pod('b', { ...repelling('leader'), nodeSelector }),
      "1 node(s) didn't match pod anti-affinity rules",
    );
    await expectPending(
      client,
      pod('stranger', { nodeSelector }),
      "1 node(s) didn't satisfy existing pods anti-affinity rules",
    );
  },

  'Pods are spread over the zones': async (client) => {
    const spread = { ...besides('web', ZONE), maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' };
    const zones = new Set<unknown>();
    for (const name of ['a', 'b', 'c']) {
      const manifest = {
        ...pod(name, { topologySpreadConstraints: [spread] }),
        metadata: { name, labels: { app: 'web' } },
      };
      zones.add((await nodeOf(client, manifest)).metadata.labels?.[ZONE]);
    }
    expect(zones.size).toBe(3);
  },

  'a cordon, a taint and a lack of CPU each keep a Pod off a node': async (client) => {
    const { namespace: name } = client;
    const capacity = { cpu: '1', pods: '10' };
    const node = await client.create(
      named('Node', name, {
        metadata: { labels: { [HOST]: name } },
        spec: { unschedulable: true, taints: [{ key: 'pool', value: 'db', effect: 'NoSchedule' }] },
      }),
    );
    const status = { capacity, allocatable: capacity, conditions: [{ type: 'Ready', status: 'True' }] };
    await client.patch(node, { status }, '/status');
    const pinned = {
      nodeSelector: { [HOST]: name },
      terminationGracePeriodSeconds: 0,
      ...requesting({ requests: { cpu: '600m' } }),
    };
    await expectPending(client, pod('a', pinned), '1 node(s) were unschedulable');
    await client.patch(node, { spec: { unschedulable: false } });
    await client.until(pod('a'), unschedulable('1 node(s) had untolerated taint'));
    const tolerant = { ...pinned, tolerations: [{ operator: 'Exists' }] };
    await nodeOf(client, pod('b', tolerant));
    await expectPending(client, pod('c', tolerant), '1 Insufficient cpu');
    await client.remove(pod('b'));
    await client.until(pod('c'), { spec: { nodeName: name } });
  },

  'a preferred affinity of the lowest weight draws the Pods that it selects to its node': async (client) => {
    const { name } = (await nodeOf(client, pod('first'))).metadata;
    const podAffinityTerm = { ...besides('drawn', HOST), namespaces: [client.namespace] };
    const podAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm }] };
    await client.until(await client.create(pod('holder', { nodeName: name, affinity: { podAffinity } })), {
      status: { phase: 'Running' },
    });
    for (const own of ['a', 'b', 'c', 'd']) {
      const { metadata, ...rest } = pod(own);
      const drawn = { ...rest, metadata: { ...metadata, labels: { app: 'drawn' } } };
      expect((await nodeOf(client, drawn)).metadata.name).toBe(name);
    }
  },

  'the request of a PVC can be lowered while it exceeds the capacity': async (client) => {
    await bindVolume(client);
    const resize = (storage: string) =>
      client.patch(claim('data'), { spec: { resources: { requests: { storage } } } });
    await resize('2000Gi');
    await resize('20Gi');
    await client.stays(claim('data'), { status: { capacity: { storage: '1Gi' } } });
    await expectRefusal(resize('1Gi'), 422, saying('can not be less than status.capacity'));
  },
};
