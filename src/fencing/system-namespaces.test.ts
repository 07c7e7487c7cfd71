import { expect, it } from 'vitest';
import { writtenBy } from '../../test/support/cluster-level.ts';
import { manifestOf } from '../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../test/support/memory-cluster.ts';
import { anObject } from '../../test/support/objects.ts';
import { objectKey } from '../api/object.ts';
import { SCENARIO_LABEL } from '../api/ownership.ts';
import { decide } from '../replication/objects/overwrite-rules.ts';
import { clearingFor } from './divergence/clear-leftovers.ts';
import { livePods } from './stop-pods.ts';

const namespaces = ['kube-system', 'shop'];
const keys = ['Pod/kube-system/dns', 'Pod/shop/web'];

it.each([{}, { members: keys }])('a fence stops no Pod in a system namespace: %j', async (part) => {
  const { cluster, put } = memoryCluster('west', { '': ['Pod'] });
  put(anObject('Pod', 'kube-system/dns'), anObject('Pod', 'shop/web'));

  const pods = await livePods(cluster, { region: 'west', namespaces, ...part }, new AbortController().signal);

  expect(pods.map((pod) => objectKey(pod))).toEqual(['Pod/shop/web']);
});

it('a failback prunes nothing in a system namespace', () => {
  const objects = keys.map((key) => ({ key, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 }));
  const point = { manifest: manifestOf(), digest: '', object: () => undefined };

  expect(clearingFor(point, manifestOf({ objects }), namespaces).removed).toEqual(['Pod/shop/web']);
});

it('a restore changes only its own copies in a system namespace, whatever it may adopt', () => {
  const adoption = { policy: 'All', namespaces, replacesPvcs: true } as const;
  const captured = anObject('ConfigMap', 'kube-system/dns', { data: { zone: 'west' } });
  const labelled = anObject('ConfigMap', 'kube-system/dns', {
    metadata: { labels: { [SCENARIO_LABEL]: 'dr.system' } },
  });

  const decisions = [anObject('ConfigMap', 'kube-system/dns'), writtenBy('kubeadm', labelled), labelled].map(
    (existing) => decide(captured, existing, { namespace: 'dr', name: 'system', uid: 'u', adoption }).kind,
  );

  expect(decisions).toEqual(['accept', 'accept', 'update']);
});
