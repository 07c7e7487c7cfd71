import { describe, expect, it } from 'vitest';
import {
  anExecution,
  aRegion,
  aScenarioInputs,
  shopSpec,
} from '../../../../test/support/dr-scenario/inputs.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { partialEngine, servicesOf } from '../../../../test/support/services.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { transforms as transformsSchema } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { millis, minutes, seconds, type Tick } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import type { DryRunProgress } from '../../../replication/apply-outcome.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { StoreError } from '../../../system/store/store.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import { decide } from '../decide.ts';
import type { ScenarioInputs } from '../inputs.ts';
import { checkFeasibility, type FeasibilityCache, type FeasibilityCheckDeps } from './check.ts';
import { feasibilityRequestOf } from './request.ts';
import { feasibilityStatus, feasibilityView } from './view.ts';

const signal = new AbortController().signal;
const pointStatus = (name: string) => ({
  name,
  capturedAt: '2026-03-01T11:59:50Z',
  verifiedAt: '2026-03-01T11:59:52Z',
  objects: 1,
  bytes: 1,
  digest: 'd',
});
const protectedBy = (name: string, changes: Partial<ScenarioInputs> = {}): ScenarioInputs =>
  aScenarioInputs({ status: { recoveryPoint: pointStatus(name), acceptedSpec: shopSpec }, ...changes });

const aPoint = (name: string, digest = 'same'): OpenPoint => ({
  manifest: manifestOf({
    name,
    units: ['ConfigMap/shop/a'],
    objects: [{ key: 'ConfigMap/shop/a', apiVersion: 'v1', digest, resourceVersion: '1', bytes: 1 }],
  }),
  digest: `sha256:${name}`,
  object: () => undefined,
});

const complete: DryRunProgress = {
  done: 1,
  total: 1,
  accepted: 1,
  unchecked: new Map([['namespace does not exist yet', 2]]),
  findings: [],
  added: [],
};

/** @param answers the results of successive dry runs; the last one repeats */
function setting(
  points: readonly OpenPoint[],
  answers: readonly (DryRunProgress | Error | 'silence')[] = [complete],
  storeAt: FeasibilityCheckDeps['storeAt'] = () => directoryStore('/unused'),
) {
  const clock = manualClock();
  const rehearsed: { point: string; before: DryRunProgress | undefined; keys: readonly string[] }[] = [];
  const warnings: string[] = [];
  const silence = (stop: AbortSignal): Promise<never> =>
    new Promise((_, reject) => {
      const aborted = (): void => reject(new Error('aborted', { cause: stop.reason }));
      if (stop.aborted) aborted();
      else stop.addEventListener('abort', aborted);
    });
  const engine = partialEngine({
    open: async (name) => {
      const point = points.find(({ manifest }) => manifest.name === name);
      if (point === undefined) throw new StoreError('StoreNotFound', `no point ${name}`);
      return point;
    },
    dryRun: async (point, _scenario, _target, before, _budget, stop) => {
      const answer = answers[Math.min(rehearsed.length, answers.length - 1)] ?? complete;
      const keys = point.manifest.units.flatMap(({ objects }) => objects);
      rehearsed.push({ point: point.manifest.name, before, keys });
      if (answer === 'silence') return silence(stop);
      if (answer instanceof Error) throw answer;
      return answer;
    },
  });
  const cluster = partialCluster('eu-north', {});
  const deps = {
    clock,
    ...servicesOf(() => engine),
    storeAt,
    clusters: { objective: cluster, region: () => ({ kind: 'available' as const, cluster }) },
    log: {
      debug: () => undefined,
      info: () => undefined,
      warn: (_: object, message: string) => void warnings.push(message),
      error: () => undefined,
    },
  };
  const pass = async (
    inputs: ScenarioInputs,
    cache: FeasibilityCache | undefined,
    { captured, stop = signal }: { captured?: CaptureOutcome; stop?: AbortSignal } = {},
  ) => {
    const decision = decide(inputs, NO_PAST_CAPTURES, { tick: clock.tick(), instant: clock.now() });
    const question = feasibilityRequestOf(inputs, decision, captured);
    return question === undefined ? cache : checkFeasibility(question, cache, deps, stop);
  };
  return { clock, rehearsed, warnings, pass };
}

