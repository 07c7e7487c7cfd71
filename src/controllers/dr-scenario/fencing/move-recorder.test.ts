import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring } from '../../../../test/support/store/keyring.ts';
import { minutes } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { listMoveRecords, writeMoveRecord } from '../../../replication/points/move-records.ts';
import { decide } from '../decide.ts';
import { createMoveRecorder, withRecordProblem } from './move-recorder.ts';
import { fencingView } from './view.ts';

test.each([
  [true, [], undefined, undefined, false],
  [true, ['a.json'], undefined, 'MoveRecordUnreadable', false],
  [false, ['a.json'], undefined, 'MoveRecordUnreadable', true],
  [false, [], 'access denied', 'MoveRecordNotWritten', false],
])(
  'fences %s, unusable %j and write error %s give %s; a move may be hidden: %s',
  (closable, unusable, writeProblem, reason, isHidden) => {
    const inputs = aScenarioInputs({
      status: { acceptedSpec: shopSpec, gates: [{ region: 'eu-north', closable }] },
    });

    const view = withRecordProblem(fencingView(inputs, undefined, undefined), { unusable, writeProblem });

    expect(view.conditions.find(({ type }) => type === 'MovesRecorded')?.reason).toBe(reason);
    expect(view.inputs.doubt?.isUnreadable === true).toBe(isHidden);
  },
);

test('an automatic failover is withheld while a damaged record may hide a move', () => {
  const now = { tick: manualClock().tick(), instant: manualClock().now() };
  const failover = { ...shopSpec.failover, mode: 'Automatic' } as const;
  const inputs = aScenarioInputs({
    spec: { failover },
    status: { acceptedSpec: { ...shopSpec, failover }, gates: [{ region: 'eu-north', closable: false }] },
    regions: new Map(aScenarioInputs().regions).set(
      'eu-west',
      aRegion('eu-west-1', { verdict: 'Failed', since: now.instant }),
    ),
  });

  const view = withRecordProblem(fencingView(inputs, undefined, undefined), {
    unusable: ['a.json'],
    writeProblem: undefined,
  });

  expect(decide(view.inputs, NO_PAST_CAPTURES, now).failover).toEqual({
    kind: 'withheld',
    message: expect.stringContaining('a.json'),
  });
});

test.for([
  [6, 'kept', [], [6]],
  [3, 'replaced', [3], []],
] as const)(
  'with epoch 3 in the status, an unsigned record of move %i is %s',
  async ([epoch, , signed, unsigned]) => {
    const { signal } = new AbortController();
    const home = await mkdtemp(join(tmpdir(), 'antipode-moves-'));
    onTestFinished(() => rm(home, { recursive: true }));
    const plain = directoryStore(home);
    const store = withKeyring(plain, keyringOf([await aKey()]));
    const scenario = { namespace: 'dr', name: 'shop', uid: 'one' };
    const active = { region: 'eu-west', namespaces: ['shop'] };
    const move = { epoch, startedAt: '2026-01-01T00:00:00.000Z', active, outcome: 'Complete' } as const;
    await writeMoveRecord(plain, { version: 1, scenario, epoch, move }, 'operator', signal);
    const [clock, queue] = [manualClock(), { add: () => {} }];
    const recorder = createMoveRecorder({
      queue,
      callers: queue,
      store: () => store,
      clusters: { region: () => ({ kind: 'unavailable', reason: 'RegionNotFound', message: 'unreachable' }) },
      clock,
      log: silent,
    });

    const wanted = { version: 1, scenario, epoch: 3 } as const;
    recorder.start(scenario, { scenario, spec: shopSpec, wanted, verdicts: [], isAwaited: false });
    await recorder.reconcile(scenario, signal);
    await clock.advance(minutes(1));
    await recorder.reconcile(scenario, signal);

    const { records, unusable } = await listMoveRecords(store, scenario, signal);
    expect([...records.values()].map((record) => record.epoch)).toEqual(signed);
    expect([...unusable.values()].map((record) => record?.epoch)).toEqual(unsigned);
  },
);
