/** Tests keeping and deleting a RecoveryPoint against an in-memory objective cluster and a fake engine. */

import { beforeEach, describe, expect, it } from 'vitest';
import { shopSpec } from '../../../test/support/dr-scenario/inputs.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { type MemoryCluster, memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { partialEngine, servicesOf } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import type { KubeObject } from '../../api/object.ts';
import { StoreError } from '../../system/store/store.ts';
import { recoveryPointReconciler } from './controller.ts';

const { signal } = new AbortController();
const key = { namespace: 'dr', name: 'p1' };
const POINT = 'RecoveryPoint.antipode.dev/dr/p1';
const apiVersion = 'antipode.dev/v1alpha1';
const deletionTimestamp = '2026-03-01T12:00:00Z';
const verified = (name: string) => ({
  name,
  capturedAt: deletionTimestamp,
  verifiedAt: deletionTimestamp,
  objects: 1,
  bytes: 1,
  digest: 'd',
});

let objective: MemoryCluster;
let events: string[];
/** The calls to the engine, with their arguments. */
let calls: string[];
let broken: Error | undefined;
let left: string | undefined;
beforeEach(() => {
  objective = memoryCluster('objective', {});
  events = [];
  calls = [];
  broken = undefined;
  left = undefined;
  objective.put(
    anObject('Namespace', 'dr'),
    anObject('CustomResourceDefinition', 'recoverypoints.antipode.dev'),
    scenario([verified('p2')]),
  );
});

const scenario = (recoveryPoints: readonly object[], vanished?: object): KubeObject =>
  anObject('DRScenario', 'dr/shop', {
    metadata: { uid: 'uid-1' },
    spec: shopSpec,
    status: { acceptedSpec: shopSpec, recoveryPoints, vanished },
  });
const execution = (status: object): KubeObject =>
  anObject('DRExecution', 'dr/fire', { apiVersion, spec: { scenario: 'shop', kind: 'Failover' }, status });

function aPoint(
  metadata: object,
  { keep, ...status }: { readonly keep?: string; readonly [field: string]: unknown } = {},
): void {
  objective.put(
    anObject('RecoveryPoint', 'dr/p1', {
      apiVersion,
      metadata: { finalizers: ['antipode.dev/recovery-point', 'example.com/other'], ...metadata },
      spec: { scenario: 'shop', ...(keep === undefined ? {} : { keep }) },
      status: { store: {}, sourceRegion: 'eu-west', claimsWithData: 1, ...status },
    }),
  );
}

function reconcile(archived?: number) {
  const engine = partialEngine({
    hold: async (name, reason) => {
      if (broken !== undefined) throw broken;
      calls.push(`hold ${name}: ${reason}`);
    },
    manifest: async () => {
      const manifest = manifestOf({ name: 'p1' });
      return { ...manifest, archive: { ...manifest.archive, objects: archived } };
    },
    remove: async ({ uid }, { subject: name }) => {
      if (broken !== undefined) throw broken;
      calls.push(`remove ${name} of ${uid}`);
      return true;
    },
    collectGarbage: async (_, { name }, listed) => {
      calls.push(`clear ${name} but for ${[...listed].join()}`);
      return left;
    },
  });
  const run = recoveryPointReconciler({
    objective: objective.cluster,
    cachedObjective: objective.cluster,
    clusters: { region: (name) => ({ kind: 'available', cluster: partialCluster(name, {}) }) },
    ...servicesOf(() => engine),
    events: { record: (_, type, reason, message) => void events.push(`${type} ${reason}: ${message}`) },
    log: silent,
    removed: new Set(),
  });
  return run(key, signal);
}
const finalizers = () => objective.objects.get(POINT)?.metadata.finalizers;
const message = () => Object(objective.objects.get(POINT)?.['status']).message;
const RELEASED = ['example.com/other'];

