import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { app } from '../../../../test/support/overview/region.ts';
import type { ScenarioObject } from '../../records/scenario/facts.ts';
import { selectOwners } from '../../views/region/group.ts';
import { currentCopies } from '../protection/copies.ts';
import { decideOwners, duplicatesAmong, POLICY_LABEL, SUSPENDED_LABEL, storedDuplicates } from './owners.ts';

type Status = ScenarioObject['status'];
const selecting = (resources: object) => ({ resources: { namespaces: ['shop'], ...resources } });
const mine = (spec = {}, status: Status = {}, name = 'mine') =>
  app(name, [], { ...selecting({}), ...spec }, status);
const generated = (spec = {}, status: Status = {}, labels = {}) => ({
  ...mine(spec, status, 'shop'),
  labels: { [POLICY_LABEL]: 'all', ...labels },
});
const { source, recovery } = mine().spec;
const since = '2026-01-01T00:00:00Z';
const away = { activeRegion: recovery.region };
const pointOf = (capturedAt: string): Status => {
  const { recoveryPoint } = mine().status;
  return { recoveryPoint: recoveryPoint && { ...recoveryPoint, capturedAt, confirmedAt: capturedAt } };
};
const refused: Status = {
  conditions: [
    { type: 'Accepted', status: 'False', reason: 'AccessDenied', message: '', lastTransitionTime: since },
  ],
};
const states = (...scenarios: ScenarioObject[]) =>
  scenarios.map(
    ({ namespace, name }) => decideOwners(scenarios).standings.get(`${namespace}/${name}`)?.state,
  );

it.each([
  ['selects the same', {}],
  ['has more namespaces', selecting({ namespaces: ['shop', 'wiki'] })],
  ['excludes one Secret', selecting({ exclude: ['Secret/shop/regional'] })],
  ['recovers into a third region', { recovery: { region: 'south' } }],
])('a handwritten scenario that %s takes over', (_, spec) => {
  expect(states(generated(), mine(spec))).toEqual(['TakenOver', undefined]);
});

it.each<[string, ScenarioObject]>([
  ['is suspended', mine({ suspend: true })],
  ['has only some kinds', mine(selecting({ includeKinds: ['ConfigMap'] }))],
  ['has a selector', mine(selecting({ labelSelector: { matchLabels: { app: 'web' } } }))],
  ['excludes a workload', mine(selecting({ exclude: ['Deployment/shop/web'] }))],
  ['excludes a kind', mine(selecting({ excludeKinds: ['Secret'] }))],
  ['protects the other region', mine({ source: recovery, recovery: source }, away)],
  ['has no point', mine({}, { recoveryPoint: undefined })],
  ['has only an old point', mine({}, pointOf('2020-01-01T00:00:00Z'))],
  ['was rejected', mine({}, { ...refused, acceptedSpec: undefined })],
  ['names it in a rejected edit', mine({}, { acceptedSpec: app('wiki').spec })],
  [
    'has lost its access',
    mine({}, { ...refused, acceptedSpec: mine().spec, acceptedGeneration: 1, observedGeneration: 1 }),
  ],
])('one that %s does not', (_, scenario) => {
  expect(states(generated(), scenario)[0]).toBeUndefined();
});

it.each<[string, object, Status]>([
  ['does not ask for', { replication: { volumes: { strategy: 'Exclude' } } }, {}],
  [
    'has not copied',
    {},
    { volumes: [{ claim: 'PersistentVolumeClaim/shop/data', strategy: 'Exclude', reason: '' }] },
  ],
])("one that %s a PVC's data does not take over", (_, spec, status) => {
  const copying = generated(
    {},
    { volumes: [{ claim: 'PersistentVolumeClaim/shop/data', strategy: 'Mover', reason: '' }] },
  );

  expect(states(copying, mine(spec, status))[0]).toBeUndefined();
});

const atSecond = (second: number, status: Status = {}): Status => ({
  ...pointOf(new Date(Date.parse(since) + second * 1000).toISOString()),
  ...status,
});
const duplicate: Status = { ownership: { state: 'Duplicate', since, message: '' } };

it('does not replace the predicted point with an older one', () => {
  const [owner, older] = [generated({}, atSecond(10)), mine({}, atSecond(5))];

  expect(states(owner, older)).toEqual([undefined, 'Duplicate']);
  expect([...duplicatesAmong([owner, older]).keys()]).toEqual([older]);
  expect(states(mine({}, atSecond(10), 'z'), older)).toEqual([undefined, 'Duplicate']);
  expect(states(owner, mine({}, atSecond(11, duplicate)))).toEqual(['TakenOver', undefined]);
});

it('does not change the owner whenever a duplicate has captured last', () => {
  expect(states(mine({}, atSecond(10, duplicate), 'z'), mine({}, atSecond(5)))).toEqual([
    'Duplicate',
    undefined,
  ]);
});

