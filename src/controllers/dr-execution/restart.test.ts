/** Restarts the controller from every journal that an execution has published, and compares the reports. */

import { expect, test } from 'vitest';
import { driven } from '../../../test/support/dr-execution/driven.ts';
import { engineOf, scenarioSpec, worldOf } from '../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { type AllServices, servicesOf } from '../../../test/support/services.ts';
import { type KubeObject, parseRefKey } from '../../api/object.ts';
import type { DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { minutes } from '../../domain/base/time.ts';
import type { PvcDataState } from '../../domain/data/volumes/pvc-data-state.ts';
import { pendingStep } from '../../domain/records/journal/step-kinds.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import { pointToRestore } from '../../replication/points/point-to-restore.ts';

const STATES: Readonly<Record<string, PvcDataState>> = {
  older: { kind: 'proven', asOf: '2025-12-31T23:01:00.000Z' },
  shared: { kind: 'kept', message: 'it is on NFS', isShared: true },
  wrong: { kind: 'refuted', message: 'its volume is lost' },
};
const DR_TEST = { id: '1', namespaces: ['shop'], checks: [], customResources: [], withoutIsolation: true };

function pvc(key: string): KubeObject {
  const { namespace = '', name = '' } = parseRefKey(key) ?? {};
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name },
    status: { phase: 'Bound' },
  };
}

function pointWith(names: readonly string[]): OpenPoint {
  const keys = names.map((name) => `PersistentVolumeClaim/shop/${name}`);
  const volumes = keys.map((claim) => ({ claim, strategy: 'Mover' as const, reason: 'by default' }));
  return {
    manifest: { ...manifestOf({ units: keys }), volumes },
    digest: 'sha256:right',
    object: (key) => (keys.includes(key) ? pvc(key) : undefined),
  };
}

/** Each unit needs the one before it, so that the journal is published after each. */
function prepared(point: OpenPoint, drill: typeof DR_TEST | undefined): DRExecutionStatus {
  const ids = pointToRestore(point, {}, [], drill).manifest.units.map(({ id }) => `restore/${id}`);
  const { execution, plan } = worldOf([
    { id: 'prepare', kind: 'Prepare', phase: 'Succeeded' },
    ...ids.map(
      (id, index): StepStatus => ({ id, kind: 'Restore', phase: 'Pending', needs: ids.slice(0, index) }),
    ),
    ...(drill ? [pendingStep('Cleanup')] : []),
    pendingStep('Report'),
  ]);
  return {
    ...execution.status,
    plan: { ...plan, lostAt: '2026-01-01T00:01:00.000Z', ...(drill && { drill }) },
  };
}

async function runFrom(status: DRExecutionStatus, point: OpenPoint) {
  const cluster = partialCluster('eu-north', {
    raw: async () => 'ok',
    discover: async () => [],
    typeFor: async () => undefined,
    list: async () => ({ items: [], resourceVersion: '1' }),
  });
  const engine: AllServices = {
    ...engineOf({
      point,
      restore: (keys) => keys.map((key) => ({ kind: 'applied', key, object: pvc(key) })),
    }),
    verifyVolumes: async (_point, keys) =>
      new Map(keys.map((key) => [key, STATES[pvc(key).metadata.name] ?? { kind: 'proven' }])),
  };
  const operator = driven({
    status,
    acceptedSpec: { ...scenarioSpec, dns: { ...scenarioSpec.dns, records: [] } },
    deps: () => ({
      ...servicesOf(() => engine),
      clusters: { objective: cluster, region: () => ({ kind: 'available', cluster }) },
    }),
  });
  const ended = await operator.during(minutes(1));
  await operator.stop();
  return { ended, journals: operator.writes.slice(0, -1) };
}

const withoutTimes = ({ phase, report }: DRExecutionStatus) => ({
  phase,
  ...report,
  achievedRtoMillis: undefined,
  took: undefined,
  criticalPath: undefined,
  network: report?.network?.map(({ to }) => to),
});

test.each([
  ['DR test', 'Succeeded', 'intact', DR_TEST],
  ['DR test', 'Failed', 'wrong', DR_TEST],
  ['failover', 'Succeeded', 'intact', undefined],
  ['failover', 'Failed', 'wrong', undefined],
])('a %s that ends as %s has the same report after a restart at any step', async (_, phase, last, drill) => {
  const point = pointWith(['older', 'shared', last]);
  const { ended, journals } = await runFrom(prepared(point, drill), point);
  expect(ended.phase, ended.message).toBe(phase);
  const { achievedRpoMillis = 0, emptyVolumes } = ended.report ?? {};
  expect([achievedRpoMillis >= minutes(59), emptyVolumes]).toEqual(last === 'wrong' ? [false, 1] : [true, 0]);
  expect(ended.report?.claims?.map(({ state }) => state)).not.toContain('Waiting');
  expect(ended.findings).toBeUndefined();
  expect(journals.length).toBeGreaterThanOrEqual(3);

  for (const journal of journals)
    expect(withoutTimes((await runFrom(journal, point)).ended)).toEqual(withoutTimes(ended));
});
