import { describe, expect, it } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import type { KubeObject } from '../../../api/object.ts';
import { isOurs } from '../../../api/ownership.ts';
import { type GraphRecord, recordOf, unpack } from '../../../domain/graph/render/record.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { recordGraph } from './graph-record.ts';

const scenario = anObject('DRScenario', 'dr/shop', { metadata: { uid: 'uid-1' } });
const manifest = manifestOf({
  units: ['Secret/shop/a', 'Secret/shop/b'],
  edges: [['Secret/shop/b', 'Secret/shop/a']],
});
const { signal } = new AbortController();

const captured = (changes: Partial<PointManifest> = {}): GraphRecord => recordOf({ ...manifest, ...changes });

/** An objective cluster with one ConfigMap or none. */
function objectiveWith(present?: KubeObject, refusal?: KubeError) {
  const log = recordingLog();
  const state = { configMap: present, writes: 0 };
  const objective = partialCluster('objective', {
    get: async () => state.configMap,
    apply: async (object) => {
      if (refusal !== undefined) throw refusal;
      state.writes += 1;
      state.configMap = object;
      return object;
    },
  });
  return { state, log, deps: { objective, log } };
}

describe('the published graph', () => {
  it('is a readable ConfigMap that the scenario owns', async () => {
    const { state, deps } = objectiveWith();

    await recordGraph(scenario, captured(), deps, signal);

    expect(state.configMap?.metadata).toMatchObject({
      namespace: 'dr',
      name: 'antipode-graph-shop',
      ownerReferences: [{ kind: 'DRScenario', name: 'shop', uid: 'uid-1' }],
    });
    expect(state.configMap !== undefined && isOurs(state.configMap, { namespace: 'dr', name: 'shop' })).toBe(
      true,
    );
    const data = state.configMap?.['data'] as { graph: string };
    expect(await unpack(data.graph)).toMatchObject({
      kind: 'record',
      record: { point: 'point-1', units: manifest.units, edges: manifest.edges, omitted: [] },
    });
  });

  it('is written again only when the graph has changed', async () => {
    const { state, deps } = objectiveWith();
    await recordGraph(scenario, captured(), deps, signal);

    await recordGraph(scenario, captured({ name: 'point-2' }), deps, signal);
    expect(state.writes).toBe(1);
    await recordGraph(scenario, captured({ edges: [] }), deps, signal);
    expect(state.writes).toBe(2);
  });

  it('is recreated after it was deleted', async () => {
    const { state, deps } = objectiveWith();
    await recordGraph(scenario, captured(), deps, signal);
    state.configMap = undefined;

    await recordGraph(scenario, captured(), deps, signal);

    expect(state.configMap).toMatchObject({ metadata: { name: 'antipode-graph-shop' } });
  });

  it('never replaces a ConfigMap that is not ours', async () => {
    const { state, deps, log } = objectiveWith(anObject('ConfigMap', 'dr/antipode-graph-shop'));

    await recordGraph(scenario, captured(), deps, signal);

    expect(state.writes).toBe(0);
    expect(log.lines).toMatchObject([
      { level: 'warn', message: expect.stringContaining('is not managed by this scenario') },
    ]);
  });

  it('logs a write error instead of failing the capture', async () => {
    const refusal = new KubeError('Forbidden', 'may not patch configmaps', { cluster: 'objective' });
    const { deps, log } = objectiveWith(undefined, refusal);

    await recordGraph(scenario, captured(), deps, signal);
    expect(log.lines).toMatchObject([{ message: expect.stringContaining('may not patch configmaps') }]);
  });

  it('is left alone when nothing was captured', async () => {
    const { state, deps } = objectiveWith();

    await recordGraph(scenario, undefined, deps, signal);
    expect(state.writes).toBe(0);
  });
});