const captureOf = (point: OpenPoint): CaptureOutcome => ({
  kind: 'succeeded',
  point: { manifest: point.manifest, digest: point.digest },
  verifiedAt: 0 as never,
  warnings: [],
  stored: { points: [] },
  startedAt: 0 as Tick,
  took: millis(10),
});

describe('transforms', () => {
  const transforms = [
    { name: 'places', namespaces: [{ from: 'shop', to: 'dr' }] },
    { name: 'size', match: "object.metadata.name == 'b'", patch: [{ op: 'remove', path: '/data/size' }] },
  ];
  const replication = { ...shopSpec.replication, transforms: transformsSchema.parse(transforms) };
  const status = { recoveryPoint: pointStatus('p1'), acceptedSpec: { ...shopSpec, replication } };
  const objects = ['a', 'b'].map((name) => anObject('ConfigMap', `shop/${name}`));
  const point: OpenPoint = {
    ...aPoint('p1'),
    manifest: manifestOf({
      name: 'p1',
      units: ['ConfigMap/shop/a', 'ConfigMap/shop/b'],
      objects: ['ConfigMap/shop/a', 'ConfigMap/shop/b'].map((key) => ({
        key,
        apiVersion: 'v1',
        digest: 'd',
        resourceVersion: '1',
        bytes: 1,
      })),
    }),
    object: (key) => objects.find(({ metadata }) => key === `ConfigMap/shop/${metadata.name}`),
  };

  it('are applied before the dry run, and an object that they fail on becomes a finding', async () => {
    const { pass, rehearsed } = setting([point]);

    const cache = await pass(aScenarioInputs({ spec: { replication }, status }), undefined);

    expect(rehearsed).toMatchObject([{ keys: ['ConfigMap/dr/a'] }]);
    expect(cache?.graph?.units.map(({ id }) => id)).toEqual(['ConfigMap/dr/a', 'ConfigMap/dr/b']);
    expect(cache?.answer).toMatchObject({
      kind: 'rehearsed',
      findings: [
        {
          object: 'ConfigMap/dr/b',
          reason: 'RecoveryRefuses',
          message:
            'it would not be restored: ConfigMap/shop/b: transform size: remove /data/size finds no value at its path',
        },
      ],
    });
  });
});

