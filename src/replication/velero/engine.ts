/**
 * Assembles the Velero engine. Its recovery points are Velero backups with an Antipode manifest next to them, created
 * and restored by the Velero servers of both regions.
 */
import { ScenarioTooLargeError } from '../../system/memory/size-limits.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { CaptureResult, Engine } from '../engine.ts';
import { createManifestCache } from '../points/list.ts';
import { capture } from './backup/capture.ts';
import { collectGarbage, prune, removeOne } from './clean.ts';
import { checkLocation, VeleroProblem } from './location.ts';
import { type RestoreDeps, restore } from './restore/restore.ts';
import type { VeleroDeps, VeleroSettings } from './settings.ts';

export interface VeleroEngineDeps extends Omit<VeleroDeps, 'settings' | 'busy' | 'manifests'> {
  /** The native engine for the same store. */
  readonly native: Pick<Engine, 'preflight' | 'restore'>;
}

export function veleroEngine(engineDeps: VeleroEngineDeps, settings: VeleroSettings): Engine {
  const { native } = engineDeps;
  const busy = new Set<string>();
  const waves: RestoreDeps['waves'] = new Map();
  const deps = { ...engineDeps, settings, busy, waves, manifests: createManifestCache() };
  return {
    capture: (scenario, spec, regions, signal) =>
      capture(deps, scenario, spec, regions, signal).catch(asIncomplete),
    prune: (scenario, request, signal) => prune(deps, scenario, request, signal),
    remove: (scenario, permit, signal) => removeOne(deps, scenario, permit, signal),
    // For a listed point only the Backup object could be removed here, and Velero recreates that from the files.
    collectGarbage: (scenario, region, _listed, signal) => collectGarbage(deps, scenario, region, signal),
    preflight: async (point, scenario, target, signal) => {
      const obstacles = await native.preflight(point, scenario, target, signal);
      const problem = await orError(checkLocation(target, settings, 'read', signal), VeleroProblem);
      if (problem === undefined) return obstacles;
      const key = `BackupStorageLocation.velero.io/${settings.namespace}/${settings.storageLocation}`;
      return [...obstacles, { kind: 'blocked', key, message: problem.message }];
    },
    // Velero only creates missing objects. It cannot overwrite individual existing ones.
    restore: (point, keys, scenario, target, options, signal) =>
      options.overwrites === undefined
        ? restore(deps, point, keys, scenario, target, options, signal)
        : native.restore(point, keys, scenario, target, options, signal),
  };
}

/** Rethrows any error other than a VeleroProblem or a ScenarioTooLargeError. */
function asIncomplete(error: unknown): CaptureResult {
  if (error instanceof VeleroProblem || error instanceof ScenarioTooLargeError)
    return { kind: 'incomplete', messages: [error.message] };
  throw error;
}
