/** Runs the reviews of feasibility beside the scenarios' own reconciles, a few seconds of each at a time. */
import { millis } from '../../../domain/time.ts';
import { after, done } from '../../../kube/reconciler.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { type FeasibilityCache, type ReviewDeps, review } from './feasible.ts';
import type { Question } from './question.ts';

export type Reviews = BackgroundJobs<Question, FeasibilityCache>;

/** Room for others between two passes over one large point. */
const GO_ON = millis(100);

export function createReviews(deps: ReviewDeps & JobQueues): Reviews {
  return createBackgroundJobs({
    queue: deps.queue,
    callers: deps.callers,
    work: (question, cache, signal) => review(question, cache, deps, signal),
    next: (cache) => (cache?.underWay === undefined ? done : after(GO_ON)),
    merged: withFingerprint,
  });
}

/** The capture that made the point is not told of again in later runs, but the content is still known. */
function withFingerprint(question: Question, before: Question | undefined): Question {
  const known = before?.point === question.point ? before.fingerprint : undefined;
  return question.fingerprint === undefined ? { ...question, fingerprint: known } : question;
}
