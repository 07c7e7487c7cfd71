/**
 * Checks by server-side dry run whether the target would accept a recovery point. This file handles concurrency and
 * the time budget, and aggregates the results. object.ts checks each object.
 */

import { type KubeObject, objectKey } from '../../../api/object.ts';
import { uniqueBy } from '../../../domain/base/alike.ts';
import { between } from '../../../domain/base/time.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { MAX_PARALLEL_REQUESTS } from '../../../system/kube/requests.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { DryRunBudget, DryRunProgress } from '../../apply-outcome.ts';
import type { OpenPoint } from '../../engine.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import type { ObjectDryRunResult } from './answer.ts';
import { ObjectDryRunner } from './object.ts';
import { removeStandIn } from './stand-in-namespace.ts';

/** Objects between two checks of the time budget. Each takes few requests, so a call overruns only slightly. */
const BATCH_SIZE = 32;
/** Further findings are dropped. The first ones are enough to show the cause. */
const MAX_FINDINGS = 256;

/** See Restorer.dryRun. */
export async function dryRunPoint(
  point: OpenPoint,
  scenario: ScenarioIdentity,
  target: Cluster,
  before: DryRunProgress | undefined,
  budget: DryRunBudget,
  signal: AbortSignal,
): Promise<DryRunProgress> {
  const { clock, time } = budget;
  const startedAt = clock.tick();
  const keys = point.manifest.units.flatMap(({ objects }) => objects);
  const runner = new ObjectDryRunner(point, scenario, target, budget);
  const total = keys.length;
  let progress: DryRunProgress = before ?? {
    done: 0,
    total,
    accepted: 0,
    unchecked: new Map(),
    findings: [],
    added: [],
  };
  do {
    signal.throwIfAborted();
    const batch = keys.slice(progress.done, progress.done + BATCH_SIZE);
    const answers = await inParallel(batch, MAX_PARALLEL_REQUESTS, (key) => runner.check(key, signal));
    progress = add(progress, answers);
  } while (progress.done < progress.total && between(startedAt, clock.tick()) < time);
  const { namespaces, accepted, denial } = runner.standIns;
  if (denial !== undefined) progress = { standInDenial: denial, ...progress };
  const standIns = uniqueBy([...(progress.standIns ?? []), ...namespaces], objectKey);
  const quotas = uniqueBy([...(progress.quotas ?? []), ...runner.quotas], objectKey);
  const acceptances = new Map([...(progress.acceptances ?? []), ...accepted]);
  if (progress.done < progress.total) return { ...progress, standIns, quotas, acceptances };
  const remove = (standIn: KubeObject) => removeStandIn(sharedClient(target), standIn, signal);
  const warnings = (await inParallel(standIns, MAX_PARALLEL_REQUESTS, remove)).flat();
  const notes = [...warnings, ...(progress.notes ?? [])];
  // Without acceptances, the next dry run uses the same stand-in, and repeats the deletion and its warning.
  const kept = warnings.length > 0 ? new Map() : acceptances;
  return { ...progress, standIns: [], quotas, notes, acceptances: kept };
}

function add(before: DryRunProgress, answers: readonly ObjectDryRunResult[]): DryRunProgress {
  const unchecked = new Map(before.unchecked);
  for (const { verdict } of answers)
    if (verdict.kind === 'not-rehearsed') unchecked.set(verdict.why, (unchecked.get(verdict.why) ?? 0) + 1);
  const findings = [...before.findings, ...answers.flatMap((answer) => answer.findings)];
  const changes = [...(before.changes ?? []), ...answers.flatMap((answer) => answer.changes ?? [])];
  const [doubt] = answers.flatMap((answer) => answer.doubt ?? []);
  const pods = answers.flatMap(({ key, pod }) => (pod === undefined ? [] : [[key, pod] as const]));
  return {
    ...(doubt !== undefined && { doubt }),
    ...before,
    done: before.done + answers.length,
    accepted: before.accepted + answers.filter(({ verdict }) => verdict.kind === 'accepted').length,
    unchecked,
    pods: new Map([...(before.pods ?? []), ...pods]),
    // Many objects can report the same finding, such as an unusable namespace.
    findings: uniqueBy(findings, ({ object, message }) => `${object} ${message}`).slice(0, MAX_FINDINGS),
    notes: [...(before.notes ?? []), ...answers.flatMap(({ notes }) => notes)].slice(0, MAX_FINDINGS),
    changes: changes.slice(0, MAX_FINDINGS),
    added: [
      ...before.added,
      ...answers.flatMap(({ key, verdict }) =>
        verdict.kind === 'accepted' && verdict.newAs !== undefined ? [{ key, resource: verdict.newAs }] : [],
      ),
    ],
  };
}
