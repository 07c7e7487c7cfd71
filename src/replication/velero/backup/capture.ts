/**
 * Captures a recovery point with Velero: scans the source for the kinds to include, requests a backup, and publishes
 * a manifest of the archive. As with every engine, a point is published once its manifest is in the store.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { isRestoreHook } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { toRfc3339 } from '../../../domain/base/time.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode, UNREACHABLE } from '../../../system/kube/errors.ts';
import { sizeOf } from '../../../system/memory/object-size.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { scenarioKey } from '../../capture/capture-cache.ts';
import { type Collection, collect, restoreOrderOf } from '../../capture/collect.ts';
import { forbiddenReadWarnings } from '../../capture/reader-warnings.ts';
import type { CaptureResult, Regions } from '../../engine.ts';
import { type HookedResult, hasCaptureHooks, withCaptureHooks } from '../../hooks/hook-order.ts';
import { newestPoint } from '../../points/points.ts';
import { checkStoreWritable } from '../../points/store-checks.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import { assertCapturedKindsServed, failedApiWarnings } from '../../source/reader.ts';
import { discardBackup } from '../clean.ts';
import { checkLocation } from '../location.ts';
import type { VeleroDeps, VeleroSettings } from '../settings.ts';
import type { Stage } from '../stage.ts';
import { awaitAndPublish, type VeleroCapture, waitForBackup } from './publish.ts';
import {
  createBackup,
  FROZEN_QUEUE_TIMEOUT,
  type Requested,
  requestBackup,
  requestedClass,
  untilIdle,
} from './request.ts';

/** See Engine.capture. @throws VeleroProblem, KubeError, StoreError, InvalidRulesError */
export async function capture(
  deps: VeleroDeps,
  scenario: ScenarioIdentity,
  spec: DRScenarioSpec,
  regions: Regions,
  signal: AbortSignal,
): Promise<CaptureResult> {
  const { settings, clock, store } = deps;
  const { source, recovery, isSourceFenced = false, isRequested = false } = regions;
  // Check the location first, because Velero's status explains problems with the shared bucket better.
  await checkLocation(source, settings, 'write', signal);
  await checkStoreWritable(store, scenario, signal);
  const recoveryWarnings = await checkRecovery(recovery, settings, signal);
  const capturedAt = toRfc3339(clock.now());
  const site = { ...deps, scenario, spec, cluster: source };
  const live = await collectKnown(site, signal);
  // These problems would make the whole backup useless, so they are detected before it is requested.
  const order = restoreOrderOf(live, spec, []);
  if (order.kind !== 'graph') return order;
  const types = [...live.included.values()].map(({ type }) => type);
  const namespaces = spec.resources.namespaces.filter((name) => !live.missingNamespaces.includes(name));
  const snapshotClass = await requestedClass(spec, source, signal);
  const owner = { ...scenario, objective: deps.objective };
  const backup = { ...site, scenario: owner, types, namespaces, snapshotClass, capturedAt, source };
  const requestedNames: string[] = [];
  using busy = new DisposableStack();
  const request = async (start = requestBackup): Promise<Requested> => {
    const requested = await start(backup, signal);
    requestedNames.push(requested.name);
    deps.busy.add(requested.name);
    busy.defer(() => deps.busy.delete(requested.name));
    return requested;
  };
  const copied =
    isSourceFenced || (isRequested && !hasCaptureHooks(spec.replication.hooks))
      ? await copyCurrent(request, site, signal)
      : await copyBetweenHooks(request, site, signal);
  if (copied.kind === 'done') {
    const { value: requested } = copied;
    const withheld = forbiddenReadWarnings(live.forbidden, spec.source.region);
    const sourceWarnings = [...live.selectionWarnings, ...withheld, ...failedApiWarnings(live.kinds)];
    const warnings = [...recoveryWarnings, ...sourceWarnings, ...copied.warnings];
    return await awaitAndPublish({ ...regions, requested, warnings, live, site }, signal);
  }
  for (const name of requestedNames) await discardBackup(name, site, signal);
  return { kind: 'incomplete', messages: copied.messages };
}

