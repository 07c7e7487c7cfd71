import { describe, expect, test } from 'vitest';
import { driverProperties } from './drivers.ts';
import {
  chooseStrategy,
  type DriverFacts,
  dataMoverProblem,
  type PvcFacts,
  type ReplicationCapabilities,
  snapshotFor,
} from './strategy.ts';

const DRIVER = 'csi.example.com';
const CLAIM = 'PersistentVolumeClaim/shop/data';

const capableDriver: DriverFacts = {
  snapshotClass: { kind: 'found', name: 'fast' },
  properties: driverProperties(DRIVER, {}),
  inRecovery: true,
  takesSnapshotsInRecovery: true,
  handles: { kind: 'yes' },
};

function abilities(
  driver: Partial<DriverFacts> = {},
  problems: Partial<ReplicationCapabilities['problems']> = {},
): ReplicationCapabilities {
  return {
    source: 'eu-west',
    recovery: 'eu-north',
    sourceSnapshotProblem: undefined,
    problems: {
      SnapshotHandle: undefined,
      Mover: 'the mover is not enabled in eu-west',
      VolSync: 'eu-west and eu-north do not have it',
      VeleroDataMover: dataMoverProblem('native'),
      ...problems,
    },
    driver: () => ({ ...capableDriver, ...driver }),
  };
}

const bound: PvcFacts = {
  claim: CLAIM,
  volume: { kind: 'csi', driver: DRIVER },
  recoveryClass: { name: 'standard', driver: DRIVER },
  wasCopied: false,
};