it('keeps a newer point usable until a wider scenario has captured again, even if that always lags', () => {
  const lagging = (second: number) => mine(selecting({ namespaces: ['shop', 'wiki'] }), atSecond(second));

  expect(states(generated({}, atSecond(-1)), lagging(-5))).toEqual(['Duplicate', undefined]);
  expect(states(generated({}, atSecond(-1, duplicate)), lagging(-5))).toEqual(['Duplicate', undefined]);
  expect(states(generated({}, atSecond(10, duplicate)), lagging(5))).toEqual(['TakenOver', undefined]);
});

const inBucket = (s3 = {}) => ({ replication: { store: { s3: { bucket: 'points', ...s3 } } } });
const inDirectory = { replication: { store: {} } };
const shortfalls = (...scenarios: ScenarioObject[]) => [...decideOwners(scenarios).shortfalls.values()];
const naming = (phrase: string, hasTakenOver: boolean) => [
  { message: expect.stringContaining(phrase), hasTakenOver },
];

it.each<[string, object, object]>([
  [
    'less automatic failover',
    { failover: { mode: 'Automatic' } },
    { failover: { mode: 'AutomaticWithApproval' } },
  ],
  ['longer RPO', { objectives: { rpo: '1m', rto: '1h' } }, { objectives: { rpo: '2m', rto: '1h' } }],
  ['longer RTO', { objectives: { rpo: '1m', rto: '1h' } }, { objectives: { rpo: '1m', rto: '2h' } }],
  ['Object Lock', inBucket({ objectLock: { period: '168h' } }), inBucket()],
  ['retention', { replication: { retention: { monthly: 3 } } }, {}],
  ['retention', {}, { replication: { retention: { maxAge: '24h' } } }],
  ['DR tests', { verification: { every: '24h' } }, {}],
  ['warm standby', { replication: { standby: 'Warm' } }, {}],
  ['pre-filled', {}, { replication: { volumes: { mover: { prefill: false } } } }],
])('a takeover that weakens the protection is reported: %s', (phrase, stronger, weaker) => {
  expect(states(generated(stronger), mine(weaker))).toEqual(['TakenOver', undefined]);
  expect(shortfalls(generated(stronger), mine(weaker))).toEqual(naming(phrase, true));
  expect(shortfalls(generated(weaker), mine(stronger))).toEqual([]);
  expect(shortfalls(mine(weaker))).toEqual([]);
});

it('keeps capturing into the bucket that a handwritten scenario lacks', () => {
  const both = [generated(inBucket()), mine(inDirectory)];

  expect(states(...both)).toEqual(['Duplicate', undefined]);
  expect(shortfalls(...both)).toEqual(naming('no bucket', false));
});

it('waits for a point in the bucket that a handwritten scenario has just been given', () => {
  const { recoveryPoint } = mine().status;
  const edited = mine(inBucket(), { recoveryPoint: recoveryPoint && { ...recoveryPoint, store: {} } });

  expect(states(generated(inBucket()), edited)[0]).not.toBe('TakenOver');
});

it('records that a successor has given up its bucket since', () => {
  const earlier = generated({ ...inBucket(), suspend: true }, {}, { [SUSPENDED_LABEL]: 'handwritten' });
  const standingWith = (next: ScenarioObject) => [...decideOwners([earlier, next]).standings.values()][0];

  expect(standingWith(mine(inDirectory))).toMatchObject({ state: 'TakenOver', hasOnlyBucket: true });
  expect(standingWith(mine(inBucket({ bucket: 'other' })))?.hasOnlyBucket).toBeUndefined();
  expect(shortfalls(earlier, mine(inDirectory))).toEqual(naming('no bucket', true));
});

it('does not give one of several namespaces to a weaker scenario', () => {
  const both = generated({ ...selecting({ namespaces: ['shop', 'data'] }), failover: { mode: 'Automatic' } });

  expect(decideOwners([both, mine()]).namespacesOf(both)).toEqual(['shop', 'data']);
  expect(shortfalls(both, mine())).toEqual(naming('automatic', false));
});

const wider = (status: Status, spec = {}) => {
  const accepted = {
    type: 'Accepted',
    status: 'True',
    reason: '',
    message: '',
    lastTransitionTime: since,
  } as const;
  const objectives = { rpo: '1m', rto: '1h' };
  return mine(
    { ...selecting({ namespaces: ['shop', 'wiki'] }), objectives, ...spec },
    { conditions: [accepted], ...status },
  );
};
const noPoint = { recoveryPoint: undefined };

/** The second since which the status of the scenario shows writes as lost. */
function shownSince(scenario: ScenarioObject, other: ScenarioObject): number {
  const successorAsOf = decideOwners([scenario, other]).successorTimes.get(
    `${scenario.namespace}/${scenario.name}`,
  );
  const { asOf } = currentCopies({ ...scenario, status: { ...scenario.status, successorAsOf } });
  return (Math.min(...asOf.map(Number)) - Date.parse(since)) / 1000;
}

it.each([
  [30, 1],
  [90, 30],
])('a point of second %i shows no less loss than a wider first point of second %i has', (own, first) => {
  const narrow = generated({ objectives: wider({}).spec.objectives }, atSecond(own));
  const afterOutage = wider(atSecond(first));

  expect([...duplicatesAmong([narrow, afterOutage]).keys()]).toEqual([narrow]);
  expect(shownSince(narrow, wider(noPoint))).toBeLessThanOrEqual(first);
  expect(shownSince(narrow, afterOutage)).toBe(first);
});