/** @throws KubeError, also if discovery fails for a kind in the newest point; StoreError, InvalidRulesError */
async function collectKnown(site: VeleroCapture, signal: AbortSignal): Promise<Collection> {
  const { spec, scenario, cluster: source, memory } = site;
  // Velero's archive is read into memory whole, so offloaded values count as in memory too.
  const budget = memory.budget(scenarioKey(scenario), (object) => {
    const { total } = sizeOf(object);
    return { total, inMemory: total };
  });
  const live = await collect(spec, source, signal, budget);
  if (live.kinds.failed.length === 0) return live;
  const newest = await newestPoint(site, scenario, signal);
  const captured = newest?.manifest.objects.map(({ key }) => key) ?? [];
  assertCapturedKindsServed(live.kinds, captured, spec.resources, source.name);
  return live;
}

/** These errors reveal nothing about the state of Velero in the cluster. */
const INCONCLUSIVE_ERRORS: ReadonlySet<KubeErrorCode> = new Set([...UNREACHABLE, 'TooManyRequests']);

/**
 * Fails the capture if Velero in the recovery region could not restore the point. A temporarily unreachable region
 * does not block the capture, because it can restore the point once it is back.
 * @returns warnings to record in the point
 * @throws VeleroProblem, KubeError
 */
async function checkRecovery(
  recovery: Cluster | undefined,
  settings: VeleroSettings,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (recovery === undefined) return [];
  const error = await orError(checkLocation(recovery, settings, 'read', signal), KubeError, signal);
  if (!(error instanceof KubeError)) return [];
  if (!INCONCLUSIVE_ERRORS.has(error.code)) throw error;
  return [`cannot check that Velero in ${recovery.name} can restore this point: ${error.message}`];
}

/**
 * Keeps the application quiesced only until Velero has read all objects and taken the snapshots. It need not stay
 * frozen while the snapshot data is uploaded.
 */
async function copyBetweenHooks(
  request: () => Promise<Requested>,
  site: VeleroCapture,
  signal: AbortSignal,
): Promise<HookedResult<Requested>> {
  const { scenario, spec, cluster: source, settings, clock } = site;
  const captureHooks = spec.replication.hooks.filter((hook) => !isRestoreHook(hook));
  if (captureHooks.length === 0) return { kind: 'done', value: await request(), warnings: [] };
  await untilIdle(source, settings.namespace, scenario, clock, signal);
  const copied = await withCaptureHooks(captureHooks, source, site, signal, async () => {
    const requested = await request();
    if (requested.isAdopted) return requested;
    await waitForBackup(requested.name, site, signal, { stopAt: isCopied, queued: FROZEN_QUEUE_TIMEOUT });
    return requested;
  });
  if (copied.kind === 'failed' || !copied.value.isAdopted) return copied;
  const subject = `Velero backup ${copied.value.name} was started before the operator restarted`;
  return {
    kind: 'failed',
    messages: [`${subject}, so its hooks may not have run; a new backup will be created`],
  };
}

/**
 * A backup that started earlier may lack the last writes, or have read a half-restored application. It is not
 * published, and is deleted later as an orphan.
 */
async function copyCurrent(
  request: (start: typeof requestBackup) => Promise<Requested>,
  site: VeleroCapture,
  signal: AbortSignal,
): Promise<HookedResult<Requested>> {
  const first = await request(requestBackup);
  if (!first.isAdopted) return { kind: 'done', value: first, warnings: [] };
  // Velero runs one backup at a time, and a request that it does not pick up counts as a failure.
  await waitForBackup(first.name, site, signal, { stopAt: isCopied });
  return { kind: 'done', value: await request(createBackup), warnings: [] };
}

const isCopied = (stage: Stage): boolean => stage.kind === 'running' && stage.part === 'volumes';
