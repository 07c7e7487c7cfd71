/**
 * Writes the report of an execution that has ended into the store of its
 * recovery point, beside everything else and never in its way. What is still to
 * be written is in the status, so a restart forgets nothing; the same execution
 * always gives the same files, so to write them again does no harm.
 */
import { drExecutionKind, drExecutionSpec, drExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { EvidenceStatus } from '../../api/v1alpha1/dr-execution-evidence.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import { type Clock, toRfc3339 } from '../../domain/time.ts';
import { done, type Reconcile } from '../../kube/reconciler.ts';
import { reportKey as keyInStore } from '../../replication/points/layout.ts';
import { reportPage } from '../../report/page/page.ts';
import { recordOf } from '../../report/report-of.ts';
import { signReport } from '../../report/signed-report.ts';
import { type Store, StoreError } from '../../store/store.ts';
import { resourceOf } from '../resources.ts';
import { type Execution } from './gather.ts';
import { type ReportKeyDeps, ReportKeyError, reportKey } from './report-key.ts';
import { scenarioOf } from './scenario-of.ts';
import { publishEvidence } from './status.ts';

export interface EvidenceDeps extends ReportKeyDeps {
  readonly storePlace: (spec: DRScenarioSpec) => StoreSpec;
  readonly storeAt: (place: StoreSpec) => Store;
  readonly clock: Pick<Clock, 'now'>;
  /** Of this operator. */
  readonly version: string;
  readonly assertLeading: () => void;
}

export function evidenceReconciler(deps: EvidenceDeps): Reconcile {
  return async (key, signal) => {
    const object = await deps.objective.get(resourceOf(drExecutionKind), key, signal);
    if (object === undefined) return done;
    const parsed = parseResource(object, { spec: drExecutionSpec, status: drExecutionStatus });
    const { status, generation } = parsed;
    if (status.evidence?.state !== 'Waiting') return done;
    const tell = (evidence: EvidenceStatus) => publishEvidence(parsed, evidence, deps, signal);
    const { name, namespace = '' } = object.metadata;
    const execution =
      parsed.kind === 'invalid'
        ? undefined
        : { object, namespace, name, generation, spec: parsed.spec, status };
    const place = execution && (await placeOf(execution, deps, signal));
    if (execution === undefined || place === undefined) {
      await tell({
        state: 'None',
        message: 'it was refused, and no scenario says in which store to put a report',
      });
      return done;
    }
    try {
      await tell(await write(execution, deps.storeAt(place), deps, signal));
    } catch (error) {
      const isKnown = error instanceof StoreError || error instanceof ReportKeyError;
      if (isKnown && error.message !== status.evidence.message)
        await tell({ state: 'Waiting', message: error.message });
      // The queue logs it, and tries again after longer and longer pauses.
      throw error;
    }
    return done;
  };
}

/** Where its point is; of one that was refused, where those of its scenario are. */
async function placeOf(
  execution: Execution,
  { objective, storePlace }: EvidenceDeps,
  signal: AbortSignal,
): Promise<StoreSpec | undefined> {
  const { store } = execution.status.plan ?? {};
  if (store !== undefined) return store;
  const accepted = (await scenarioOf(execution, objective, signal))?.status.acceptedSpec;
  return accepted && storePlace(accepted);
}

/** @throws StoreError, ReportKeyError, KubeError */
async function write(
  execution: Execution,
  store: Store,
  deps: EvidenceDeps,
  signal: AbortSignal,
): Promise<EvidenceStatus> {
  const { object, namespace, name, spec } = execution;
  deps.assertLeading();
  const key = await reportKey(deps, signal);
  const report = recordOf(execution, deps.version);
  const path = keyInStore({ namespace, name: spec.scenario }, { name, uid: object.metadata.uid ?? '' });
  const [json, html] = [`${path}.json`, `${path}.html`];
  await store.put(html, Buffer.from(reportPage(report, { json, keyId: key.id })), signal);
  deps.assertLeading();
  await store.put(json, Buffer.from(signReport(report, key)), signal);
  return { state: 'Written', json, html, keyId: key.id, writtenAt: toRfc3339(deps.clock.now()) };
}