it.each([
  ['is suspended', wider(noPoint, { suspend: true })],
  ['selects the same, and so needs a point that is as new', wider(noPoint, selecting({}))],
  ['has a newer point', wider(atSecond(40))],
])('a scenario that %s does not add to the shown loss', (_, other) => {
  expect(shownSince(generated({}, atSecond(30)), other)).toBe(30);
});

it('leaves an application with the scenario that has moved it', () => {
  expect(states(generated({}, away), mine())).toEqual([undefined, 'RunsElsewhere']);
  expect(states(generated(), mine({ suspend: true }, away))).toEqual(['RunsElsewhere', undefined]);
});

it('returns an application when its successor is suspended or deleted', () => {
  const earlier = generated({ suspend: true }, {}, { [SUSPENDED_LABEL]: 'handwritten' });

  expect(states(earlier, mine({ suspend: true }))).toEqual([undefined, 'TakenOver']);
  expect(states(earlier)).toEqual([undefined]);
});

it('takes over only the namespace that is covered', () => {
  const both = generated(selecting({ namespaces: ['shop', 'data'] }));

  expect(decideOwners([both, mine()]).namespacesOf(both)).toEqual(['data']);
});

it("does not name another team's scenario", () => {
  const [standing] = decideOwners([generated(), { ...mine(), namespace: 'team' }]).standings.values();

  expect(standing?.message).toContain('a scenario in another namespace');
});

it('keeps exactly one of any equal scenarios, whatever their order', async () => {
  const facts = fc.record({ minute: fc.nat(20), isGenerated: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(facts, { minLength: 1, maxLength: 5 }), (all) => {
      const scenarios = all.map(({ minute, isGenerated }, index) => ({
        ...(isGenerated ? generated : mine)({}, pointOf(new Date(minute * 60_000).toISOString())),
        name: `s${index}`,
      }));
      const ownersIn = (order: ScenarioObject[]) => order.filter((one) => !duplicatesAmong(order).has(one));

      expect(ownersIn(scenarios)).toHaveLength(1);
      expect(ownersIn(scenarios.toReversed())).toEqual(ownersIn(scenarios));
    }),
  );
});

it.each([
  [{}, false, 0],
  [{ only: ['*'] }, false, 0],
  [{ only: ['mine'] }, false, 1],
  [{}, true, 1],
])(
  'a group %j with includeDeleted=%s starts %i deleted applications, and names the rest',
  (group, includeDeleted, count) => {
    const deleted = mine({}, { ownership: { state: 'NamespaceDeleted', since, message: 'deleted' } });

    const { owners, leftOut } = selectOwners(
      { kind: 'Failover', namespace: deleted.namespace, group: { ...source, ...group }, includeDeleted },
      [deleted],
    );

    expect([owners.length, leftOut.filter(({ isDeleted }) => isDeleted).length]).toEqual([count, 1 - count]);
  },
);

it('in a store, drops a predecessor only if newer points have all of its application', () => {
  const earlier = { ...generated(selecting({ namespaces: ['shop', 'data'] })), capturedAt: since };
  const dropped = (...newer: ScenarioObject[]) => [
    ...storedDuplicates([
      earlier,
      ...newer.map((one) => ({ ...one, capturedAt: '2026-02-01T00:00:00Z' })),
    ]).keys(),
  ];

  expect(dropped(mine(), app('data'))).toEqual([earlier]);
  expect(dropped(mine())).toEqual([]);
  expect(dropped(mine(selecting({ includeKinds: ['ConfigMap'] })), app('data'))).toEqual([]);
});

const sides = { source: { addresses: ['192.0.2.1'] }, recovery: { addresses: ['192.0.2.2'] } };
const withDns = { dns: { records: [{ hostname: 'shop.example.com', ...sides }] } };

it.each([{}, withDns])('a generated scenario keeps its application while it has DNS records', (spec) => {
  expect(states(generated(withDns), mine(spec))).toEqual([undefined, 'Duplicate']);
});

it('names the DNS records that the owner would not switch', () => {
  const [standing] = decideOwners([
    mine({ ...withDns, suspend: true }, {}, 'old'),
    mine(),
  ]).standings.values();

  expect(standing).toMatchObject({
    state: 'TakenOver',
    message: expect.stringContaining('shop.example.com'),
  });
});

it('a scenario that a group has yet to move keeps its application, unless it has already given way', () => {
  const key = `${generated().namespace}/shop`;
  const queued = (scenario: ScenarioObject) => decideOwners([scenario, mine()], new Set([key]));
  const wide = generated(selecting({ namespaces: ['shop', 'wiki'] }));
  const former = generated({}, { ownership: { state: 'TakenOver', message: '', since } });

  expect(queued(generated()).standings.get(key)?.state).toBe('Duplicate');
  expect(queued(wide).namespacesOf(wide)).toEqual(['shop', 'wiki']);
  expect(queued(former).standings.get(key)?.state).toBe('TakenOver');
});