describe('the feasibility check', () => {
  it.each(['Unreachable', 'Failed'] as const)(
    'does not run while the source is %s, because a failover may be imminent',
    async (verdict) => {
      const { pass, rehearsed } = setting([aPoint('p1')]);
      const regions = new Map(aScenarioInputs().regions).set('eu-west', aRegion('eu-west-1', { verdict }));

      expect(await pass(protectedBy('p1', { regions }), undefined)).toBeUndefined();

      expect(rehearsed).toEqual([]);
    },
  );

  it('checks the newest point once while nothing changes', async () => {
    const { pass, rehearsed, clock } = setting([aPoint('p1')]);
    const inputs = protectedBy('p1');

    const cache = await pass(inputs, undefined);
    expect(cache?.answer).toMatchObject({ kind: 'rehearsed', accepted: 1 });
    await clock.advance(minutes(9));
    expect(await pass(inputs, cache)).toBe(cache);
    expect(rehearsed).toHaveLength(1);
  });

  it('runs again after ten minutes, because the cluster may have changed', async () => {
    const { pass, rehearsed, clock } = setting([aPoint('p1')]);
    const cache = await pass(protectedBy('p1'), undefined);

    await clock.advance(minutes(10));
    await pass(protectedBy('p1'), cache);
    expect(rehearsed).toHaveLength(2);
  });

  it('runs again after two minutes while the cluster refuses an object', async () => {
    const { pass, rehearsed, clock } = setting([aPoint('p1')]);
    const cache = await pass(protectedBy('p1'), undefined);
    const findings = [
      { object: 'Service/shop/web', reason: 'RecoveryRefuses', message: '', remedy: '' },
    ] as const;
    const answer = { kind: 'rehearsed', accepted: 0, notRehearsed: [], unchecked: [], findings } as const;

    await clock.advance(minutes(2));
    const next = await pass(protectedBy('p1'), cache && { ...cache, answer });
    expect([rehearsed.length, next?.answer]).toMatchObject([2, { findings: [] }]);
  });

  it('skips a new point with the same content, whichever process captured it', async () => {
    const { pass, rehearsed, clock } = setting([aPoint('p1'), aPoint('p3')]);
    const first = await pass(protectedBy('p1'), undefined);

    await clock.advance(minutes(1));
    // Captured by this process: known to be the same without reading it, and p2 could not be read.
    expect(await pass(protectedBy('p1'), first, { captured: captureOf(aPoint('p2')) })).toBe(first);
    const opened = await pass(protectedBy('p3'), first);
    expect(opened?.point).toBe('p3');
    expect(rehearsed).toHaveLength(1);
  });

  it('checks a point with different content, at most every 30 seconds', async () => {
    const { pass, rehearsed, clock } = setting([aPoint('p1'), aPoint('p2', 'other')]);
    const first = await pass(protectedBy('p1'), undefined);

    const captured = captureOf(aPoint('p2', 'other'));
    expect(await pass(protectedBy('p1'), first, { captured })).toBe(first);
    await clock.advance(seconds(30));
    await pass(protectedBy('p2'), first);
    expect(rehearsed.map(({ point }) => point)).toEqual(['p1', 'p2']);
  });

  it('runs immediately when another generation of the spec takes effect', async () => {
    const { pass, rehearsed } = setting([aPoint('p1')]);
    const cache = await pass(protectedBy('p1'), undefined);

    const older = cache === undefined ? undefined : { ...cache, generation: 1 };
    await pass(protectedBy('p1'), older);
    expect(rehearsed).toHaveLength(2);
  });

  it('resumes where it stopped even if there is a newer point, and keeps the last result meanwhile', async () => {
    const half = { ...complete, done: 1, total: 2 };
    const { pass, rehearsed } = setting([aPoint('p1'), aPoint('p2', 'x')], [half, complete]);

    const first = await pass(protectedBy('p1'), undefined);
    expect(first?.inProgress).toBeDefined();
    expect(first?.answer.kind).toBe('not-rehearsed');
    const second = await pass(protectedBy('p2'), first);
    expect(rehearsed.map(({ point, before }) => [point, before])).toEqual([
      ['p1', undefined],
      ['p1', half],
    ]);
    expect(second?.answer.kind).toBe('rehearsed');
    expect(second?.inProgress).toBeUndefined();
  });

  it.each([
    [
      'an unreachable cluster',
      new KubeError('Unreachable', 'no answer', { cluster: 'eu-north' }),
      'no answer',
    ],
    ['an internal error', new TypeError('oops'), 'internal error'],
  ])('turns %s into an unknown result, and retries after 30 seconds', async (_, error, message) => {
    const { pass, rehearsed, warnings, clock } = setting([aPoint('p1')], [error, complete]);

    const cache = await pass(protectedBy('p1'), undefined);
    expect(cache?.answer).toMatchObject({
      kind: 'not-rehearsed',
      message: expect.stringContaining(message),
    });
    expect(warnings).toHaveLength(1);
    expect(await pass(protectedBy('p1'), cache)).toBe(cache);
    await clock.advance(seconds(30));
    expect((await pass(protectedBy('p1'), cache))?.answer.kind).toBe('rehearsed');
    expect(rehearsed).toHaveLength(2);
  });

  it('times out on an unresponsive cluster', async () => {
    const { pass, clock } = setting([aPoint('p1')], ['silence']);

    const waiting = pass(protectedBy('p1'), undefined);
    await clock.advance(seconds(15));
    expect((await waiting)?.answer).toMatchObject({ message: 'eu-north did not respond in time' });
  });

  it('does not query a region that is known to be down', async () => {
    const { pass, rehearsed } = setting([aPoint('p1')]);
    const regions = new Map([
      ['eu-west', aRegion('eu-west-1')],
      ['eu-north', aRegion('eu-north-1', { verdict: 'Unreachable', message: 'no answer' })],
    ]);

    const cache = await pass(protectedBy('p1', { regions }), undefined);
    expect(cache?.answer).toMatchObject({ message: 'eu-north is Unreachable: no answer' });
    expect(cache?.graph?.units).toHaveLength(1);
    expect(rehearsed).toEqual([]);
  });

  it('reports a point that cannot be read', async () => {
    const { pass } = setting([]);

    expect((await pass(protectedBy('p1'), undefined))?.answer).toMatchObject({ message: 'no point p1' });
  });

  it('does not run before the first point or during an execution', async () => {
    const { pass, rehearsed } = setting([aPoint('p1')]);
    const executions = [anExecution('shop-1', { phase: 'Running' })];

    expect(await pass(aScenarioInputs(), undefined)).toBeUndefined();
    expect(await pass(protectedBy('p1', { executions }), undefined)).toBeUndefined();
    expect(rehearsed).toEqual([]);
  });

  it('ends when the operator stops', async () => {
    const { pass } = setting([aPoint('p1')], ['silence']);
    const operator = new AbortController();

    const waiting = pass(protectedBy('p1'), undefined, { stop: operator.signal });
    operator.abort(new Error('the lease is lost'));
    await expect(waiting).rejects.toThrow('the lease is lost');
  });
});

