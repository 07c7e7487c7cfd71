import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { seconds } from '../../base/time.ts';
import { holdLimit } from './hold-limit.ts';

test.each([
  [undefined, {}, 60],
  [{ exec: {} }, {}, 18],
  [{ httpGet: {}, periodSeconds: 5, timeoutSeconds: 10 }, {}, 27],
  [{ exec: {}, failureThreshold: 1 }, {}, 1],
  [{ exec: {}, failureThreshold: 30 }, {}, 60],
  [{ tcpSocket: {} }, {}, 60],
  [{ exec: {} }, { maxHold: '2m' }, 120],
  [{ exec: {} }, { holdPausesWrites: false }, 60],
])(
  'with the liveness probe %j and the profile %j, a lock ends after %i seconds',
  (livenessProbe, profile, limit) => {
    const pod = anObject('Pod', 'shop/db', { spec: { containers: [{}, { livenessProbe }] } });

    expect(holdLimit({ name: 'ledger', ...profile }, pod)).toBe(seconds(limit));
  },
);
