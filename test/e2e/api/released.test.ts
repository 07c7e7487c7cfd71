/** Objects written by an earlier release remain valid, unchanged, under the current CRDs. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabCluster } from '../../../hack/lab/types.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { RELEASED_OBJECT_FILES, releasedObjects } from '../../support/released.ts';
import { getLab } from '../lab.ts';
import { applyCrds } from './kubectl.ts';

const NAMESPACE = 'released';
let objective: LabCluster;

beforeAll(async () => {
  objective = (await getLab()).objective;
  await applyCrds(objective);
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } };
  await objective.kubectl(['apply', '-f', '-'], { input: JSON.stringify(namespace) });
});

afterAll(async () => {
  await objective.kubectl(['delete', 'rh', '-l', 'released', '--ignore-not-found']);
  await objective.kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found']);
});

describe.each(RELEASED_OBJECT_FILES)('%s/%s', async (version, file) => {
  const objects = await releasedObjects(version, file);

  it.each(objects.map((object) => [object.kind, object.metadata.name, object] as const))(
    'has a %s %s that the API server accepts with its status unchanged',
    async (_kind, _name, object) => {
      const { apiVersion, kind, spec, status } = object;
      const name = `${version}-${RELEASED_OBJECT_FILES.findIndex((entry) => entry[0] === version && entry[1] === file)}-${object.metadata.name}`;
      const place = object.metadata.namespace === undefined ? {} : { namespace: NAMESPACE };
      const metadata = { name, labels: { released: '' }, ...place };
      const apply = async (parts: object, ...args: readonly string[]): Promise<KubeObject> => {
        const options = ['--server-side', '--validate=strict', '-o', 'json', '-f', '-', ...args];
        const input = JSON.stringify({ apiVersion, kind, metadata, ...parts });
        return JSON.parse(await objective.kubectl(['apply', ...options], { input }));
      };

      expect(await apply({ spec })).toMatchObject({ spec });
      expect((await apply({ status }, '--subresource=status'))['status']).toEqual(status);
    },
  );
});
