import { describe, expect, it } from 'vitest';
import { scenarioSpec, worldOf } from '../../../test/support/dr-execution/world.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { releasedObjects } from '../../../test/support/released.ts';
import { arrayAt, fieldsAt } from '../../api/fields.ts';
import { instant } from '../../domain/base/time.ts';
import { OPEN_TO_ALL } from '../../domain/records/access/grant.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { gatherAdmission } from './admission/gather-admission.ts';
import { gather } from './gather.ts';

const key = { namespace: 'dr', name: 'fire' };
const signal = new AbortController().signal;
const withStatus = (status: object) =>
  partialCluster('objective', {
    get: async () => ({
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata: key,
      spec: { scenario: 'shop', kind: 'Failover', recoveryPoint: '2026-11-23 13:05' },
      status,
    }),
  });

it('detects an invalid execution that an earlier version accepted', async () => {
  expect(await gather(key, withStatus({}), signal)).toMatchObject({
    kind: 'invalid',
    message: expect.stringContaining('spec.recoveryPoint'),
  });
});

it('leaves an ended execution unchanged even if its spec is now invalid', async () => {
  expect(await gather(key, withStatus({ phase: 'Refused' }), signal)).toEqual({
    kind: 'ended',
    owesEvidence: false,
  });
});

it('leaves an ended execution unchanged even if it cannot parse its status', async () => {
  const status = { phase: 'Succeeded', steps: [{ id: 'new', kind: 'OfALaterRelease', phase: 'Succeeded' }] };

  expect(await gather(key, withStatus(status), signal)).toEqual({ kind: 'ended', owesEvidence: false });
});

it('applies a new exclusion even though the source can no longer validate it', async () => {
  const exclude = ['ConfigMap/shop/prices'];
  const edited = { ...scenarioSpec, resources: { ...scenarioSpec.resources, exclude } };
  const objective = partialCluster('objective', {
    get: async ({ kind }) =>
      kind === 'DRScenario'
        ? {
            apiVersion: 'antipode.dev/v1alpha1',
            kind,
            metadata: { name: 'shop', namespace: 'dr', uid: 'uid-1' },
            spec: edited,
            status: { acceptedSpec: scenarioSpec },
          }
        : undefined,
    list: async () => ({ items: [], resourceVersion: '1' }),
  });

  const { facts } = await gatherAdmission(
    worldOf([]).execution,
    { objective, accessPolicy: OPEN_TO_ALL, storePlace: () => ({}), clock: { now: () => instant(0) } },
    signal,
  );

  expect(facts.scenario?.acceptedSpec?.resources.exclude).toEqual(exclude);
});

it('does not block an execution when the published DNS records cannot be read', async () => {
  const objective = partialCluster('objective', {
    get: async ({ kind }) =>
      kind === 'DRScenario'
        ? {
            apiVersion: 'antipode.dev/v1alpha1',
            kind,
            metadata: { name: 'shop', namespace: 'dr', uid: 'uid-1' },
            spec: scenarioSpec,
            status: { acceptedSpec: scenarioSpec },
          }
        : undefined,
    list: async ({ kind }) => {
      if (kind === 'Service')
        throw new KubeError('Forbidden', 'services are forbidden', { cluster: 'objective' });
      return { items: [], resourceVersion: '1' };
    },
  });

  const world = await gatherAdmission(
    worldOf([]).execution,
    { objective, accessPolicy: OPEN_TO_ALL, storePlace: () => ({}), clock: { now: () => instant(0) } },
    signal,
  );

  expect(world).toMatchObject({ names: [], facts: { scenario: { acceptedSpec: scenarioSpec } } });
});

describe('a restore and a failover at the same time', () => {
  const { plan } = worldOf([]);
  const running = (name: string, kind: 'Failover' | 'Restore', startedAt: string) => ({
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRExecution',
    metadata: { namespace: 'dr', name },
    spec: { scenario: 'shop', kind, ...(kind === 'Restore' ? { objects: ['Secret/shop/db'] } : {}) },
    status: {
      phase: 'Running',
      startedAt,
      plan: { ...plan, recoveryRegion: kind === 'Restore' ? plan.sourceRegion : plan.recoveryRegion },
      steps: [],
    },
  });
  const scenario = {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'DRScenario',
    metadata: { name: 'shop', namespace: 'dr', uid: 'uid-1' },
    spec: scenarioSpec,
    status: { acceptedSpec: scenarioSpec },
  };
  const undo = running('undo', 'Restore', '2026-01-01T00:00:10.000Z');
  const objectiveWith = (other: ReturnType<typeof running>) =>
    partialCluster('objective', {
      get: async ({ kind }) => (kind === 'DRScenario' ? scenario : kind === 'DRExecution' ? undo : undefined),
      list: async ({ kind }) => ({
        items: kind === 'DRExecution' ? [undo, other] : [],
        resourceVersion: '1',
      }),
    });

  it.each([
    ['ends when the failover began after it', '2026-01-01T00:00:20.000Z', 'abandoned'],
    ['continues when the failover began before it', '2026-01-01T00:00:00.000Z', 'accepted'],
  ])('the restore %s', async (_what, startedAt, expected) => {
    const objective = objectiveWith(running('fire', 'Failover', startedAt));
    expect(await gather({ namespace: 'dr', name: 'undo' }, objective, signal)).toMatchObject({
      scenario: { kind: expected },
    });
  });

  it('a failover does not wait for a restore, but a restore waits for a failover', async () => {
    const deps = { accessPolicy: OPEN_TO_ALL, storePlace: () => ({}), clock: { now: () => instant(0) } };
    const objective = objectiveWith(running('fire', 'Failover', '2026-01-01T00:00:20.000Z'));
    const { execution } = worldOf([]);
    const failover = await gatherAdmission(execution, { ...deps, objective }, signal);
    expect(failover.facts.running).toEqual(['fire']);
    const restore = { ...execution, spec: { ...execution.spec, kind: 'Restore' as const } };
    const { facts } = await gatherAdmission(restore, { ...deps, objective }, signal);
    expect(facts.running).toEqual(['undo', 'fire']);
  });
});

it('abandons an execution that 0.5.0 has left running before it fenced the source', async () => {
  const [scenario] = await releasedObjects('b1b6eeb1', 'drscenario.yaml');
  const [ended] = await releasedObjects('b1b6eeb1', 'drexecution.yaml');
  const steps = arrayAt(ended, 'status', 'steps').map((step) => ({
    ...fieldsAt(step),
    phase: 'Pending',
    startedAt: undefined,
  }));
  const running = ended && { ...ended, status: { ...fieldsAt(ended, 'status'), phase: 'Running', steps } };
  const objective = partialCluster('objective', {
    get: async ({ kind }) => (kind === 'DRScenario' ? scenario : running),
  });

  expect(await gather(key, objective, signal)).toMatchObject({
    scenario: { kind: 'abandoned', reason: 'OtherVersion' },
  });
});
