/** Replicates a bucket by repeated copies. Its data is safe as of the start of the last complete pass. */
import type { KubeObject } from '../../../api/object.ts';
import { type BucketSpec, DEFAULT_MAX_DELETIONS } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { counted } from '../../../domain/base/first-few.ts';
import { type Instant, laterBy, millis, parseDuration, seconds } from '../../../domain/base/time.ts';
import { explainFailure, podState } from '../../../domain/data/mover/pod.ts';
import {
  describeDoubt,
  failed,
  finished,
  type Observed,
  type Replicator,
  type ReplicatorDeps,
  type Subject,
  stalled,
  waiting,
} from '../replicator.ts';
import { archiveScanner, checkReadable, openBucket, promoteBucket } from './bucket.ts';
import { bucketPasses, startOfPass } from './passes.ts';

const RETRY_DELAY = seconds(5);

function describeFinalPass(pod: KubeObject | undefined, location: string): string {
  const state = pod && podState(pod);
  if (state?.kind === 'running') return `running the final copy to ${location}`;
  const cause = state?.kind === 'starting' && state.detail !== undefined ? `: ${state.detail}` : '';
  return `waiting for the Pod of the final copy to ${location} to start${cause}`;
}

const heldWarning = (count: number): Observed['warning'] =>
  count === 0
    ? undefined
    : {
        reason: 'DeletionsHeld',
        message: `the copy keeps ${counted(count, 'object')} that the source no longer has. If that is intended, raise bucket.maxDeletions above ${Math.max(count, DEFAULT_MAX_DELETIONS)}`,
      };

export function copiedBucket(settings: BucketSpec, subject: Subject, deps: ReplicatorDeps): Replicator {
  const { clock } = deps;
  const { region } = subject.spec.recovery;
  const to = openBucket(settings.recovery, deps);
  const passes = bucketPasses(settings, subject, deps);
  const scan = archiveScanner(to, subject, clock);
  // Just before a pass ends, the lag is this interval plus the duration of the pass.
  const interval = millis((parseDuration(subject.spec.objectives.rpo) ?? 0) / 3);
  let last: Observed = { state: 'Stalled', message: `copying to ${to.location}; no pass has ended yet` };
  let nextAt: Instant | undefined;
  return {
    replicate: async (standby, signal) => {
      if (standby === 'InDoubt') return stalled(describeDoubt(subject));
      const { pod, result, isAlone } = await passes.only('regular', signal);
      if (pod !== undefined && result !== undefined) {
        const startedAt = startOfPass(pod);
        last =
          result.kind === 'Failed'
            ? stalled(explainFailure(result, region))
            : {
                state: 'Replicating',
                message: `copying to ${to.location}`,
                safeAsOf: startedAt,
                warning: heldWarning(result.heldDeletions),
              };
        nextAt = result.kind === 'Failed' ? laterBy(clock.now(), RETRY_DELAY) : laterBy(startedAt, interval);
        await passes.remove(pod, signal);
      }
      const isDue = pod === undefined && isAlone && clock.now() >= (nextAt ?? 0);
      const problem = isDue ? await passes.start('regular', signal) : undefined;
      if (problem !== undefined) return stalled(problem);
      return last.state === 'Replicating' ? { ...last, warning: last.warning ?? (await scan(signal)) } : last;
    },
    prepareDemotion: (signal) =>
      checkReadable(to, signal).then(() => finished(`${to.location} is reachable`)),
    demote: async ({ isRollback }, signal) => {
      // Nothing that the target has written is needed, and copying it back could delete from the source.
      if (isRollback) return finished('nothing is copied back');
      const { pod, result, isAlone } = await passes.only('final', signal);
      const problem = pod === undefined && isAlone ? await passes.start('final', signal) : undefined;
      if (problem !== undefined) return failed(problem);
      if (result === undefined) return waiting(describeFinalPass(pod, to.location));
      return result.kind === 'Failed'
        ? failed(explainFailure(result, region))
        : finished(`${to.location} is complete`);
    },
    promote: async (_, signal) => {
      // The epoch comes first: it stops a Pod that is created after the listing below.
      const promoted = await promoteBucket(to, subject, signal);
      return promoted.kind !== 'done' || (await passes.only('none', signal)).isAlone
        ? promoted
        : waiting(`stopping the copy to ${to.location}`);
    },
    test: (_, signal) => checkReadable(to, signal),
  };
}
