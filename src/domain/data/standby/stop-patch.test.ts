import { describe, expect, it } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { STANDBY_ANNOTATION } from './annotation.ts';
import { planStop } from './stop-patch.ts';

describe('stopping a workload', () => {
  it('scales it to zero, keeps its PVCs and finalizers, and records the original values', () => {
    const policy = { whenScaled: 'Delete' };
    const set = aWorkload(
      'StatefulSet',
      'shop/db',
      {},
      { replicas: 3, persistentVolumeClaimRetentionPolicy: policy },
    );
    const stopping = planStop({ ...set, metadata: { ...set.metadata, finalizers: ['example.com/hold'] } });
    const changes = [
      { field: '/spec/replicas', was: 3 },
      { field: '/spec/persistentVolumeClaimRetentionPolicy/whenScaled', was: 'Delete' },
    ];
    expect(stopping).toEqual({
      kind: 'patch',
      patch: {
        metadata: { annotations: { [STANDBY_ANNOTATION]: JSON.stringify({ changes }) } },
        spec: { replicas: 0, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } },
      },
    });
  });

  it('does nothing if it is already stopped', () => {
    expect(planStop(aWorkload('Deployment', 'shop/web', {}, { replicas: 0 }))).toEqual({ kind: 'at-rest' });
  });

  it('reports a kind that no rule can stop', () => {
    const cluster = anObject('Cluster', 'shop/pg', {
      apiVersion: 'postgresql.cnpg.io/v1',
      spec: { instances: 3 },
    });
    expect(planStop(cluster)).toEqual({ kind: 'unknown' });
  });
});
