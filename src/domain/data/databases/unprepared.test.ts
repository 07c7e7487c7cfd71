import { expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { instant } from '../../base/time.ts';
import { PROFILES_ANNOTATION } from './recognise.ts';
import { hasChangedSince } from './unprepared.ts';

const aPod = (status: string, time: string, annotations = {}) =>
  anObject('Pod', 'shop/db-0', {
    metadata: { annotations },
    status: { conditions: [{ type: 'Ready', status, lastTransitionTime: `2027-01-01T${time}:00Z` }] },
  });

it.each([
  ['is gone', undefined, true],
  ['was exempted', aPod('True', '11:00', { [PROFILES_ANNOTATION]: 'false' }), true],
  ['has become ready', aPod('True', '12:01'), true],
  ['was ready before', aPod('True', '11:00'), false],
  ['has crashed', aPod('False', '12:01'), false],
])('a Pod that %s', (_, pod, callsForCapture) => {
  expect(hasChangedSince(pod, instant(Date.parse('2027-01-01T12:00:00Z')))).toBe(callsForCapture);
});
