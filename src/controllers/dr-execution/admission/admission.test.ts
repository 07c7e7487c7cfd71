import { expect, it, test } from 'vitest';
import { driven } from '../../../../test/support/dr-execution/driven.ts';
import {
  clockOf,
  depsOf,
  engineOf,
  scenarioSpec,
  worldOf,
} from '../../../../test/support/dr-execution/world.ts';
import { seconds } from '../../../domain/base/time.ts';
import type { Points } from '../../../replication/services.ts';
import { orAborted } from '../../../system/runtime/deadline.ts';
import { emptyCache } from '../cache.ts';
import { decideAdmission } from './admission.ts';
import type { AdmissionWorld } from './gather-admission.ts';

const { execution } = worldOf([]);
const TIME = 'Last Monday';
const region = { verdict: 'Healthy', since: undefined, message: '' } as const;
const world: AdmissionWorld = {
  executionUid: 'uid-2',
  scenarioUid: 'uid-1',
  names: [],
  facts: {
    spec: { ...execution.spec, recoveryPoint: TIME },
    automatic: false,
    scenario: { acceptedSpec: scenarioSpec, activeRegion: 'eu-west', points: [] },
    running: [],
    source: region,
    recovery: region,
    now: clockOf().now(),
  },
};

it('treats an invalid point name as nonexistent, without searching the store for a backup', async () => {
  const asking = { ...execution, spec: { ...execution.spec, recoveryPoint: TIME } };
  const importBackup = (): never => {
    throw new Error('importBackup must not be called');
  };

  const { signal } = new AbortController();
  const engine = () => ({ ...engineOf({}), importBackup });
  const pass = { world, execution: asking, cache: emptyCache(), deps: depsOf({ engine }) };
  const answer = await decideAdmission(pass, signal);

  expect(answer).toMatchObject({
    kind: 'refused',
    rule: 'NoVerifiedRecoveryPoint',
    message: expect.stringContaining('does not exist'),
  });
});

test('the search for an object in other recovery points stops when its execution ends', async () => {
  const reads: AbortSignal[] = [];
  const points: Points = {
    ...engineOf({}),
    manifest: (_name, signal) => {
      reads.push(signal);
      return orAborted(new Promise<never>(() => undefined), signal);
    },
  };
  const control = { cancelled: false };
  const operator = driven({
    more: { kind: 'Restore', objects: ['ConfigMap/shop/deleted'], control },
    deps: () => ({ points: () => points }),
  });
  operator.verdicts.set('eu-west', 'Healthy');
  const searching = await operator.during(seconds(20));
  expect(searching.phase, searching.message).toBe('Pending');
  expect(reads.map(({ aborted }) => aborted)).toEqual([false]);

  control.cancelled = true;
  const ended = await operator.during(seconds(20));
  operator.enqueue();
  await operator.during(seconds(1));

  expect(ended.phase).toBe('Refused');
  expect(reads.map(({ aborted }) => aborted)).toEqual([true]);
  await operator.stop();
});
