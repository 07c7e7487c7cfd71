/**
 * The background job that copies `status.ownership`, or the deletion of a scenario, to the store. A deleted scenario is
 * known by its RecoveryPoints, which queue it at every start, so no finalizer has to wait for the store.
 */

import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { OwnershipStatus } from '../../../api/v1alpha1/dr-scenario-ownership.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { DRScenarioEventReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { recoveryPointStatus } from '../../../api/v1alpha1/recovery-point.ts';
import { minutes, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { newestFirst } from '../../../domain/data/points/point-order.ts';
import { forgottenDeletion } from '../../../domain/executions/ownership/stored.ts';
import { readOwnerRecord, recordOwnership } from '../../../replication/points/owner-records.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';
import { after, done, type Key, keyText } from '../../../system/kube/controller/reconciler.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { answerWithin } from '../../optional-read.ts';
import { readPointObjects } from '../../recovery-point/known-points.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

interface Request {
  readonly scenario: ScenarioName;
  readonly store: StoreSpec;
  readonly state: OwnershipStatus | 'deleted' | undefined;
  /** The scenario, for Events. */
  readonly object?: KubeObject;
  readonly status?: DRScenarioStatus;
}

interface Result {
  readonly problem: string | undefined;
  /** The record has matched the status in this process, so it cannot know more. */
  readonly hasMatched: boolean;
  /** A deletion that only the store knows. It is not overwritten. */
  readonly forgotten: OwnershipStatus | undefined;
}

const TIMEOUT = seconds(20);
const RETRY_INTERVAL = seconds(15);
/** A lost or damaged record is written again within this time. */
const REFRESH_INTERVAL = minutes(10);

export function ownerRecordRequestOf(inputs: ScenarioInputs): Request | undefined {
  const { status } = inputs.parsed;
  if (status.acceptedSpec === undefined || inputs.points.offered.length === 0) return undefined;
  const { store } = status.acceptedSpec.replication;
  return { scenario: identityOf(inputs), store, state: status.ownership, object: inputs.object, status };
}

/** @returns undefined if the deleted scenario has left no point of this installation. @throws KubeError */
export async function deletionRecordRequestOf(
  { namespace = '', name }: Key,
  { cachedObjective }: Deps<'cachedObjective'>,
  signal: AbortSignal,
): Promise<Request | undefined> {
  const scenario = { namespace, name };
  const points = ((await readPointObjects(cachedObjective, scenario, signal)) ?? []).flatMap((object) => {
    const status = recoveryPointStatus.safeParse(object['status']).data;
    const { store, foreign, sequence, capturedAt = '' } = status ?? {};
    return store === undefined || foreign === true
      ? []
      : { name: object.metadata.name, sequence, capturedAt, store };
  });
  const [newest] = newestFirst(points);
  return newest && { scenario, store: newest.store, state: 'deleted' };
}

type RecorderDeps = JobQueues & Deps<'storeAt' | 'clock' | 'log' | 'events'>;

export const createOwnerRecorder = ({ storeAt, clock, log, events, ...queues }: RecorderDeps) =>
  createBackgroundJobs<Request, Result>(queues, {
    cache: {
      clock,
      inputKey: ({ scenario, store, state }) => JSON.stringify([scenario, store, state]),
      refreshAfter: ({ problem, forgotten }) =>
        (problem ?? forgotten) === undefined ? REFRESH_INTERVAL : RETRY_INTERVAL,
    },
    work: async ({ scenario, store, state, object, status = {} }, before, signal) => {
      const record = state === 'deleted' ? { deletedAt: toRfc3339(clock.now()) } : { ownership: state };
      const answer = await answerWithin(clock, TIMEOUT, signal, async (bounded) => {
        const opened = storeAt(store, scenario);
        const mayKnowMore = state === undefined && before?.hasMatched !== true;
        const stored = mayKnowMore && (await readOwnerRecord(opened, scenario, bounded));
        const deletion = typeof stored === 'object' ? forgottenDeletion(stored, status) : undefined;
        if (deletion === undefined && stored !== undefined)
          await recordOwnership(opened, scenario, record, bounded);
        return deletion;
      });
      const problem = answer.kind === 'failed' ? answer.problem : undefined;
      if (problem !== undefined && before?.problem === undefined)
        log.warn(
          { scenario: keyText(scenario), problem },
          'cannot record in the store whether the scenario is retired, will retry',
        );
      // An owner's next point overrides an outdated record.
      if (problem !== undefined && object !== undefined && state !== undefined)
        events.record(
          object,
          'Warning',
          'OwnershipNotRecorded' satisfies DRScenarioEventReason,
          `status.ownership is not recorded in the store, so recover --all may start this scenario unless you pass --except. Let the operator write to antipode/owners/: ${problem}`,
        );
      const forgotten = answer.kind === 'answered' ? answer.value : before?.forgotten;
      return {
        problem,
        forgotten,
        hasMatched: before?.hasMatched === true || (problem ?? forgotten) === undefined,
      };
    },
    isNews: (before, result) => before?.forgotten?.since !== result?.forgotten?.since,
    next: (result) => (result?.problem === undefined ? done : after(RETRY_INTERVAL)),
  });
