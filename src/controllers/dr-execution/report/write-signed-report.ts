/**
 * Writes the signed report of a finished execution to the store of its recovery point, and publishes a copy in a
 * ConfigMap. It is a separate reconciler, so it never delays an execution. Pending work is recorded in the status and
 * survives a restart. An execution always produces the same files, so writing them again is harmless.
 */

import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { KubeObject } from '../../../api/object.ts';
import { drExecutionKind } from '../../../api/v1alpha1/dr-execution.ts';
import type { EvidenceStatus } from '../../../api/v1alpha1/dr-execution-report.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import { parseResource } from '../../../api/v1alpha1/parse.ts';
import {
  REPORT_KEYS,
  type ReportFormat,
  reportConfigMapName,
} from '../../../api/v1alpha1/report-config-map.ts';
import { type Clock, toRfc3339 } from '../../../domain/base/time.ts';
import { reportKey as keyInStore } from '../../../replication/points/layout.ts';
import { recordOf } from '../../../reporting/report/build-report.ts';
import { reportPage } from '../../../reporting/report/page/page.ts';
import { signReport } from '../../../reporting/report/signed-report.ts';
import type { Cluster, Principal } from '../../../system/kube/cluster.ts';
import { done, type Reconcile } from '../../../system/kube/controller/reconciler.ts';
import { isKubeError, KubeError } from '../../../system/kube/errors.ts';
import { CONFIG_MAPS, EXECUTIONS } from '../../../system/kube/resource-types.ts';
import { type Store, StoreError } from '../../../system/store/store.ts';
import { applyConfigMap, ownerReference, publishStatus } from '../../resources.ts';
import { hasReportedRun } from '../admission/earlier-run.ts';
import { type Execution, scenarioOf } from '../gather.ts';
import { reportSpecOf } from '../group/group-status.ts';
import { scenarioOfStep } from '../group/members.ts';
import { writable } from '../status.ts';
import { type ReportKeyDeps, ReportKeyError, reportKey } from './report-key.ts';

export interface EvidenceDeps extends ReportKeyDeps {
  readonly storePlace: (spec: DRScenarioSpec) => StoreSpec;
  readonly storeAt: (place: StoreSpec, principal: Principal) => Store;
  readonly clock: Pick<Clock, 'now'>;
  /** The version of this operator. */
  readonly version: string;
}

export function evidenceReconciler(deps: EvidenceDeps): Reconcile {
  return async (key, signal) => {
    const object = await deps.objective.get(EXECUTIONS, key, signal);
    if (object === undefined) return done;
    const parsed = parseResource(object, drExecutionKind);
    const { status } = parsed;
    if (status.evidence?.state !== 'Waiting') return done;
    // This is the only field that changes after an execution has ended.
    const setEvidence = (evidence: EvidenceStatus) =>
      publishStatus(deps.objective, drExecutionKind, object, writable({ ...status, evidence }), signal);
    const { name, namespace = '' } = object.metadata;
    const execution = parsed.kind === 'valid' ? { ...parsed, namespace, name } : undefined;
    const place = execution && (await storeSpecOf(execution, deps, signal));
    if (execution === undefined || place === undefined) {
      await setEvidence({
        state: 'None',
        message: 'the execution was refused, and there is no accepted scenario that specifies a store',
      });
      return done;
    }
    try {
      const store = deps.storeAt(place, { namespace, name: execution.spec.scenario });
      await setEvidence(await write(execution, store, deps, signal));
    } catch (error) {
      const isKnown =
        error instanceof StoreError || error instanceof ReportKeyError || error instanceof KubeError;
      if (isKnown && error.message !== status.evidence.message)
        await setEvidence({ state: 'Waiting', message: error.message });
      // The queue logs the error and retries with backoff.
      throw error;
    }
    return done;
  };
}

