import { describe, expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { isAsDesired, withDesiredDigest, withLiveReplicas } from './as-desired.ts';

const web = (replicas: number, metadata: object = {}) =>
  anObject('Deployment', 'shop/web', { metadata, spec: { replicas } });

describe('an object that exists', () => {
  const desired = withDesiredDigest(web(3));

  test('is left alone while the desired state is unchanged, whatever others have modified', () => {
    expect(isAsDesired({ ...desired, spec: { replicas: 9 } }, withDesiredDigest(web(3)))).toBe(true);
    expect(isAsDesired(desired, withDesiredDigest(web(4)))).toBe(false);
  });

  test('is compared by content if the first release wrote it without a digest', () => {
    expect(isAsDesired(web(3), desired)).toBe(true);
    expect(isAsDesired(web(4), desired)).toBe(false);
  });

  test('is written again if it is a standby object', () => {
    const { annotations } = desired.metadata;
    const standby = web(3, { annotations: { ...annotations, 'antipode.dev/standby': '{"changes":[]}' } });
    expect(isAsDesired(standby, desired)).toBe(false);
  });
});

test.each([
  ['scaled here', 5, '2026-01-02T00:00:00Z', 5],
  ['scaled in the source before it was created here', 5, '2025-12-31T00:00:00Z', 3],
  ['scaled to zero', 0, '2026-01-02T00:00:00Z', 3],
])('gets the right replica count on update if it was %s', (_, replicas, time, expected) => {
  const fieldsV1 = { 'f:spec': { 'f:replicas': {} } };
  const scaled = { manager: 'kube-controller-manager', operation: 'Update', subresource: 'scale' };
  const metadata = {
    creationTimestamp: '2026-01-01T00:00:00Z',
    managedFields: [{ ...scaled, time, fieldsV1 }],
  };
  expect(withLiveReplicas(web(3), web(replicas, metadata))).toMatchObject({ spec: { replicas: expected } });
});
