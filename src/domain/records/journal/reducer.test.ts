import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { instant, millis, minutes } from '../../base/time.ts';
import { planSteps } from '../../executions/plan.ts';
import {
  backoffBefore,
  type Observation,
  outcomeOf,
  reduce,
  runningSteps,
  withLastError,
} from './reducer.ts';
import { restoreStepId, subjectOf } from './step-kinds.ts';

const limits = { step: minutes(5), dns: minutes(2), check: minutes(1) };
const now = instant(1_000_000);

function planned(
  units: readonly string[],
  edges: readonly (readonly [string, string])[],
  names: readonly string[] = [],
) {
  const result = planSteps(manifestOf({ units, edges }), names);
  if (result.kind !== 'planned') throw new Error(result.message);
  return result.steps;
}

function pass(
  steps: readonly StepStatus[],
  observations: Readonly<Record<string, Observation>> = {},
  ages: Readonly<Record<string, number>> = {},
) {
  return reduce(steps, {
    observations: new Map(Object.entries(observations)),
    ages: new Map(Object.entries(ages).map(([id, age]) => [id, millis(age)])),
    limits,
    now,
  });
}

const phases = (steps: readonly StepStatus[]) =>
  Object.fromEntries(steps.map(({ id, phase }) => [id, phase]));
const done: Observation = { kind: 'done', message: 'ready' };

