import { expect, test } from 'vitest';
import { scopedStore } from '../../../api/allowlists.ts';
import { store } from '../../../api/v1alpha1/dr-scenario-store.ts';
import { OPEN_TO_ALL } from './grant.ts';
import { defaultLockPeriod } from './stores.ts';

const short = { scenariosIn: ['team'], location: 's3://points', maxLockPeriod: '24h' };

test.each([
  [[], '72h'],
  [[short], '24h'],
  [[short, { ...short, maxLockPeriod: undefined }], '72h'],
  [[{ ...short, scenariosIn: ['other'] }], '72h'],
  [[{ ...short, location: 's3://point' }], '72h'],
])('with the entries %j, the default lock lasts %s', (entries, expected) => {
  const policy = { ...OPEN_TO_ALL, stores: entries.map((entry) => scopedStore.parse(entry)) };

  expect(defaultLockPeriod(store.parse({ s3: { bucket: 'points' } }), { namespace: 'team', policy })).toBe(
    expected,
  );
});