describe('Auto', () => {
  const withMover = abilities({}, { Mover: undefined });

  test('takes the mover, although the recovery region reads the snapshots', () => {
    expect(chooseStrategy(bound, 'Auto', withMover)).toMatchObject({
      kind: 'mover',
      snapshot: { driver: DRIVER },
    });
  });

  test.each<[string, Partial<PvcFacts>]>([
    ['already has them', { previous: 'SnapshotHandle', wasCopied: true }],
    [
      'has a CSI Secret of its own',
      { recoveryClass: { name: 'standard', driver: DRIVER, hasPvcSecrets: true } },
    ],
  ])('takes snapshots for a PVC that %s', (_, facts) => {
    expect(chooseStrategy({ ...bound, ...facts }, 'Auto', withMover).kind).toBe('snapshot');
  });

  test('without the mover, takes snapshots where both regions have the driver and the recovery region reads them', () => {
    expect(chooseStrategy(bound, 'Auto', abilities())).toEqual({
      kind: 'snapshot',
      reason:
        'eu-north reads snapshots of csi.example.com by their handle; no mover: the mover is not enabled in eu-west',
      driver: DRIVER,
      snapshotClass: 'fast',
    });
  });

  test('tries an untested driver', () => {
    expect(chooseStrategy(bound, 'Auto', abilities({ handles: { kind: 'untried' } }))).toMatchObject({
      kind: 'snapshot',
      reason: expect.stringContaining(
        'this snapshot tests whether eu-north can read snapshots of csi.example.com',
      ),
    });
  });

  test.each([
    [
      'the recovery region does not see the snapshot',
      bound,
      abilities({ handles: { kind: 'no', message: 'can not find snapshot' } }),
      'eu-north cannot read snapshots from eu-west (can not find snapshot)',
    ],
    [
      'the recovery region lacks the driver',
      bound,
      abilities({ inRecovery: false }),
      'eu-north does not have the CSI driver csi.example.com',
    ],
    [
      'there is no snapshot class',
      bound,
      abilities({
        snapshotClass: { kind: 'missing', message: 'eu-west has no VolumeSnapshotClass: create one' },
      }),
      'eu-west has no VolumeSnapshotClass: create one',
    ],
    [
      'the class of the recovery region uses another driver',
      { ...bound, recoveryClass: { name: 'standard', driver: 'other.example.com' } },
      abilities(),
      'StorageClass standard in eu-north uses other.example.com',
    ],
    [
      'the volume is not a CSI one',
      { ...bound, volume: { kind: 'other', what: 'a hostPath volume' } },
      abilities(),
      'its volume is a hostPath volume',
    ],
    [
      'snapshots may not be created',
      bound,
      abilities({}, { SnapshotHandle: "Antipode's user may not create VolumeSnapshots in eu-west" }),
      "Antipode's user may not create VolumeSnapshots in eu-west",
    ],
  ] satisfies readonly (readonly [string, PvcFacts, ReplicationCapabilities, string])[])(
    'when %s, omits the data and lists every cause, but fails if the newest recovery point has the data',
    (_, facts, capabilities, why) => {
      const choice = chooseStrategy(facts, 'Auto', capabilities);
      expect(choice).toMatchObject({ kind: 'exclude', hasData: true });
      const reason = choice.kind === 'exclude' ? choice.reason : '';
      expect(reason).toContain(`no snapshot: ${why}`);
      expect(reason).toContain('no VolSync: eu-west and eu-north do not have it');
      expect(reason).toContain('no data mover');

      const refused = chooseStrategy({ ...facts, wasCopied: true }, 'Auto', capabilities);
      expect(refused.kind).toBe('impossible');
      const message = refused.kind === 'impossible' ? refused.message : '';
      expect(message).toMatch(/^the newest recovery point has its data/);
      expect(message).toContain(reason);
      expect(message).toContain('or exclude the PVC in spec.replication.volumes.claims');
    },
  );

  test('takes VolSync when snapshots cannot be read, and explains why', () => {
    const capabilities = abilities({ inRecovery: false }, { VolSync: undefined });
    expect(chooseStrategy(bound, 'Auto', capabilities)).toEqual({
      kind: 'volsync',
      reason:
        'VolSync copies it to eu-north; no mover: the mover is not enabled in eu-west; no snapshot: eu-north does not have the CSI driver csi.example.com',
    });
  });

  test('switches method for previously copied data, and has nothing to copy for a recreated PVC', () => {
    const copied = { ...bound, wasCopied: true };
    const capabilities = abilities({ inRecovery: false }, { VolSync: undefined });
    expect(chooseStrategy(copied, 'Auto', capabilities)).toMatchObject({ kind: 'volsync' });
    expect(chooseStrategy({ ...copied, volume: { kind: 'none' } }, 'Auto', capabilities)).toMatchObject({
      kind: 'exclude',
      hasData: false,
    });
  });

  test("takes Velero's data mover with the engine velero", () => {
    const capabilities = abilities({ inRecovery: false }, { VeleroDataMover: dataMoverProblem('velero') });
    expect(chooseStrategy(bound, 'Auto', capabilities)).toMatchObject({ kind: 'data-mover' });
  });

  test('accepts a StorageClass that is restored with the recovery point', () => {
    expect(chooseStrategy({ ...bound, recoveryClass: undefined }, 'Auto', abilities())).toMatchObject({
      kind: 'snapshot',
    });
  });
});

describe('a request', () => {
  test.each([
    ['SnapshotHandle', abilities({ inRecovery: false }), 'eu-north does not have the CSI driver'],
    ['VolSync', abilities(), 'eu-west and eu-north do not have it'],
    ['VeleroDataMover', abilities(), 'spec.replication.engine: velero'],
  ] as const)(
    'for %s that cannot be met is refused, naming the PVC and the cause',
    (request, capabilities, why) => {
      const choice = chooseStrategy(bound, request, capabilities);
      expect(choice.kind).toBe('impossible');
      const message = choice.kind === 'impossible' ? choice.message : '';
      expect(message).toContain(`requests ${request}`);
      expect(message).toContain(why);
    },
  );

  test('to exclude is always followed, and the data counts as missing', () => {
    for (const wasCopied of [false, true])
      expect(chooseStrategy({ ...bound, wasCopied }, 'Exclude', abilities())).toEqual({
        kind: 'exclude',
        reason: 'spec.replication.volumes excludes it',
        hasData: true,
        onPurpose: true,
      });
  });

  test.each(['Auto', 'SnapshotHandle', 'VolSync', 'Exclude'] as const)(
    'for %s reports no missing data for a PVC without a volume',
    (request) => {
      const choice = chooseStrategy({ ...bound, volume: { kind: 'none' } }, request, abilities());
      expect(choice).toMatchObject({ kind: 'exclude', hasData: false });
    },
  );
});