describe('an execution', () => {
  test('starts with prepare alone', () => {
    const steps = pass(planned(['a', 'b'], []));
    expect(runningSteps(steps).map(({ id }) => id)).toEqual(['prepare']);
  });

  test('restores independent units at the same time and a dependant only after them', () => {
    const prepared = pass(pass(planned(['a', 'b', 'c'], [['c', 'a']])), { prepare: done });
    expect(phases(prepared)).toMatchObject({
      'restore/a': 'Running',
      'restore/b': 'Running',
      'restore/c': 'Pending',
    });
    expect(phases(pass(prepared, { 'restore/a': done }))).toMatchObject({ 'restore/c': 'Running' });
  });

  test('continues with independent units when one fails, and skips its dependants', () => {
    const prepared = pass(pass(planned(['a', 'b', 'c'], [['c', 'a']], ['shop.test'])), { prepare: done });
    const steps = pass(prepared, { 'restore/a': { kind: 'failed', message: 'no' }, 'restore/b': done });
    expect(phases(steps)).toEqual({
      prepare: 'Succeeded',
      'restore/a': 'Failed',
      'restore/b': 'Succeeded',
      'restore/c': 'Skipped',
      'dns/shop.test': 'Skipped',
      report: 'Skipped',
    });
    const outcome = outcomeOf(steps);
    expect(outcome).toMatchObject({ kind: 'failed' });
    expect(outcome.kind === 'failed' && outcome.message).toContain('restore/a (no)');
    expect(steps.find(({ id }) => id === 'restore/c')?.message).toContain('restore/a, which failed');
  });

  test('switches DNS only when every unit is ready', () => {
    const prepared = pass(pass(planned(['a', 'b'], [], ['shop.test'])), { prepare: done });
    const half = pass(prepared, { 'restore/a': done });
    expect(phases(half)['dns/shop.test']).toBe('Pending');
    expect(phases(pass(half, { 'restore/b': done }))['dns/shop.test']).toBe('Running');
  });

  test('switches a DNS record when its backend is ready, regardless of the other units', () => {
    const names = { units: new Map([['shop.test', ['web']]]), aside: new Set(['job']) };
    const manifest = manifestOf({ units: ['web', 'other', 'job'] });
    const plan = planSteps(manifest, ['shop.test', 'any.test'], names);
    const prepared = pass(pass(plan.kind === 'planned' ? plan.steps : []), { prepare: done });
    const failed: Observation = { kind: 'failed', message: 'no' };
    const half = pass(prepared, { 'restore/web': done, 'restore/job': failed });
    expect(phases(half)).toMatchObject({ 'dns/shop.test': 'Running', 'dns/any.test': 'Pending' });
    expect(phases(pass(half, { 'restore/other': done }))).toMatchObject({ 'dns/any.test': 'Running' });
  });

  test('does not start conflicting units, and continues with the rest', () => {
    const conflicts = { failed: new Map([['db', 'taken']]), held: new Map([['web', 'not started: taken']]) };
    const begun = pass(planned(['db', 'web', 'api', 'blog'], [['api', 'web']], ['shop.test']));
    const steps = pass(begun, { prepare: { ...done, conflicts } });
    expect(phases(steps)).toEqual({
      prepare: 'Succeeded',
      'restore/db': 'Failed',
      'restore/web': 'Skipped',
      'restore/api': 'Skipped',
      'restore/blog': 'Running',
      'dns/shop.test': 'Skipped',
      report: 'Skipped',
    });
    expect(steps.find(({ id }) => id === 'restore/db')).toMatchObject({ message: 'taken' });
  });

  test('fails a step that times out, and shows the last error', () => {
    const prepared = pass(pass(planned(['a'], [])), { prepare: done });
    const blocked: Observation = { kind: 'blocked', message: 'quota exceeded' };
    const tried = pass(prepared, { 'restore/a': blocked });
    const steps = pass(tried, { 'restore/a': blocked }, { 'restore/a': minutes(5) });
    const step = steps.find(({ id }) => id === 'restore/a');
    expect(step).toMatchObject({ phase: 'Failed', attempts: 2 });
    expect(step?.message).toBe('timed out after 5m: quota exceeded');
  });

  test('keeps the error of a failed attempt while the next one runs, and then advises no longer timeout', () => {
    const prepared = pass(pass(planned(['a'], [])), { prepare: done });
    const blocked: Observation = { kind: 'blocked', message: 'pack is missing' };
    const waiting: Observation = { kind: 'waiting', message: 'starting a mover Pod' };
    const timeoutAfter = (...observations: Observation[]) => {
      const last = observations.reduce((previous, next) => withLastError(next, previous));
      return pass(prepared, { 'restore/a': last }, { 'restore/a': minutes(5) }).find(
        ({ id }) => id === 'restore/a',
      )?.message;
    };

    expect(timeoutAfter(blocked, waiting, waiting)).toContain('pack is missing');
    expect(timeoutAfter(blocked, waiting, waiting)).not.toContain('failover.stepTimeout');
    expect(timeoutAfter(blocked, { kind: 'applied', message: '' }, waiting)).toContain(
      'failover.stepTimeout',
    );
  });

  test('does not time out a step that was not checked in the pass', () => {
    const prepared = pass(pass(planned(['a', 'b'], [])), { prepare: done });
    const applied = pass(prepared, { 'restore/b': { kind: 'applied', message: 'progressing' } });
    const ages = { 'restore/a': minutes(6), 'restore/b': minutes(6) };
    const steps = pass(applied, {}, ages);
    expect(phases(steps)).toMatchObject({ 'restore/a': 'Running', 'restore/b': 'Running' });
    expect(phases(pass(steps, { 'restore/a': done, 'restore/b': done }, ages))).toMatchObject({
      'restore/a': 'Succeeded',
      'restore/b': 'Succeeded',
    });
  });

  test('counts attempts only until a unit is applied', () => {
    let steps = pass(pass(planned(['a'], [])), { prepare: done });
    steps = pass(steps, { 'restore/a': { kind: 'blocked', message: 'quota' } });
    steps = pass(steps, { 'restore/a': { kind: 'applied', message: 'progressing' } });
    steps = pass(steps, { 'restore/a': { kind: 'waiting', message: 'progressing' } });
    expect(runningSteps(steps)).toMatchObject([
      { id: 'restore/a', attempts: 2, appliedAt: expect.any(String) },
    ]);
  });

  test("keeps a step's notes while it waits, and truncates a long list", () => {
    const prepared = pass(pass(planned(['a'], [])), { prepare: done });
    const notes = Array.from(
      { length: 20 },
      (_, index) => `Service/shop/web-${index}: its node port is another`,
    );
    const applied = pass(prepared, { 'restore/a': { kind: 'applied', message: 'progressing', notes } });
    const steps = pass(pass(applied, { 'restore/a': { kind: 'waiting', message: 'x' } }), {
      'restore/a': done,
    });
    const step = steps.find(({ id }) => id === 'restore/a');
    expect(step).toMatchObject({ phase: 'Succeeded', message: 'ready' });
    expect(step?.notes).toEqual([...notes.slice(0, 7), 'and 13 more']);
  });

  test('waits longer after each failed attempt, but never more than ten seconds', () => {
    const pauses = [0, 1, 2, 3, 30].map((attempts) => backoffBefore({ attempts }));
    expect(pauses).toEqual([500, 500, 1000, 2000, 10_000]);
  });
});

