/** A restore never prepares an object as new because of an absence that has since ended. */
import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { objectKey } from '../../api/object.ts';
import { tick } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { restoreObjects } from './restore.ts';
import { type RestoreContext, sessions } from './sessions.ts';

const { signal } = new AbortController();

/** A region that loses the response to a successful create. */
function aRegion(kind: string) {
  const object = anObject(kind, 'shop/db');
  const key = objectKey(object);
  const region = memoryCluster('eu-north', { '': ['Namespace', kind] });
  region.put(anObject('Namespace', 'shop'));
  const cluster: Cluster = {
    ...region.cluster,
    create: async (...request) => {
      await region.cluster.create(...request);
      throw new KubeError('Unreachable', 'connection reset', { cluster: 'eu-north' });
    },
  };
  const point = { digest: '', manifest: manifestOf({ units: [key] }), object: () => object };
  const preparedAs: string[] = [];
  /** Starts a session that believes the object to be absent. @returns a function that restores it */
  const aSession = () => {
    const context: RestoreContext = {
      ...sessions({ tick: () => tick(0) })(point, cluster),
      point,
      scenario: { namespace: 'dr', name: 'shop', uid: 'u' },
      options: { conflicts: 'Report' },
      log: silent,
      volumes: {
        hasSurvivor: async () => false,
        placed: async (_key, _object, existing) => void preparedAs.push(existing ? 'existing' : 'new'),
      },
    };
    context.target.presence.markGroupAbsent(key);
    return () => restoreObjects(context, [key], signal);
  };
  return { aSession, preparedAs };
}

test.each(['PersistentVolumeClaim', 'ConfigMap'])(
  'a %s is looked up after its create got no response',
  async (kind) => {
    const { aSession, preparedAs } = aRegion(kind);
    const restore = aSession();

    expect(await restore()).toMatchObject([{ kind: 'blocked' }]);
    expect(await restore()).toMatchObject([{ kind: 'applied' }]);
    expect(preparedAs).toEqual(['new', 'existing']);
  },
);

test('a PVC that another process has created since the list is not prepared again', async () => {
  const { aSession, preparedAs } = aRegion('PersistentVolumeClaim');
  const [first, second] = [aSession(), aSession()];
  await first();

  expect(await second()).toMatchObject([{ kind: 'applied' }]);
  expect(preparedAs).toEqual(['new', 'existing']);
});