describe('the mover', () => {
  const enabled = { Mover: undefined, VolSync: undefined };
  const hostPath: PvcFacts = { ...bound, volume: { kind: 'other', what: 'a hostPath volume' } };
  const snapshot = { driver: DRIVER, snapshotClass: 'fast' };

  test.each([{ kind: 'no', message: 'not found' }, { kind: 'unconfirmed' }] as const)(
    'reads a snapshot when handles are $kind, and comes before VolSync',
    (handles) => {
      expect(chooseStrategy(bound, 'Auto', abilities({ handles }, enabled))).toMatchObject({
        kind: 'mover',
        snapshot,
      });
    },
  );

  test('reads the volume itself without CSI, for which VolSync is never chosen', () => {
    expect(chooseStrategy(hostPath, 'Auto', abilities({}, enabled))).toEqual({
      kind: 'mover',
      reason: expect.any(String),
    });
    expect(chooseStrategy(hostPath, 'Auto', abilities({}, { VolSync: undefined })).kind).toBe('exclude');
  });

  test.each([
    ['VolSync', 'volsync'],
    ['Mover', 'mover'],
    ['SnapshotHandle', 'snapshot'],
  ] as const)('a PVC that %s copied keeps that method', (previous, kind) => {
    expect(chooseStrategy({ ...bound, previous }, 'Auto', abilities({}, enabled)).kind).toBe(kind);
  });

  test('cannot read a ReadWriteOncePod volume that is in use, unless it has snapshots', () => {
    const held = { isHeldExclusively: true };
    expect(chooseStrategy({ ...bound, ...held }, 'Mover', abilities({}, enabled)).kind).toBe('mover');
    expect(chooseStrategy({ ...hostPath, ...held }, 'Mover', abilities({}, enabled))).toEqual({
      kind: 'impossible',
      message: expect.stringMatching(/ReadWriteOncePod.*create a VolumeSnapshotClass/),
    });
  });
});

test.each([
  ['Auto', { atomicSnapshots: false }],
  ['Mover', { clone: 'Never' }],
] as const)('%s reads a volume directly with %o, unless a Pod holds it exclusively', (request, entry) => {
  const properties = driverProperties(DRIVER, { drivers: [{ name: DRIVER, ...entry }] });
  const able = abilities({ properties }, { Mover: undefined });

  expect(chooseStrategy(bound, request, able)).toEqual({
    kind: 'mover',
    reason: expect.stringContaining(DRIVER),
  });
  expect(snapshotFor(chooseStrategy({ ...bound, isHeldExclusively: true }, request, able))).toBeDefined();
});

test('only the mover copies a view of a snapshot, and takes no snapshot of it', () => {
  const view = { ...bound, isSnapshotView: true };
  const able = abilities({}, { Mover: undefined, VolSync: undefined });

  expect(chooseStrategy(view, 'Auto', able)).toEqual({ kind: 'mover', reason: expect.any(String) });
  expect(chooseStrategy(view, 'SnapshotHandle', able).kind).toBe('impossible');
  expect(chooseStrategy(view, 'VolSync', able).kind).toBe('impossible');
});

test('the mover takes no snapshot of a stopped volume, but SnapshotHandle does', () => {
  const [stopped, able] = [{ ...bound, isStopped: true }, abilities({}, { Mover: undefined })];

  expect(chooseStrategy(stopped, 'Mover', able)).toEqual({ kind: 'mover', reason: expect.any(String) });
  expect(chooseStrategy(stopped, 'SnapshotHandle', able).kind).toBe('snapshot');
});

test.each([
  ['CopyLive', 'Auto', 'mover'],
  ['CopyLive', 'SnapshotHandle', 'impossible'],
  ['Fail', 'Auto', 'impossible'],
] as const)('a PVC with the shortage %s gets no snapshot with %s', (shortage, request, kind) => {
  const choice = chooseStrategy({ ...bound, shortage }, request, abilities({}, { Mover: undefined }));

  expect([choice.kind, snapshotFor(choice)]).toEqual([kind, undefined]);
});
