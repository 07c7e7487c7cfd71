/**
 * Writes the signed report of a finished execution to the store of its recovery point, and publishes a copy in a
 * ConfigMap. It is a separate reconciler, so it never delays an execution. Pending work is recorded in the status and
 * survives a restart. An execution always produces the same files, so writing them again is harmless.
 */

import { drExecutionKind, drExecutionSpec, drExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { EvidenceStatus } from '../../../api/v1alpha1/dr-execution-report.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import { parseResource } from '../../../api/v1alpha1/parse.ts';
import { type Clock, toRfc3339 } from '../../../domain/base/time.ts';
import { reportKey as keyInStore } from '../../../replication/points/layout.ts';
import { recordOf } from '../../../reporting/report/build-report.ts';
import { reportPage } from '../../../reporting/report/page/page.ts';
import { signReport } from '../../../reporting/report/signed-report.ts';
import type { Principal } from '../../../system/kube/cluster.ts';
import { done, type Reconcile } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { type Store, StoreError } from '../../../system/store/store.ts';
import { resourceOf } from '../../resources.ts';
import { hasReportedRun } from '../admission/earlier-run.ts';
import { type Execution } from '../gather.ts';
import { reportSpecOf } from '../group/group-status.ts';
import { scenarioOfStep } from '../group/members.ts';
import { scenarioOf } from '../scenario-of.ts';
import { publishEvidence } from '../status.ts';
import { publishReport } from './publish-report.ts';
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
    const object = await deps.objective.get(resourceOf(drExecutionKind), key, signal);
    if (object === undefined) return done;
    const parsed = parseResource(object, { spec: drExecutionSpec, status: drExecutionStatus });
    const { status, generation } = parsed;
    if (status.evidence?.state !== 'Waiting') return done;
    const setEvidence = (evidence: EvidenceStatus) => publishEvidence(parsed, evidence, deps, signal);
    const { name, namespace = '' } = object.metadata;
    const execution =
      parsed.kind === 'invalid'
        ? undefined
        : { object, namespace, name, generation, spec: parsed.spec, status };
    const place = execution && (await storeSpecOf(execution, deps, signal));
    if (execution === undefined || place === undefined) {
      await setEvidence({
        state: 'None',
        message: 'the execution was refused, and there is no accepted scenario that specifies a store',
      });
      return done;
    }
    try {
      await setEvidence(
        await write(
          execution,
          deps.storeAt(place, { namespace, name: execution.spec.scenario }),
          deps,
          signal,
        ),
      );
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
  return {
    state: 'Written',
    json,
    html,
    ...published,
    keyId: key.id,
    writtenAt: toRfc3339(deps.clock.now()),
  };
}
