import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { hasRunningWorkload } from './running-pods.ts';

test.each([
  ['a Deployment', true, 'apps/v1', 'Deployment', 1, undefined],
  ['a Deployment that was partly available', true, 'apps/v1', 'Deployment', 2, { message: '', available: 1 }],
  ['a Deployment that never ran', false, 'apps/v1', 'Deployment', 1, { message: '' }],
  ['a Deployment without replicas', false, 'apps/v1', 'Deployment', 0, undefined],
  ['a DaemonSet', false, 'apps/v1', 'DaemonSet', undefined, undefined],
  ['a CronJob', false, 'batch/v1', 'CronJob', undefined, undefined],
  ['a custom resource', false, 'db.example/v1', 'Cluster', 1, undefined],
])('the readiness of %s shows that a Pod runs: %s', (_, expected, apiVersion, kind, replicas, stood) => {
  const objects = [{ key: 'it', apiVersion, digest: '', resourceVersion: '1', bytes: 0, stood }];
  const object = () => ({ apiVersion, kind, metadata: { name: 'it' }, spec: { replicas } });

  expect(hasRunningWorkload({ manifest: manifestOf({ units: ['it'], objects }), object })).toBe(expected);
});
