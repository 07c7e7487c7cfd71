import { describe, expect, it } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { stopEarlierCopies } from './detect-conflicts.ts';

const signal = new AbortController().signal;
const identity = { namespace: 'dr', name: 'shop', uid: 'uid-1' };
const ours = { labels: { [SCENARIO_LABEL]: 'dr.shop' } };

/** @param live an object that the first execution restored into `shop`, which is now mapped to `shop-dr` */
async function stopping(live: KubeObject, isStarted = true) {
  const wanted = { ...live, metadata: { name: live.metadata.name, namespace: 'shop-dr' } };
  const key = objectKey(wanted);
  const object = { key, apiVersion: live.apiVersion, digest: '', resourceVersion: '', bytes: 0 };
  const patches: unknown[] = [];
  const target = partialCluster('eu-north', {
    typeFor: async ({ kind }) => ({
      group: '',
      version: 'v1',
      resource: '',
      kind,
      namespaced: true,
      verbs: [],
    }),
    get: async (_type, place) => (place.namespace === 'shop' ? live : undefined),
    mergePatch: async (_type, place, patch) => {
      patches.push([place.namespace, patch]);
      return live;
    },
  });
  const manifest = manifestOf({ units: [key], objects: [object] });
  const point = { manifest, digest: '', object: () => wanted };
  const moved = [{ from: 'shop', to: 'shop-dr' }];
  return {
    stopped: await stopEarlierCopies(moved, () => isStarted, { point, target, identity }, signal),
    patches,
  };
}

describe('a workload that an earlier execution restored into another namespace', () => {
  const web = aWorkload('Deployment', 'shop/web', {}, { replicas: 3 });
  const running = { ...web, metadata: { ...web.metadata, ...ours }, status: { replicas: 3 } };

  it('is scaled to zero, and waited for while its Pods run', async () => {
    const { stopped, patches } = await stopping(running);
    expect(patches).toEqual([['shop', expect.objectContaining({ spec: { replicas: 0 } })]]);
    expect(stopped).toEqual({ running: ['Deployment.apps/shop/web'], unstoppable: [] });
  });

  it('keeps running when it cannot start in its new namespace', async () => {
    expect((await stopping(running, false)).patches).toEqual([]);
  });

  it("is not confused with a workload without the scenario's label", async () => {
    expect((await stopping({ ...web, status: { replicas: 3 } })).patches).toEqual([]);
  });

  it('is reported when Antipode does not know how to stop it', async () => {
    const pod = { spec: { podTemplate: { spec: { containers: [{}] } } }, apiVersion: 'example.com/v1' };
    const { stopped } = await stopping(anObject('Engine', 'shop/engine', { ...pod, metadata: ours }));
    expect(stopped.unstoppable).toEqual(['Engine.example.com/shop/engine']);
  });
});
