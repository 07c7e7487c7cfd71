/**
 * Finds an earlier run of a DRExecution with the same name. The reports in the store outlive the execution, its
 * scenario and the objective cluster, so a manifest that stays in Git does not change production a second time.
 */

import type { AdmissionFacts } from '../../../domain/executions/admission/admission-facts.ts';
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import { reportKey } from '../../../replication/points/layout.ts';
import { readRecord } from '../../../replication/points/record-file.ts';
import { RECORDS } from '../../../replication/points/records.ts';
import type { Store } from '../../../system/store/store.ts';
import type { Execution } from '../gather.ts';

/** A DR test does not change production, and the name of an automatic failover is unique to its outage. */
export const runsOnlyOnce = ({ spec, automatic }: AdmissionFacts): boolean =>
  hasTrait(spec, 'changesProduction') && !automatic;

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
    const report = await readRecord(store, RECORDS.report, key, signal);
    if (report === 'may-have-run')
      return refuse(
        'AlreadyRun',
        `an execution named ${name} may have run already: its report ${key} is unreadable. If it is in Git, remove it there. To run it, use a new name`,
      );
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
  const report = await readRecord(store, RECORDS.report, `${key}.json`, signal);
  return report === 'may-have-run' || report?.startedAt !== undefined;
}
