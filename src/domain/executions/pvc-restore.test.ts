import { expect, test } from 'vitest';
import { aScenario } from '../../../test/support/overview/fixtures.ts';
import { inPlaceConsequences } from './pvc-restore.ts';

const claim = 'PersistentVolumeClaim/shop/data';
const scenario = aScenario({
  volumes: [{ claim, strategy: 'Mover', reason: '', excludedPaths: ['thumbnails'] }],
});

test.each([
  [{ objects: [claim] }, true],
  [{ objects: ['persistentvolumeclaim/shop/data'] }, true],
  [{ objects: ['PersistentVolumeClaim/shop/other'] }, false],
  [{ objects: [claim], undo: 'oops' }, false],
])('the confirmation of %j names the excluded path: %s', (request, isNamed) => {
  expect(inPlaceConsequences(request, scenario).join().includes('thumbnails')).toBe(isNamed);
});
