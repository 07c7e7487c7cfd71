/** Whatever needs an administrator notifies one, with a command. */
import { expect, test } from 'vitest';
import { aCondition } from '../../../../test/support/moves.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { aScenario } from '../../../../test/support/overview/fixtures.ts';
import { executionNotifications } from './execution-notifications.ts';
import { regionNotifications, scenarioNotifications } from './from-status.ts';

const { spec } = aScenario();
const withCommand = (event: string) => [
  expect.objectContaining({ event, action: expect.stringContaining('kubectl dr ') }),
];
const pendingFailover = (reason: string) =>
  anObject('DRExecution', 'dr/storm', {
    spec: { scenario: 'shop', kind: 'Failover' },
    status: { phase: 'Pending', conditions: [aCondition('Admitted', 'Unknown', reason)] },
  });

test.each([
  ['Fenced', 'PersonDecides'],
  ['Fenced', 'EarlierRegionNotFenced'],
  ['Fenced', 'NodesUnconfirmed'],
  ['SourceIntact', 'MuchVanished'],
  ['DNSReady', 'NamesElsewhere'],
])('a scenario with %s %s', (type, reason) => {
  const scenario = anObject('DRScenario', 'dr/shop', {
    spec,
    status: { conditions: [aCondition(type, 'False', reason)] },
  });

  expect(scenarioNotifications(scenario)).toEqual(withCommand('ActionRequired'));
});

test('a scenario whose snapshots cannot be verified because its recovery region is down', () => {
  const conditions = [
    aCondition('Protected', 'False', 'RecoveryPointTooOld'),
    aCondition('Replicated', 'False', 'VerificationFailed'),
  ];

  expect(scenarioNotifications(anObject('DRScenario', 'dr/shop', { spec, status: { conditions } }))).toEqual(
    withCommand('RPOMissed'),
  );
});

test.each(['RecoveryPointDamaged', 'StoreUnavailable', 'RecoveryRegionUnhealthy'])(
  'a failover that %s blocks',
  (reason) => {
    expect(executionNotifications(pendingFailover(reason))).toEqual(withCommand('FailoverWaiting'));
  },
);

test('a failover that is only reading its recovery point notifies nobody', () => {
  expect(executionNotifications(pendingFailover('ReadingRecoveryPoint'))).toEqual([]);
});

test('a region without a quorum', () => {
  const region = anObject('RegionHealth', 'eu-west', {
    status: { conditions: [aCondition('Quorate', 'False', 'TooFewObservers')] },
  });

  expect(regionNotifications(region)).toEqual(withCommand('QuorumLost'));
});
