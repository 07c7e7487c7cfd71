import { expect, test } from 'vitest';
import { volumes } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { minutes, seconds, tick } from '../../base/time.ts';
import { decideFeasibility } from '../../executions/feasibility/feasibility.ts';
import { nextCapture, withinLimit } from '../../executions/protection/capture-schedule.ts';
import { snapshotLimit } from './snapshot-rate.ts';

const drivers = [{ snapshotDriver: 'ebs.csi.aws.com' }, { snapshotDriver: 'pd.csi.storage.gke.io' }, {}];
const google = snapshotLimit(volumes.parse({}), drivers);

test('the strictest driver decides, unless the spec has an interval', () => {
  expect(google?.interval).toBe(minutes(12));
  expect(snapshotLimit(volumes.parse({ minSnapshotInterval: '0s' }), drivers)?.interval).toBe(0);
  expect(snapshotLimit(volumes.parse({}), [{ snapshotDriver: 'csi.example.com' }])).toBeUndefined();
});

test.each([0, 3])(
  'after %i failures, a capture waits for the limit however short the RPO is',
  (consecutiveFailures) => {
    const last = { startedAt: tick(0), endedAt: tick(5000), took: seconds(5) };
    const history = {
      rpo: minutes(1),
      last,
      durations: [last.took],
      consecutiveFailures,
      spread: 0,
      now: last.endedAt,
    };

    expect(withinLimit(nextCapture(history), history, google).delay).toBe(minutes(12) - last.took);
  },
);

test('an RPO that the limit does not allow is a finding that names the driver', () => {
  const recovery = { kind: 'not-rehearsed', message: '' } as const;
  const facts = {
    rto: minutes(10),
    captures: [seconds(5)],
    forecast: undefined,
    recovery,
    isTested: false,
    store: [],
    plan: [],
    lacks: [],
    snapshotLimit: google,
  };

  expect(decideFeasibility({ ...facts, rpo: minutes(10) })).toMatchObject({
    reason: 'RPOTooShort',
    message: expect.stringContaining('pd.csi.storage.gke.io'),
  });
  expect(decideFeasibility({ ...facts, rpo: minutes(15) }).findings).toEqual([]);
});
