import { describe, expect, it } from 'vitest';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import { STANDBY_ANNOTATION } from './mark.ts';
import { stoppingOf } from './stopped.ts';

describe('a workload that is to stop', () => {
  it('is scaled to nothing, keeps its claims and its finalizers, and says how it was', () => {
    const policy = { whenScaled: 'Delete' };
    const set = aWorkload(
      'StatefulSet',
      'shop/db',
      {},
      { replicas: 3, persistentVolumeClaimRetentionPolicy: policy },
    );
    const stopping = stoppingOf({ ...set, metadata: { ...set.metadata, finalizers: ['example.com/hold'] } });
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

  it('is left alone when it is at rest', () => {
    expect(stoppingOf(aWorkload('Deployment', 'shop/web', {}, { replicas: 0 }))).toEqual({ kind: 'at-rest' });
  });

  it('is told of when nothing is known that would stop it', () => {
    const cluster = anObject('Cluster', 'shop/pg', {
      apiVersion: 'postgresql.cnpg.io/v1',
      spec: { instances: 3 },
    });
    expect(stoppingOf(cluster)).toEqual({ kind: 'unknown' });
  });
});
