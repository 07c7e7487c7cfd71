/**
 * Finds an earlier run of a DRExecution with the same name. The reports in the store outlive the execution, its
 * scenario and the objective cluster, so a manifest that stays in Git does not change production a second time.
 */

import { parseJson } from '../../api/fields.ts';
import { type AdmissionFacts, type Refusal, refuse } from '../../domain/execution/admit.ts';
import { reportKey } from '../../replication/points/layout.ts';
import { openEnvelope } from '../../report/envelope.ts';
import { type ExecutionRecord, executionReport } from '../../report/report.ts';
import type { Store } from '../../store/store.ts';
import type { Execution } from './gather.ts';

/** A DR test does not change production, and the name of an automatic failover is unique to its outage. */
export const runsOnlyOnce = ({ spec, automatic }: AdmissionFacts): boolean =>
  spec.kind !== 'Test' && !automatic;

/** @returns the refusal if an execution with this name was admitted before. @throws StoreError */
export async function checkNotRunBefore(
  { namespace, name, spec }: Execution,
  store: Store,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  const prefix = reportKey({ namespace, name: spec.scenario }, { name, uid: '' });
  const keys = (await store.list(prefix, signal)).filter((key) =>
    /^[^-]+\.json$/.test(key.slice(prefix.length)),
  );
  for (const key of keys) {
    const report = reportIn(await store.get(key, signal));
    if (report?.startedAt === undefined || report.execution.name !== name || report.execution.kind === 'Test')
      continue;
    return refuse(
      'AlreadyRun',
      `a ${report.execution.kind} named ${name} already ran at ${report.startedAt} (${report.outcome.phase}). If it is in Git, remove it there. To repeat it, use a new name`,
    );
  }
  return undefined;
}

/** Whether this very object has run and ended, which etcd forgets when it is restored from a backup. @throws StoreError */
export async function hasReportedRun(
  { namespace, name, spec, object }: Execution,
  store: Store,
  signal: AbortSignal,
): Promise<boolean> {
  const key = reportKey({ namespace, name: spec.scenario }, { name, uid: object.metadata.uid ?? '' });
  return reportIn(await store.get(`${key}.json`, signal))?.startedAt !== undefined;
}

/** The signature is not checked: a new objective cluster has another key, and a forged report can only refuse a name. */
function reportIn(file: Uint8Array | undefined): ExecutionRecord | undefined {
  const payload = file && openEnvelope(Buffer.from(file).toString())?.payload;
  return payload && executionReport.safeParse(parseJson(Buffer.from(payload).toString())).data;
}
