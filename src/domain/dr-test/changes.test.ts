import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { changesSince } from './changes.ts';

const point = (name: string, digests: Readonly<Record<string, string>>) =>
  manifestOf({
    name,
    objects: Object.entries(digests).map(([key, digest]) => ({
      key,
      digest,
      apiVersion: 'v1',
      resourceVersion: '1',
      bytes: 1,
    })),
  });

test('it is told what has changed, come and gone since the last point that was proven', () => {
  const proven = point('monday', {
    'Secret/shop/db': 'a',
    'ConfigMap/shop/old': 'b',
    'Service/shop/web': 'c',
  });
  const now = point('tuesday', {
    'Secret/shop/db': 'x',
    'Service/shop/web': 'c',
    'Job.batch/shop/seed': 'd',
  });
  expect(changesSince(proven, now)).toBe(
    'Since monday, which was proven: changed: Secret/shop/db; new: Job.batch/shop/seed; gone: ConfigMap/shop/old.',
  );
  expect(changesSince(proven, { ...proven, name: 'tuesday' })).toContain('its objects are the same');
});
