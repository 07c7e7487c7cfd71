import { expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { textAt } from '../../api/fields.ts';
import { createPermissionCheck } from './rbac.ts';

const FREEZE = 'update freeze';
const settings = anObject('ConfigMap', 'antipode-data/antipode-mover', { data: { image: 'mover' } });

test.for<[string, readonly string[], readonly string[]]>([
  ['the defaults', [], []],
  ['no fencing', ['update validatingadmissionpolicies'], ['bothWays']],
  ['exec only in DR tests', [FREEZE, 'update exec'], ['hooks.enabled']],
  ['exec for the checks of moves', [FREEZE], []],
  [
    'exec from a role of its own',
    [FREEZE, 'create proxy', 'update proxy', 'update exec'],
    ['recovery.tests'],
  ],
  [
    'no optional value',
    [FREEZE, 'update proxy', 'create exec', 'delete persistentvolumeclaims', 'mover'],
    ['bothWays', 'recovery.tests', 'hooks.enabled', 'mover.enabled'],
  ],
])('a region with %s (denies %j) lacks %j', async ([, denied, lacks]) => {
  const cluster = partialCluster('eu-west', {
    get: async () => (denied.includes('mover') ? undefined : settings),
    raw: async () => 'ok',
    create: async (review) => {
      const asked = (field: string) => textAt(review, 'spec', 'resourceAttributes', field);
      const request = `${asked('verb')} ${asked('subresource') ?? asked('resource')}`;
      return { ...review, status: { allowed: !denied.includes(request) } };
    },
  });

  expect(await createPermissionCheck(manualClock())(cluster, new AbortController().signal)).toEqual(lacks);
});
