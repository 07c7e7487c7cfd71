import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { describeRegression, restarted } from './last-good.ts';

const entryOf = (key: string) => ({ key, apiVersion: '', digest: '', resourceVersion: '', bytes: 1 });

test.each([
  [{ replicas: 3 }, { replicas: 0 }, { replicas: 3 }],
  [{}, { suspend: true }, { suspend: false }],
  [{ replicas: 3 }, { replicas: 1 }, undefined],
  [{ replicas: 0 }, { replicas: 0 }, undefined],
  [{ suspend: true }, { suspend: true }, undefined],
])('an object that changed from %o to %o is restored with %o', (before, now, restart) => {
  const entry = entryOf('Deployment.apps/shop/web');
  const objectWith = (spec: object) => anObject('Deployment', 'shop/web', { spec });
  const lastGood = { manifest: { objects: [entry] }, object: () => objectWith(before) };

  expect(restarted(entry, objectWith(now), lastGood).restart).toEqual(restart);
});

test('a deleted backend is a regression, but a replaced backend is not', () => {
  const servedBy = (name: string) =>
    manifestOf({
      objects: [
        { ...entryOf('Service/shop/web'), backend: { group: 'apps', kind: 'Deployment', name } },
        entryOf(`Deployment.apps/shop/${name}`),
      ],
    });
  const [before, orphaned] = [servedBy('blue'), manifestOf({ objects: [entryOf('Service/shop/web')] })];

  expect(describeRegression(before, orphaned)).toContain('Deployment.apps/shop/blue');
  expect(describeRegression(before, servedBy('green'))).toBeUndefined();
});
