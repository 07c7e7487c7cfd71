import { describe, expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../../api/ownership.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { minutes, seconds } from '../../../domain/base/time.ts';
import type { ResourceType } from '../../../system/kube/cluster.ts';
import { backupFor, copyOf, isSameRequest, untilIdle } from './request.ts';

const { signal } = new AbortController();
const type = {
  group: 'velero.io',
  version: 'v1',
  resource: 'backups',
  kind: 'Backup',
  namespaced: true,
  verbs: [],
};

const scenario = { namespace: 'dr', name: 'shop', uid: 'u1' };

/** @param phases returns the current phases of the existing backups */
function waiting(phases: () => readonly string[], labels: Readonly<Record<string, string>> = {}) {
  const clock = manualClock();
  let state = 'waiting';
  const cluster = partialCluster('eu-west', {
    typeFor: async () => type,
    list: async () => ({
      items: phases().map((phase, index) =>
        anObject('Backup', `velero/b${index}`, {
          apiVersion: 'velero.io/v1',
          metadata: { labels },
          status: { phase },
        }),
      ),
      resourceVersion: '1',
    }),
  });
  const end = untilIdle(cluster, 'velero', scenario, clock, signal).then(
    () => {
      state = 'idle';
    },
    (error: unknown) => {
      state = String(error);
    },
  );
  return { clock, end, state: () => state };
}

test.each(['', 'New', 'Queued', 'ReadyToStart', 'InProgress'])(
  'waits until a backup in phase "%s" has finished',
  async (phase) => {
    let phases = ['Completed', phase];
    const { clock, end, state } = waiting(() => phases);
    await clock.advance(seconds(30));
    expect(state()).toBe('waiting');

    phases = ['Completed', 'Completed'];
    await clock.advance(seconds(2));
    await end;

    expect(state()).toBe('idle');
  },
);

test.each(['WaitingForPluginOperations', 'PartiallyFailed', 'Failed', 'Deleting'])(
  'does not wait for a backup in phase %s',
  async (phase) => {
    const { end, state } = waiting(() => [phase]);
    await end;
    expect(state()).toBe('idle');
  },
);

test("does not wait for the scenario's own backup", async () => {
  const { end, state } = waiting(() => ['Queued'], { [SCENARIO_LABEL]: scenarioLabel(scenario) });
  await end;
  expect(state()).toBe('idle');
});

test('fails after an hour, naming the backup in progress', async () => {
  const { clock, end, state } = waiting(() => ['InProgress']);
  await clock.advance(minutes(61));
  await end;
  expect(state()).toMatch(/eu-west has been busy with other backups for 60 minutes, currently velero\/b0/);
});

describe('backup request', () => {
  const served = (group: string, resource: string, namespaced: boolean): ResourceType => ({
    group,
    version: 'v1',
    resource,
    kind: resource,
    namespaced,
    verbs: [],
  });

  const request = (replication: object = {}, capturedAt = '2026-01-01T00:00:00.000Z') => ({
    name: 'dr-shop-1',
    scenario: { namespace: 'dr', name: 'shop', uid: 'uid-1' },
    spec: drScenarioSpec.parse({
      source: { region: 'eu-west' },
      recovery: { region: 'eu-north' },
      objectives: { rpo: '5m', rto: '10m' },
      resources: { namespaces: ['shop', 'gone'] },
      replication: { engine: 'velero', store: { s3: { bucket: 'points' } }, ...replication },
    }),
    settings: {
      namespace: 'velero',
      storageLocation: 'default',
      bucket: 'points',
      prefix: 'velero',
      sourceRegion: 'eu-west',
      recoveryRegion: 'eu-north',
    },
    namespaces: ['shop'],
    types: [
      served('apps', 'deployments', true),
      served('', 'secrets', true),
      served('', 'secrets', true),
      served('rbac.authorization.k8s.io', 'clusterroles', false),
    ],
    capturedAt,
  });

  test('names whole kinds, each once, by their scope', () => {
    expect(backupFor(request())['spec']).toMatchObject({
      includedNamespaces: ['shop'],
      includedNamespaceScopedResources: ['deployments.apps', 'secrets'],
      includedClusterScopedResources: ['clusterroles.rbac.authorization.k8s.io'],
      storageLocation: 'default',
      csiSnapshotTimeout: '5m',
    });
  });

  test('moves data only if volumes are included and snapshotMoveData is set', () => {
    const moving = { velero: { snapshotMoveData: true, dataMover: 'ours' } };
    const excluded = { ...moving, volumes: { strategy: 'Exclude' } };

    expect(backupFor(request())['spec']).toMatchObject({ snapshotMoveData: false });
    expect(backupFor(request(moving))['spec']).toMatchObject({ snapshotMoveData: true, datamover: 'ours' });
    expect(backupFor(request(excluded))['spec']).toMatchObject({ snapshotVolumes: false });
    expect(backupFor(request(excluded))['spec']).toMatchObject({ snapshotMoveData: false });
  });

  test('passes the snapshot class for its driver, which makes it a different request', () => {
    const snapshotClass = { name: 'fast', driver: 'EBS.csi.example.com' };
    const backup = backupFor({ ...request(), snapshotClass });

    expect(backup.metadata.annotations).toMatchObject({
      'velero.io/csi-volumesnapshot-class_ebs.csi.example.com': 'fast',
    });
    expect(isSameRequest(backup, backupFor(request()))).toBe(false);
  });

  test('is the same request at another time, and another one with other settings', () => {
    const before = backupFor(request());

    expect(isSameRequest(before, backupFor(request({}, '2026-01-02T00:00:00.000Z')))).toBe(true);
    expect(isSameRequest(before, backupFor(request({ volumes: { strategy: 'Exclude' } })))).toBe(false);
    expect(isSameRequest({ ...before, metadata: { name: 'x' } }, before)).toBe(false);
  });

  test('the same request of another region is another one', () => {
    const west = request();
    const north = { ...west, spec: { ...west.spec, source: west.spec.recovery } };

    expect(isSameRequest(backupFor(west), backupFor(north))).toBe(false);
  });

  test('a copy is always Completed and has no cluster-specific metadata', () => {
    const backup = backupFor(request());
    const original = {
      ...backup,
      metadata: { ...backup.metadata, uid: 'u', resourceVersion: '5', finalizers: ['x'] },
      status: { phase: 'PartiallyFailed', expiration: '2036-01-01T00:00:00Z' },
    };

    const copy = copyOf(original);

    expect(Object.keys(copy.metadata).toSorted()).toEqual(['annotations', 'labels', 'name', 'namespace']);
    expect(copy).toMatchObject({
      spec: backup['spec'],
      status: { phase: 'Completed', expiration: '2036-01-01T00:00:00Z' },
    });
  });
});
