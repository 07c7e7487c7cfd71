/** Resumes the switchover that 0.5.0 recorded, as if the operator had been upgraded during a restore step. */
import { describe, expect, test } from 'vitest';
import { driven } from '../../../test/support/dr-execution/driven.ts';
import { engineOf } from '../../../test/support/dr-execution/world.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { releasedBucket, releasedObjects } from '../../../test/support/released.ts';
import { type AllServices, servicesOf } from '../../../test/support/services.ts';
import { fieldsAt, numberAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { drExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { minutes } from '../../domain/base/time.ts';
import { openPoint } from '../../replication/points/points.ts';

/** The journal at the time when this step had started and no later one had. */
function rewound(ended: DRExecutionStatus, index: number): DRExecutionStatus {
  const { plan, startedAt, steps = [] } = ended;
  return {
    phase: 'Running',
    startedAt,
    plan: plan && { ...plan, scenarioUid: 'uid-1' },
    steps: steps.map((step, at): StepStatus => {
      const { id, kind, needs, objects, aside } = step;
      const planned = { id, kind, needs, objects, aside };
      if (at < index) return step;
      return at === index
        ? { ...planned, phase: 'Running', startedAt: step.startedAt }
        : { ...planned, phase: 'Pending' };
    }),
  };
}

function ready(object: KubeObject): KubeObject {
  const replicas = numberAt(object, 'spec', 'replicas') ?? 1;
  const counts = {
    replicas,
    updatedReplicas: replicas,
    readyReplicas: replicas,
    availableReplicas: replicas,
  };
  const phase = object.kind === 'Namespace' ? 'Active' : 'Bound';
  return {
    ...object,
    metadata: { ...object.metadata, generation: 1 },
    status: { phase, observedGeneration: 1, ...counts },
  };
}

describe('0.5.0', async () => {
  const version = 'b1b6eeb1';
  const [scenario] = await releasedObjects(version, 'drscenario.yaml');
  const [execution] = await releasedObjects(version, 'drexecution.yaml');
  const ended = drExecutionStatus.parse(execution?.['status']);
  const { steps = [] } = ended;
  const { store } = await releasedBucket(version);
  const point = await openPoint(store, ended.plan?.recoveryPoint ?? '', new AbortController().signal);
  const first = steps.findIndex(({ kind }) => kind === 'Restore');

  test.each(steps.map(({ id }, index) => ({ id, index })).slice(first))(
    'a switchover resumes at $id, and restores only the remaining units',
    async ({ index }) => {
      const applied = new Set<string>();
      const engine: AllServices = {
        ...engineOf({
          point,
          restore: (keys) =>
            keys.flatMap((key) => {
              const object = point.object(key);
              applied.add(key);
              return object === undefined ? [] : { kind: 'applied', key, object: ready(object) };
            }),
        }),
        verifyVolumes: async (_point, keys) => new Map(keys.map((key) => [key, { kind: 'proven' }])),
      };
      const cluster = partialCluster('eu-north', {
        get: async () => undefined,
        discover: async () => [],
        typeFor: async () => undefined,
        list: async () => ({ items: [], resourceVersion: '1' }),
      });
      const operator = driven({
        status: rewound(ended, index),
        more: { kind: 'Switchover' },
        acceptedSpec: drScenarioSpec.parse(fieldsAt(scenario, 'status', 'acceptedSpec')),
        deps: () => ({
          ...servicesOf(() => engine),
          clusters: { objective: cluster, region: () => ({ kind: 'available', cluster }) },
        }),
      });
      operator.verdicts.set('eu-west', 'Healthy');

      const resumed = await operator.during(minutes(1));
      await operator.stop();

      expect(resumed.phase, resumed.message).toBe('Succeeded');
      expect(resumed.steps?.slice(0, index)).toEqual(steps.slice(0, index));
      expect(resumed.steps?.map(({ id, phase }) => [id, phase])).toEqual(
        steps.map(({ id, phase }) => [id, phase]),
      );
      expect(applied.size).toBe(steps.slice(index).reduce((sum, { objects = 0 }) => sum + objects, 0));
      expect(resumed.report).toMatchObject({
        lost: 'nothing',
        objectsRestored: ended.report?.objectsRestored,
      });
    },
  );
});