describe('the feasibility status', () => {
  const viewOf = (inputs: ScenarioInputs, cache: FeasibilityCache | undefined, captures = [millis(100)]) =>
    feasibilityView(
      inputs,
      decide(inputs, NO_PAST_CAPTURES, { tick: 0 as Tick, instant: 0 as never }),
      captures,
      cache,
    );

  describe('of a Google bucket', () => {
    const regions: Record<string, string> = { near: 'eu-west-1', far: 'eu-south-1' };
    const outage = new StoreError('StoreUnavailable', 'no response');
    const { pass } = setting([aPoint('p1')], [complete], ({ gcs }) => ({
      ...directoryStore('/unused'),
      region: async () => regions[gcs?.bucket ?? ''] ?? Promise.reject(outage),
    }));
    async function checked(bucket: string, before: object = {}) {
      const spec = { ...shopSpec, replication: { ...shopSpec.replication, store: { gcs: { bucket } } } };
      const status = { ...before, recoveryPoint: pointStatus('p1'), acceptedSpec: spec };
      const inputs = aScenarioInputs({ spec, status });
      return feasibilityStatus(status, viewOf(inputs, await pass(inputs, undefined)));
    }
    const IN_SOURCE = [{ reason: 'StoreInSourceRegion', message: expect.stringContaining('gs://near') }];

    it('has a finding until the bucket is outside the source region', async () => {
      const near = await checked('near');

      expect(near.feasibility?.findings).toMatchObject(IN_SOURCE);
      expect((await checked('far', near)).feasibility?.findings).toEqual([]);
    });

    it('has a dry run although the bucket does not report its region', async () => {
      expect((await checked('down')).feasibility?.accepted).toBeDefined();
    });

    it('asks for its region only once for each spec', async () => {
      const answers = ['eu-west-1', 'unasked'];
      const store = { ...directoryStore('/unused'), region: async () => answers.shift() };
      const { clock, pass: check } = setting([aPoint('p1')], [complete], () => store);
      const spec = {
        ...shopSpec,
        replication: { ...shopSpec.replication, store: { gcs: { bucket: 'near' } } },
      };
      const status = { recoveryPoint: pointStatus('p1'), acceptedSpec: spec };
      const inputs = aScenarioInputs({ spec, status });
      const first = await check(inputs, undefined);
      await clock.advance(minutes(11));

      const view = viewOf(inputs, await check(inputs, first));

      expect(feasibilityStatus(status, view).feasibility?.findings).toMatchObject(IN_SOURCE);
      expect(answers).toEqual(['unasked']);
    });

    it('keeps the finding after a restart while the bucket does not answer', async () => {
      expect((await checked('down', await checked('near'))).feasibility?.findings).toMatchObject(IN_SOURCE);
    });
  });

  it('is Unknown before the first recovery point', () => {
    const view = viewOf(aScenarioInputs({ status: { acceptedSpec: shopSpec } }), undefined);

    expect(view?.verdict).toMatchObject({
      status: 'Unknown',
      reason: 'NoDryRun',
    });
  });

  it('has counts and predictions in status, and keeps what was achieved', async () => {
    const { pass } = setting([aPoint('p1')]);
    const inputs = protectedBy('p1');
    const view = viewOf(inputs, await pass(inputs, undefined));

    const status = feasibilityStatus({ rto: { achievedMillis: 5 } }, view);
    expect(status.feasibility).toEqual({
      accepted: 1,
      notRehearsed: 2,
      dryRunAt: expect.any(String),
      findings: [],
    });
    expect(status.rto).toMatchObject({ achievedMillis: 5, basis: 'prior' });
    expect(status.rto?.predictedP95Millis).toBeGreaterThan(status.rto?.predictedP50Millis ?? 0);
    expect(view?.verdict).toMatchObject({
      status: 'Unknown',
      reason: 'MostObjectsUnchecked',
    });
  });

  it('is False for a point that is too large for an execution, though the recovery cluster would take it', async () => {
    const { pass } = setting([aPoint('p1')]);
    const inputs = protectedBy('p1');
    const cache = await pass(inputs, undefined);
    const units = Array.from({ length: 2100 }, (_, index) => ({
      id: `Deployment.apps/shop/w${index}`,
      objects: [],
    }));

    const view = viewOf(inputs, cache && { ...cache, graph: { units, edges: [] } });

    expect(view?.verdict).toMatchObject({ status: 'False', reason: 'Unplannable' });
    expect(feasibilityStatus({}, view).feasibility?.findings).toMatchObject([
      {
        object: 'spec.resources',
        message: expect.stringContaining('limit of 2048'),
        remedy: expect.stringContaining('split'),
      },
    ]);
  });

  it('detects a too short RPO from the captures of this process, or from the last one in the status', () => {
    const replication = {
      lastResult: 'Succeeded' as const,
      // It found nothing changed.
      lastDurationMillis: 18,
      lastCaptureMillis: 40_000,
    };
    const inputs = aScenarioInputs({ status: { acceptedSpec: shopSpec, replication } });

    expect(viewOf(inputs, undefined, [seconds(40)])?.verdict.reason).toBe('RPOTooShort');
    expect(viewOf(inputs, undefined, [])?.verdict.reason).toBe('RPOTooShort');
    expect(viewOf(inputs, undefined, [seconds(1)])?.verdict.reason).toBe('NoDryRun');
  });

  it('lists at most 64 findings', async () => {
    const findings = Array.from({ length: 100 }, (_, index) => ({
      object: `ConfigMap/shop/${index}`,
      reason: 'RecoveryRefuses' as const,
      message: 'm',
      remedy: 'r',
    }));
    const { pass } = setting([aPoint('p1')], [{ ...complete, findings }]);
    const inputs = protectedBy('p1');
    const view = viewOf(inputs, await pass(inputs, undefined));

    const listed = feasibilityStatus({}, view).feasibility?.findings ?? [];
    expect(listed).toHaveLength(64);
  });

  it('is left unchanged while an execution runs', () => {
    const executions = [anExecution('shop-1', { phase: 'Running' })];

    expect(viewOf(aScenarioInputs({ executions }), undefined)).toBeUndefined();
    const before = { feasibility: { findings: [] }, rto: { achievedMillis: 1 } };
    expect(feasibilityStatus(before, undefined)).toEqual(before);
  });

  it('keeps the result of an earlier process until this one has run a check', () => {
    expect(viewOf(protectedBy('p1'), undefined)).toBeUndefined();
  });
});

it('repeats a failed comparison of the controllers without repeating the dry run', async () => {
  const { clock, rehearsed, pass } = setting([aPoint('p1')]);
  const first = await pass(protectedBy('p1'), undefined);
  await clock.advance(minutes(1));

  const second = await pass(
    protectedBy('p1'),
    first && { ...first, platform: { kind: 'failed', problem: 'busy' } },
  );

  expect([second?.platform?.kind, rehearsed.length]).toEqual(['answered', 1]);
});
