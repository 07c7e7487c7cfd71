/** Helpers for building sample objects. */
import type { KubeObject } from '../../src/api/object.ts';
import { API_VERSION } from '../../src/api/v1alpha1/common.ts';

const NOW = Date.now();
/** The timestamp that many seconds ago. */
export const ago = (seconds: number): string => new Date(NOW - seconds * 1000).toISOString();

/** Hostile text: it breaks a page that interprets it as markup, or that cannot wrap it. */
export const HOSTILE_TEXT = `<img src=x onerror="document.title='broken'">"'&amp; \u202Eesrever\u202C ${'W'.repeat(60)}`;

export const object = (
  kind: string,
  name: string,
  spec: object,
  status: object,
  createdAt = ago(9e5),
): KubeObject => ({
  apiVersion: API_VERSION,
  kind,
  metadata: {
    name,
    ...(kind === 'RegionHealth' ? {} : { namespace: 'dr' }),
    resourceVersion: '1',
    generation: 1,
    creationTimestamp: createdAt,
  },
  spec,
  status,
});

/** @param age seconds since its last renewal */
export const operatorLease = (age: number): KubeObject => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { namespace: 'antipode-system', name: 'antipode' },
  spec: {
    holderIdentity: 'antipode-7c9',
    leaseDurationSeconds: 600,
    renewTime: new Date(Date.now() - age * 1000).toISOString(),
  },
});
