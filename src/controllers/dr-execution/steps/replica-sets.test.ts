import { expect, test } from 'vitest';
import { depsOf, scenarioSpec, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { never } from '../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import type { Findings } from '../../../api/v1alpha1/dr-execution-report.ts';
import { millis, seconds } from '../../../domain/base/time.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { pointToRestore } from '../../../replication/points/point-to-restore.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { emptyCache, stepState } from '../cache.ts';
import { createPassReader } from '../running/pass-reader.ts';
import { drainPrimaries } from './replica-sets.ts';
import { verify } from './verify.ts';

const claim = (n: number): string => `PersistentVolumeClaim/shop/data-db-${n}`;

/** A Redis whose master was db-0 at the last capture. */
function source() {
  const { cluster, put } = memoryCluster('eu-west', { '': ['Pod'] });
  const volumes = (['primary', 'replica'] as const).map((role, n): PointVolume => {
    const containers = [{ name: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
    const data = { name: 'data', persistentVolumeClaim: { claimName: `data-db-${n}` } };
    put(
      anObject('Pod', `shop/db-${n}`, {
        spec: { containers, volumes: [data] },
        status: { phase: 'Running' },
      }),
    );
    const health = { isHealthy: true, cluster: 'a', role };
    const database = { profile: 'redis', pod: `db-${n}`, container: 'db', mounts: [], paths: [], health };
    return { strategy: 'Mover', reason: '', claim: claim(n), databases: [database] };
  });
  const live = { second: ['role replica', 'cluster a'], catchesUp: true };
  const exec: Cluster['exec'] = async ({ name }, { command, onLine }) => {
    if (command[4]?.includes('CLIENT PAUSE'))
      return { kind: 'exited', code: live.catchesUp ? 0 : 1, output: '' };
    for (const line of name === 'db-0' ? ['role primary', 'cluster a'] : live.second) onLine?.(line);
    return { kind: 'exited', code: 0, output: '' };
  };
  const [step, cache, clock] = [pendingStep('Close'), emptyCache(), manualClock()];
  const stored = { manifest: manifestOf({ volumes }), digest: '', object: () => undefined };
  cache.point.opened = pointToRestore(stored, scenarioSpec.resources, []);
  const findings: Findings = {};
  const { execution, ...rest } = worldOf([step]);
  const world = { ...rest, execution: { ...execution, status: { ...execution.status, findings } } };
  const record = (found: Findings) => void Object.assign(findings, found);
  const context = { step, world, deps: depsOf({ clock }), cache, age: millis(0), record };
  const drain = () =>
    drainPrimaries(
      { ...cluster, exec },
      { ...context, readerFor: (one) => createPassReader(one, []) },
      never,
    );
  return { live, clock, findings, drain, context };
}

test('a replica no longer counts as complete if the primary has outlived its pause', async () => {
  const { live, clock, findings, drain } = source();
  await drain();
  expect(findings).toEqual({ completeMembers: [claim(0), claim(1)] });

  live.catchesUp = false;
  await clock.advance(seconds(61));
  await drain();

  expect(findings).toEqual({ completeMembers: [claim(0)] });
});

test('a move from a source that has split since its last capture may lose writes', async () => {
  const { live, findings, drain } = source();
  live.second = ['role primary', 'cluster b'];

  await drain();

  expect(findings.mayLackWrites).toBe(true);
});

test.each([
  [[claim(0)], true],
  [[claim(0), claim(1)], undefined],
])(
  'if a failover cannot check the members, and %j were complete, it may lack writes: %s',
  async (complete, doubt) => {
    const { clock, findings, context } = source();
    findings.completeMembers = complete;
    const steps = (['Close', 'Capture'] as const).map((kind) => ({
      ...pendingStep(kind),
      phase: 'Succeeded' as const,
    }));
    const clusters = {
      ...context.deps.clusters,
      region: () => ({ kind: 'unavailable', reason: 'KubeconfigInvalid', message: 'expired' }) as const,
    };
    const attempt = () =>
      verify.act(
        {
          ...context,
          step: pendingStep('Verify'),
          world: { ...context.world, steps },
          deps: { ...context.deps, clusters },
          readerFor: (one) => createPassReader(one, []),
        },
        never,
      );
    expect([(await attempt()).kind, findings.mayLackWrites]).toEqual(['waiting', undefined]);
    stepState(context.cache, pendingStep('Verify')).triedSince = clock.tick();

    await clock.advance(seconds(31));

    expect([(await attempt()).kind, findings.mayLackWrites]).toEqual(['done', doubt]);
  },
);
