import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { changesSince } from './changes-since-last-pass.ts';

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

test('lists the objects changed, added and removed since the last point that passed a DR test', () => {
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
    'Since monday, which passed a DR test: changed: Secret/shop/db; new: Job.batch/shop/seed; removed: ConfigMap/shop/old.',
  );
  expect(changesSince(proven, { ...proven, name: 'tuesday' })).toContain('no objects changed');
});