/** How one step behaves in the simulated world, and where the operator is killed. */
interface Behaviour {
  readonly blocked: number;
  readonly waits: number;
  readonly fails: boolean;
}
type Crash = 'none' | 'before-effects' | 'between-effects' | 'before-publish' | 'after-publish';

const behaviour: fc.Arbitrary<Behaviour> = fc.record({
  blocked: fc.nat(2),
  waits: fc.nat(2),
  fails: fc.boolean(),
});
const crash: fc.Arbitrary<Crash> = fc.constantFrom(
  'none',
  'before-effects',
  'between-effects',
  'before-publish',
  'after-publish',
);
const dag = fc.integer({ min: 0, max: 7 }).chain((size) => {
  const units = Array.from({ length: size }, (_, index) => `u${index}`);
  const pairs = units.flatMap((from, index) => units.slice(0, index).map((to) => [from, to] as const));
  return fc.record({ units: fc.constant(units), edges: fc.subarray(pairs) });
});

/** A recovery cluster in which effects are idempotent, as the real ones are. */
class World {
  readonly applied = new Set<string>();
  readonly ready = new Set<string>();
  private readonly tries = new Map<string, number>();
  private readonly behaviours: (id: string) => Behaviour;

  constructor(behaviours: (id: string) => Behaviour) {
    this.behaviours = behaviours;
  }

  perform(id: string, wasApplied: boolean): Observation {
    const { blocked, waits, fails } = this.behaviours(id);
    const tries = (this.tries.get(id) ?? 0) + 1;
    this.tries.set(id, tries);
    if (tries <= blocked) return { kind: 'blocked', message: 'blocked' };
    if (fails) return { kind: 'failed', message: 'hopeless' };
    this.applied.add(id);
    if (tries <= blocked + waits) return { kind: wasApplied ? 'waiting' : 'applied', message: 'progressing' };
    this.ready.add(id);
    return done;
  }
}

/** Runs the controller's loop over the world until the execution ends; a crash loses all but the published journal. */
function simulate(
  published: readonly StepStatus[],
  world: World,
  crashes: readonly Crash[],
  beforeEffect: (step: StepStatus) => void,
) {
  let journal = published;
  for (let index = 0; index < 500; index++) {
    const at = crashes[index] ?? 'none';
    const running = runningSteps(journal);
    const seen: [string, Observation][] = [];
    const killedAfter =
      at === 'before-effects' ? 0 : at === 'between-effects' ? Math.ceil(running.length / 2) : Infinity;
    for (const step of running.slice(0, killedAfter)) {
      beforeEffect(step);
      seen.push([step.id, world.perform(step.id, step.appliedAt !== undefined)]);
    }
    if (at === 'none' || at === 'after-publish') {
      journal = pass(journal, Object.fromEntries(seen));
      if (outcomeOf(journal).kind !== 'unfinished') return { journal, passes: index };
    }
  }
  throw new Error('the execution does not end');
}