/** The store of the execution's recovery point. A refused execution has none, and uses its scenario's store. */
async function storeSpecOf(
  execution: Execution,
  { objective, storePlace }: EvidenceDeps,
  signal: AbortSignal,
): Promise<StoreSpec | undefined> {
  const { store } = execution.status.plan ?? {};
  if (store !== undefined) return store;
  const first = execution.status.steps?.find(({ kind }) => kind === 'Scenario');
  const { namespace, name } =
    first === undefined ? { ...execution, name: execution.spec.scenario } : scenarioOfStep(first);
  const accepted = (await scenarioOf({ namespace, spec: { scenario: name } }, objective, signal))?.status
    .acceptedSpec;
  return accepted && storePlace(reportSpecOf(execution.namespace, namespace, accepted));
}

/** @throws StoreError, ReportKeyError, KubeError */
async function write(
  execution: Execution,
  store: Store,
  deps: EvidenceDeps,
  signal: AbortSignal,
): Promise<EvidenceStatus> {
  const { object, namespace, name, spec } = execution;
  if (execution.status.startedAt === undefined && (await hasReportedRun(execution, store, signal)))
    return { state: 'None', message: 'the store keeps the report of the earlier run of this execution' };
  const key = await reportKey(deps, signal);
  const report = recordOf(execution, deps.version);
  const path = keyInStore({ namespace, name: spec.scenario }, { name, uid: object.metadata.uid ?? '' });
  const [json, html] = [`${path}.json`, `${path}.html`];
  const files = {
    html: Buffer.from(reportPage(report, { json, keyId: key.id })),
    json: Buffer.from(signReport(report, key)),
  };
  await store.put(html, files.html, signal);
  await store.put(json, files.json, signal);
  const published = await publishReport(object, files, deps, signal);
  const writtenAt = toRfc3339(deps.clock.now());
  return { state: 'Written', json, html, ...published, keyId: key.id, writtenAt };
}

/** The API server's limit for the data of a ConfigMap, including its keys, is 1 MiB. */
const MAX_PUBLISHED_KIB = 1000;

/**
 * Publishes a copy of an execution's report in a ConfigMap, because users usually have no access to the store.
 * @returns the name of the ConfigMap, or the reason why the report cannot be published
 * @throws KubeError if a retry may succeed
 */
export async function publishReport(
  execution: KubeObject,
  files: Readonly<Record<ReportFormat, Buffer>>,
  { objective }: { readonly objective: Cluster },
  signal: AbortSignal,
): Promise<Pick<EvidenceStatus, 'configMap' | 'message'>> {
  const { namespace = '', name: executionName, uid = '' } = execution.metadata;
  const name = reportConfigMapName(executionName, uid);
  const [json, html] = await Promise.all([promisify(gzip)(files.json), promisify(gzip)(files.html)]);
  const kib = Math.ceil((json.length + html.length) / 1024);
  if (kib > MAX_PUBLISHED_KIB)
    return {
      message: `the report is too large for a ConfigMap (${kib} KiB compressed, limit ${MAX_PUBLISHED_KIB} KiB)`,
    };
  const metadata = { name, namespace, ownerReferences: [ownerReference(execution)] };
  const binaryData = {
    [REPORT_KEYS.json]: json.toString('base64'),
    [REPORT_KEYS.html]: html.toString('base64'),
  };
  try {
    const existing = await objective.get(CONFIG_MAPS, { namespace, name }, signal);
    if (existing !== undefined && existing.metadata.ownerReferences?.some((ref) => ref.uid === uid) !== true)
      return {
        message: `ConfigMap ${namespace}/${name} already exists and does not belong to this execution`,
      };
    await applyConfigMap(objective, { metadata, binaryData }, signal);
    return { configMap: name };
  } catch (error) {
    // Expired credentials are renewed, so that error is retried too.
    if (!isKubeError(error, 'Forbidden', 'Invalid')) throw error;
    return { message: `the operator could not create ConfigMap ${namespace}/${name}: ${error.message}` };
  }
}
