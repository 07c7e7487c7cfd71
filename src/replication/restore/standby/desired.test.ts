import { describe, expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import { STANDBY_ANNOTATION } from '../../../domain/data/standby/annotation.ts';
import { inert } from '../../../domain/data/standby/inert.ts';
import { decideStandby, STANDBY_DIGEST_ANNOTATION, toPrune } from './desired.ts';
import type { Live } from './live.ts';

const noted = (object: KubeObject, digest: string): KubeObject => ({
  ...object,
  metadata: {
    ...object.metadata,
    annotations: { ...object.metadata.annotations, [STANDBY_DIGEST_ANNOTATION]: digest },
  },
});

function desiredWith(replicas: number): KubeObject {
  const made = inert(anObject('Deployment', 'shop/web', { spec: { replicas } }));
  if (made.kind === 'held-back') throw new Error(made.reason);
  return noted(made.object, 'd1');
}

const desired = desiredWith(3);

describe('a standby object', () => {
  it('is missing when it does not exist', () => {
    expect(decideStandby(desired, undefined)).toEqual({ kind: 'missing' });
  });

  it('is as desired, whatever the cluster has added', () => {
    const live = { ...desired, spec: { replicas: 0, progressDeadlineSeconds: 600 }, status: {} };
    expect(decideStandby(desired, live)).toEqual({ kind: 'as-desired' });
  });

  it('has drifted when a field has changed since it was written', () => {
    expect(decideStandby(desired, { ...desired, spec: { replicas: 2 } })).toEqual({
      kind: 'drifted',
      fields: ['spec.replicas'],
    });
  });

  it('is outdated, not drifted, when the desired state has changed', () => {
    expect(decideStandby(noted(desired, 'd2'), desired)).toEqual({ kind: 'outdated' });
  });

  it('is in use without the standby annotation, even while terminating', () => {
    const working = anObject('Deployment', 'shop/web', {
      metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' },
      spec: { replicas: 3 },
    });
    expect(decideStandby(desired, working)).toEqual({ kind: 'in-use' });
  });
});

describe('pruning', () => {
  const type = { group: '', version: 'v1', resource: '', kind: '', namespaced: true, verbs: [] };
  const live = (key: string, object: KubeObject): readonly [string, Live] => [key, { object, type }];
  const mark = { annotations: { [STANDBY_ANNOTATION]: '{"changes":[]}' } };
  const found = new Map([
    live('ConfigMap/shop/desired', anObject('ConfigMap', 'shop/desired', { metadata: mark })),
    live('ConfigMap/shop/gone', anObject('ConfigMap', 'shop/gone', { metadata: mark })),
    live('ConfigMap/shop/working', anObject('ConfigMap', 'shop/working')),
    live('ConfigMap/shop/failed', anObject('ConfigMap', 'shop/failed', { metadata: mark })),
    live('Namespace/shop', anObject('Namespace', 'shop', { metadata: mark })),
    live(
      'PersistentVolumeClaim/shop/data',
      anObject('PersistentVolumeClaim', 'shop/data', { metadata: mark }),
    ),
  ]);

  it('removes only standby objects that are no longer desired, and never kinds whose deletion cascades', () => {
    const standby = {
      objects: new Map([['ConfigMap/shop/desired', desired]]),
      failed: new Map([['ConfigMap/shop/failed', 'a transform failed']]),
    };
    expect(toPrune(found, standby).map(({ object }) => object.metadata.name)).toEqual(['gone']);
  });
});
