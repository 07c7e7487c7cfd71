/**
 * Compares what Antipode reported with the Pods, rows and DNS answers that were observed. Pure. It imports nothing
 * from `src`, so that a mistake in the operator cannot also be a mistake here.
 */
import { lostData } from './check-data.ts';
import type { Checkpoint, History, Sample } from './history.ts';

export interface Violation {
  readonly invariant:
    | 'Protected means recoverable'
    | 'Fenced means one region'
    | 'Protection returns'
    | 'Nothing is undone'
    | 'A primary is never overwritten'
    | 'Stored data is intact';
  readonly message: string;
}

/** Status trails the clusters by one reconcile, and a sample reads them one after the other. */
const STATUS_LAG_MILLIS = 5000;

/** An operator that starts keeps the old status for this long while it reads the store and the fences. */
const START_MILLIS = 10_000;

export function check(history: History): readonly Violation[] {
  return [
    ...lostData(history).map((message) => ({ invariant: 'Protected means recoverable', message }) as const),
    ...(history.readBacks ?? []).flatMap(({ after, phase, problems }) =>
      problems.map(
        (problem) =>
          ({
            invariant: 'Stored data is intact',
            message: `after "${after}" the phase was ${phase}, and ${problem}`,
          }) as const,
      ),
    ),
    ...splitBrain(history),
    ...undone(history),
    ...(history.overwrittenPrimaries ?? []).map(
      (region) =>
        ({
          invariant: 'A primary is never overwritten',
          message: `the primary in ${region} was made a replica`,
        }) as const,
    ),
    ...history.checkpoints.flatMap((checkpoint) => missedGoal(history, checkpoint)),
  ];
}

export const runningIn = ({ regions }: Sample): readonly string[] =>
  Object.entries(regions).flatMap(([name, { pods }]) => (pods > 0 ? [name] : []));

/** A protected scenario without a `Fenced` condition reports that the application has never started elsewhere. */
const claimsOneRegion = ({ claims }: Sample): boolean =>
  claims?.fenced === 'True' || (claims?.fenced === undefined && claims?.phase === 'Protected');

/** The application stays on its volume, with its edits, and keeps running. */
function undone({ forgotten, samples }: History): readonly Violation[] {
  if (forgotten === undefined) return [];
  const { region, data } = forgotten;
  const changed = samples.find(({ at, regions }) => {
    const { error, data: now } = regions[region] ?? {};
    return (
      at > forgotten.at &&
      error === undefined &&
      (now?.volume !== data.volume || data.edits.some((edit) => !now.edits.includes(edit)))
    );
  });
  if (changed === undefined) return [];
  return [
    {
      invariant: 'Nothing is undone',
      message: `the application in ${region} was stopped or restored again at ${new Date(changed.at).toISOString()}`,
    },
  ];
}

function splitBrain({ samples, forgotten }: History): readonly Violation[] {
  const restartedAt =
    samples.find(({ at, hasOperator }) => hasOperator && at > (forgotten?.at ?? Infinity))?.at ?? -Infinity;
  let since: number | undefined;
  for (const sample of samples) {
    const running = runningIn(sample);
    const isStarting = sample.at >= restartedAt && sample.at < restartedAt + START_MILLIS;
    const isFalse = sample.hasOperator && !isStarting && claimsOneRegion(sample) && running.length > 1;
    since = isFalse ? (since ?? sample.at) : undefined;
    if (since !== undefined && sample.at - since > STATUS_LAG_MILLIS) {
      const message = `the phase was ${sample.claims?.phase} and Fenced was ${sample.claims?.fenced ?? 'absent'} from ${new Date(since).toISOString()} while Pods ran in ${running.join(' and ')}`;
      return [{ invariant: 'Fenced means one region', message }];
    }
  }
  return [];
}

/** Whether the last status before the region was lost reported the application as protected in that region. */
export function wasProtected(samples: readonly Sample[], lost: NonNullable<Checkpoint['lost']>): boolean {
  const claims = samples.findLast((sample) => sample.at <= lost.since && sample.claims !== undefined)?.claims;
  return claims?.phase === 'Protected' && claims.activeRegion === lost.region;
}

function missedGoal({ samples }: History, checkpoint: Checkpoint): readonly Violation[] {
  const { from, to, lost } = checkpoint;
  const sample = samples.findLast(({ at }) => at <= to);
  if (sample === undefined) throw new Error('a checkpoint needs a sample');
  if (lost !== undefined && !wasProtected(samples, lost)) return [];
  const problems = unmetGoals(sample, checkpoint);
  if (problems.length === 0) return [];
  const isDown = lost !== undefined && servingProblems(sample).length > 0;
  const when = lost === undefined ? 'all faults ended' : `${lost.region} became the only fault`;
  return [
    {
      invariant: isDown ? 'Protected means recoverable' : 'Protection returns',
      message: `${Math.round((to - from) / 1000)} s after ${when}: ${problems.join('; ')}`,
    },
  ];
}

/** Lists what keeps a sample from meeting the goal of a checkpoint. */
export function unmetGoals(
  sample: Sample,
  { from, lost, needsPoints }: Omit<Checkpoint, 'to'>,
): readonly string[] {
  const { claims } = sample;
  if (claims === undefined) return ['the status is unreadable'];
  if (!needsPoints) return servingProblems(sample);
  // The phase also requires that the other region can read the volume data, which a lost region cannot show.
  const isProtected = lost === undefined ? claims.phase === 'Protected' : claims.hasCurrentPoint;
  return [
    ...servingProblems(sample),
    ...(isProtected ? [] : [`the scenario is not protected (phase ${claims.phase})`]),
    ...((claims.pointAt ?? 0) >= from ? [] : ['there is no new recovery point']),
  ];
}

/** The application must run with its data in the active region only, and DNS must resolve to that region. */
export function servingProblems(sample: Sample): readonly string[] {
  const active = sample.claims?.activeRegion ?? 'no region';
  const running = runningIn(sample);
  if (running.join() !== active)
    return [`${active} is active, but Pods run in ${running.join(' and ') || 'no region'}`];
  const { address, data } = sample.regions[active] ?? {};
  return [
    ...(address !== undefined && sample.dns.join() === address
      ? []
      : [`DNS answers ${sample.dns.join() || 'nothing'}, but ${active} serves at ${address}`]),
    ...(data?.isIntact === true ? [] : [`the database in ${active} is damaged or missing`]),
  ];
}