describe('for any graph, any obstacles and any crashes', () => {
  const inputs = fc.record({
    graph: dag,
    names: fc.subarray(['a.test', 'b.test']),
    behaviours: fc.array(behaviour, { minLength: 12, maxLength: 12 }),
    mayFail: fc.boolean(),
    crashes: fc.array(crash, { maxLength: 30 }),
  });

  test('an execution ends, starts nothing before its needs are ready, and accounts for every step', async () => {
    await fc.assert(
      fc.property(inputs, ({ graph, names, behaviours, mayFail, crashes }) => {
        const steps = planned(graph.units, graph.edges, names);
        const order = new Map(steps.map(({ id }, index) => [id, index]));
        const behaves = (id: string): Behaviour => {
          const found = behaviours[(order.get(id) ?? 0) % behaviours.length];
          if (found === undefined || id === 'report') return { blocked: 0, waits: 0, fails: false };
          return { ...found, fails: mayFail && found.fails };
        };
        const world = new World(behaves);
        const restores = graph.units.map(restoreStepId);
        const needs = (step: StepStatus): readonly string[] => {
          if (step.kind === 'Prepare') return [];
          if (step.kind === 'Report') return steps.map(({ id }) => id).filter((id) => id !== 'report');
          if (step.kind === 'DNS') return ['prepare', ...restores];
          const own = graph.edges
            .filter(([from]) => from === subjectOf(step))
            .map(([, to]) => restoreStepId(to));
          return ['prepare', ...own];
        };
        const { journal } = simulate(pass(steps), world, crashes, (step) => {
          for (const need of needs(step))
            expect(world.ready.has(need), `${step.id} before ${need}`).toBe(true);
        });

        const ended = journal.map((step) => ({
          id: step.id,
          phase: step.phase,
          ready: world.ready.has(step.id),
          touched: world.applied.has(step.id),
          explained: step.message !== undefined && step.message !== '',
        }));
        const expected = journal.map((step) => {
          const lost = needs(step).some((need) => phases(journal)[need] !== 'Succeeded');
          const phase = lost ? 'Skipped' : behaves(step.id).fails ? 'Failed' : 'Succeeded';
          const ready = phase === 'Succeeded';
          return { id: step.id, phase, ready, touched: ready, explained: true };
        });
        expect(ended).toEqual(expected);
        const failed = journal.some(({ phase }) => phase === 'Failed');
        expect(outcomeOf(journal).kind).toBe(failed ? 'failed' : 'succeeded');
      }),
      { numRuns: 300 },
    );
  });

  test('a stuck step ends at its timeout', async () => {
    await fc.assert(
      fc.property(
        dag,
        fc.constantFrom<Observation['kind']>('blocked', 'waiting', 'applied'),
        (graph, kind) => {
          let steps = pass(planned(graph.units, graph.edges, ['a.test']));
          for (let round = 0; round < 2; round++) {
            const running = runningSteps(steps).map(({ id }) => id);
            const stuck = Object.fromEntries(running.map((id) => [id, { kind, message: 'stuck' }]));
            steps = pass(steps, stuck, Object.fromEntries(running.map((id) => [id, limits.step])));
          }
          expect(outcomeOf(steps).kind).toBe('failed');
        },
      ),
    );
  });
});

describe('a DR test', () => {
  const test1 = () => {
    const result = planSteps(
      { name: 'p', units: manifestOf({ units: ['a'] }).units, edges: [], checks: ['it answers'] },
      [],
    );
    if (result.kind !== 'planned') throw new Error(result.message);
    return result.steps;
  };

  test('is cleaned up after its checks, and reported last', () => {
    const restored = pass(pass(pass(test1()), { prepare: done }), { 'restore/a': done });
    expect(phases(restored)).toMatchObject({ 'check/it answers': 'Running', cleanup: 'Pending' });
    const checked = pass(restored, { 'check/it answers': done });
    expect(phases(checked)).toMatchObject({ cleanup: 'Running', report: 'Pending' });
    expect(phases(pass(checked, { cleanup: done }))).toMatchObject({ report: 'Running' });
  });

  test.each(['prepare', 'restore/a', 'check/it answers'])('is cleaned up even when %s fails', (failing) => {
    let steps = pass(test1());
    for (const id of ['prepare', 'restore/a', 'check/it answers'])
      steps = pass(steps, { [id]: id === failing ? { kind: 'failed', message: 'no' } : done });
    expect(phases(steps)).toMatchObject({ cleanup: 'Running', report: 'Skipped' });
    expect(outcomeOf(pass(steps, { cleanup: done })).kind).toBe('failed');
  });
});