describe('a recovery point', () => {
  it('is held in its store once when spec.keep is set, and released when it is removed', async () => {
    aPoint({}, { keep: 'audit' });
    await reconcile();
    await reconcile();
    expect(calls).toEqual(['hold p1: audit']);

    aPoint({}, { kept: 'audit' });
    await reconcile();
    expect(calls).toEqual(['hold p1: audit', 'hold p1: undefined']);
  });

  it('is held later when its store is unreachable', async () => {
    aPoint({}, { keep: 'audit' });
    broken = new StoreError('StoreUnavailable', 'no answer');
    expect(await reconcile()).toMatchObject({ kind: 'after' });
    broken = undefined;
    await reconcile();
    expect(calls).toEqual(['hold p1: audit']);
  });

  it('is removed with its data, and no other data, when its object is deleted', async () => {
    aPoint({ deletionTimestamp });
    await reconcile();

    expect(calls).toEqual(['remove p1 of uid-1', 'clear eu-west but for p2', 'clear eu-north but for p2']);
    expect(finalizers()).toEqual(RELEASED);
    expect(events).toEqual(['Normal PointRemoved: removed with its data']);
  });

  it.each([
    ['its namespace is being deleted', 'Namespace', 'dr'],
    ['the CRD is being deleted', 'CustomResourceDefinition', 'recoverypoints.antipode.dev'],
  ])('stays in its store when %s', async (_, kind, name) => {
    objective.put(anObject(kind, name, { metadata: { deletionTimestamp } }));
    aPoint({ deletionTimestamp });
    await reconcile();

    expect(calls).toEqual([]);
    expect(finalizers()).toEqual(RELEASED);
    expect(events[0]).toMatch(/^Normal DataKept: /);
  });

  it('is removed only once the loss that followed it is confirmed', async () => {
    objective.put(scenario([verified('p2')], { point: 'p1' }));
    aPoint({ deletionTimestamp });
    await reconcile();
    expect([calls, message()]).toEqual([[], expect.stringContaining('SourceIntact')]);

    objective.put(scenario([verified('p2')]));
    await reconcile();
    expect(finalizers()).toEqual(RELEASED);
  });

  it('stays when it is another operator’s', async () => {
    aPoint({ deletionTimestamp }, { foreign: true });
    await reconcile();
    expect([calls, finalizers()]).toEqual([[], RELEASED]);
  });

  it.each([
    ['an execution restores it', { phase: 'Running', plan: { recoveryPoint: 'p1' } }],
    ['an execution has yet to choose', { phase: 'Pending' }],
  ])(
    'waits, and reports why, while %s',
    async (_, { plan, ...status }: { readonly plan?: object; readonly phase: string }) => {
      const times = {
        pointDigest: 'd',
        pointCapturedAt: deletionTimestamp,
        stepTimeout: '5m',
        dnsTimeout: '2m',
      };
      const regions = { scenarioUid: 'uid-1', sourceRegion: 'eu-west', recoveryRegion: 'eu-north' };
      objective.put(
        execution(plan === undefined ? status : { ...status, plan: { ...regions, ...times, ...plan } }),
      );
      aPoint({ deletionTimestamp });
      expect(await reconcile()).toMatchObject({ kind: 'after' });

      expect(calls).toEqual([]);
      expect(message()).toBe('DRExecution fire needs it');
    },
  );

  it('waits silently until its scenario stops listing it, and reports when it is the last verified one', async () => {
    aPoint({ deletionTimestamp });
    objective.put(scenario([verified('p1'), verified('p2')]));
    await reconcile();
    expect([calls, message()]).toEqual([[], undefined]);

    objective.put(scenario([verified('p1')]));
    await reconcile();
    expect(message()).toContain('the last verified recovery point');
  });

  it('is removed without its scenario, once its leftovers in the regions are gone', async () => {
    objective.remove('DRScenario.antipode.dev/dr/shop');
    aPoint({ deletionTimestamp }, { dataRegion: 'eu-north' });
    left = 'eu-north does not answer';
    await reconcile();
    expect(message()).toBe(left);

    left = undefined;
    await reconcile();
    expect(finalizers()).toEqual(RELEASED);
  });

  it('is kept when it is a Velero backup and its scenario is gone', async () => {
    objective.remove('DRScenario.antipode.dev/dr/shop');
    aPoint({ deletionTimestamp });
    await reconcile(7);
    expect(calls).toEqual([]);
    expect(events[0]).toContain('velero backup delete p1');
  });

  it('is retried when its store refuses the removal', async () => {
    aPoint({ deletionTimestamp });
    broken = new StoreError('StoreReadOnly', 'bucket points may not be used so');
    expect(await reconcile()).toMatchObject({ kind: 'after' });
    expect(message()).toBe('bucket points may not be used so');
  });
});
