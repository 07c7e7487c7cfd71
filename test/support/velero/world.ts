/** A test fixture: two regions with Velero, a small application in the source, and an engine with a temporary store. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type DRScenarioSpec, drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { CaptureResult } from '../../../src/replication/engine.ts';
import type { ScenarioIdentity } from '../../../src/replication/scenario.ts';
import { veleroEngine } from '../../../src/replication/velero/engine.ts';
import { settingsOf } from '../../../src/replication/velero/settings.ts';
import { unlimitedMemory } from '../../../src/system/memory/size-limits.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { type ManualClock, manualClock } from '../manual-clock.ts';
import { anObject } from '../objects.ts';
import { type AllServices, nativeEngine } from '../services.ts';
import { silent } from '../silent-log.ts';
import { directoryStore } from '../store/directory-store.ts';
import { BUCKET, type VeleroRegion, veleroRegion } from './region.ts';

export const shop: ScenarioIdentity = { namespace: 'dr', name: 'shop', uid: 'uid-1' };

export interface VeleroWorld {
  readonly store: Store;
  readonly clock: ManualClock;
  readonly source: VeleroRegion;
  readonly recovery: VeleroRegion;
  /** Returns a new engine without cached state, as after a restart. */
  readonly engine: () => AllServices;
  readonly capture: (spec?: DRScenarioSpec) => Promise<CaptureResult>;
  readonly remove: () => Promise<void>;
}

export function specWith(replication: object = {}, resources: object = {}): DRScenarioSpec {
  return drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'], ...resources },
    replication: { engine: 'velero', store: { s3: { bucket: BUCKET } }, ...replication },
  });
}

export async function veleroWorld(): Promise<VeleroWorld> {
  const root = await mkdtemp(join(tmpdir(), 'antipode-velero-'));
  const clock = manualClock();
  const store = directoryStore(root);
  const source = veleroRegion(
    'eu-west',
    store,
    anObject('Namespace', 'shop'),
    anObject('ConfigMap', 'shop/settings', { data: { colour: 'green' } }),
    anObject('Widget', 'shop/gadget', { apiVersion: 'shop.test/v1' }),
  );
  const recovery = veleroRegion('eu-north', store);
  const settings = settingsOf(specWith());
  if (settings === undefined) throw new Error('a scenario with a bucket has settings');
  const regions = { source: source.cluster, recovery: recovery.cluster };
  const region = (name: string) => ({
    kind: 'available' as const,
    cluster: name === 'eu-west' ? regions.source : regions.recovery,
  });
  const engine = (): AllServices => {
    const native = nativeEngine({ store, clock, log: silent });
    const deps = { native, store, clusters: { region }, clock, log: silent, memory: unlimitedMemory() };
    return { ...native, ...veleroEngine({ ...deps, objective: undefined }, settings) };
  };
  const { signal } = new AbortController();
  return {
    store,
    clock,
    source,
    recovery,
    engine,
    capture: (spec = specWith()) => engine().capture(shop, spec, regions, signal),
    remove: () => rm(root, { recursive: true, force: true }),
  };
}
