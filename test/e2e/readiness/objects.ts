/** Minimal objects for the readiness tests. */
import type { Fields } from '../../../src/api/fields.ts';

/** Pod spec fields that make a Pod unschedulable. */
export const NOWHERE = { nodeSelector: { 'test.example.com/no-such-node': 'true' } };

export const template = (name: string, spec: Fields = {}) => ({
  metadata: { labels: { app: name } },
  spec: { containers: [{ name: 'app', image: 'registry.example.com/app:1' }], ...spec },
});

/** Returns a builder for objects in a namespace. */
export const objectIn =
  (namespace: string) =>
  (apiVersion: string, kind: string, name: string, spec: Fields): Fields => ({
    apiVersion,
    kind,
    metadata: { name, namespace },
    spec,
  });
