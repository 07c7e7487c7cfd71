import { expect, test } from 'vitest';
import { aScenario } from '../../../../test/support/overview/fixtures.ts';
import { CHECK_LABEL } from '../../../api/ownership.ts';
import { objectLockFeature } from './object-lock.ts';

type Start = Parameters<typeof objectLockFeature.start>;

function isLocked(labels: object, objectLock?: object): boolean {
  const { spec } = aScenario();
  const replication = { ...spec.replication, store: { s3: { bucket: 'points', objectLock } } };
  const at = '2027-01-01T00:00:00Z';
  const inputs = {
    object: { metadata: { namespace: 'dr', name: 'shop', labels } },
    points: { offered: [{ name: 'dr-shop-1', capturedAt: at, verifiedAt: at }] },
    accessPolicy: {},
  };
  const facts = { inputs, decision: { effectiveSpec: { ...spec, replication } } } as unknown as Start[1];
  const job = { start: (_: unknown, request: unknown) => request } as unknown as Start[0];
  return objectLockFeature.start(job, facts) !== undefined;
}

test("the default lock spares install's test volume, and only that", () => {
  const check = { [CHECK_LABEL]: 'dr' };

  expect([isLocked({}), isLocked(check), isLocked(check, { period: '1h' })]).toEqual([true, false, true]);
});
