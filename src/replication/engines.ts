/** Selects the engine and the other services for a scenario. Scenarios with the same store and settings share them. */

import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import { isBucket } from '../domain/objects/point-format/store-url.ts';
import type { ScenarioClusters } from '../system/kube/cluster.ts';
import { type Key, keyText } from '../system/kube/controller/reconciler.ts';
import { type Stores, storeSpecKey } from '../system/store/stores.ts';
import { listedKindMatcher } from './capture/collect.ts';
import { releaseLogs } from './databases/online-backup.ts';
import { type NativeEngineDeps, nativeServices } from './native.ts';
import type { ScenarioIdentity } from './scenario.ts';
import type { Points, Services } from './services.ts';
import { expectView } from './source/view.ts';
import { importVeleroBackup } from './velero/backup/import.ts';
import { veleroEngine } from './velero/engine.ts';
import { settingsOf } from './velero/settings.ts';
import type { MoverServices } from './volumes/mover/access.ts';

export interface EnginesDeps extends Omit<NativeEngineDeps, 'store' | 'mover'> {
  readonly stores: Stores;
  readonly clusters: Pick<ScenarioClusters, 'region'>;
  readonly moverServices: MoverServices;
}

export interface Engines {
  readonly of: (spec: DRScenarioSpec) => Services;
  /** Calls {@link Points.forget} for every store, because a deleted scenario's store is no longer known. */
  readonly forget: Points['forget'];
  /** Lets a scenario's databases drop the logs that they keep for its next capture. */
  readonly releaseLogs: (scenario: Key) => void;
  /** Announces the first capture of a scenario that an earlier process has captured from that region. */
  readonly expect: (scenario: ScenarioIdentity, spec: DRScenarioSpec, region: string) => void;
}

export function createEngines(deps: EnginesDeps): Engines {
  const { stores, clock, log } = deps;
  const known = new Map<string, Services>();
  const of = (spec: DRScenarioSpec): Services => {
    const place = stores.place(spec);
    const store = stores.at(place);
    const mover = { ...deps.moverServices, store, bucket: isBucket(place) ? place : undefined, clock, log };
    const native = known.getOrInsertComputed(storeSpecKey(place), () => {
      const { points, ...others } = nativeServices({ ...deps, store, mover });
      // Any store can contain Velero backups, whichever engine creates the points.
      return {
        ...others,
        points: { ...points, importBackup: (...args) => importVeleroBackup({ ...deps, store }, ...args) },
      };
    });
    // Velero cannot read a directory store, so points in a former directory store use the native engine.
    const settings = spec.replication.engine === 'velero' ? settingsOf(spec) : undefined;
    if (settings === undefined) return native;
    const key = `${storeSpecKey(place)} ${JSON.stringify(settings)}`;
    return known.getOrInsertComputed(key, () => ({
      ...native,
      engine: veleroEngine({ ...deps, native: native.engine, store }, settings),
    }));
  };
  return {
    of,
    expect: (scenario, spec, region) => {
      const access = deps.clusters.region(region, scenario);
      if (access.kind === 'available' && spec.replication.engine !== 'velero')
        expectView(deps, { ...scenario, spec, source: access.cluster }, (kinds) =>
          listedKindMatcher(spec, kinds),
        );
    },
    releaseLogs: (scenario) => {
      const byScenario = deps.moverServices.kept?.byScenario;
      releaseLogs(byScenario?.get(keyText(scenario)));
      byScenario?.delete(keyText(scenario));
    },
    forget: (scenario) => {
      for (const { points } of known.values()) points.forget(scenario);
    },
  };
}
