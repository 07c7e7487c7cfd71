/**
 * One pass of asking the recovery cluster whether it would take the newest
 * recovery point: a few seconds at a time, asked anew when what was captured or
 * the spec is another, and every ten minutes; what cannot be asked is said to be
 * unknown. When passes run is the business of feasible-reviews.ts, and what
 * follows from the answers is decided in feasible-view.ts.
 */
import type { Rehearsed } from '../../../domain/feasibility/feasibility.ts';
import type { Finding } from '../../../domain/feasibility/feasibility-finding.ts';
import { withUnits } from '../../../domain/feasibility/feasibility-units.ts';
import type { Places } from '../../../domain/feasibility/missing-dependencies/hosts.ts';
import type { Lack } from '../../../domain/feasibility/missing-dependencies/lack.ts';
import type { PointManifest } from '../../../domain/protection/point.ts';
import { between, minutes, seconds, type Tick } from '../../../domain/time.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { DeadlineExceededError, withinDeadline } from '../../../kube/deadline.ts';
import { describeError, type Log } from '../../../kube/log.ts';
import type { Rehearsal } from '../../../replication/apply-outcome.ts';
import { type TransformedPoint, withoutFailures } from '../../../replication/points/transformed-point.ts';
import { wantedPoint } from '../../../replication/points/wanted-point.ts';
import { readBounded } from '../../background-read.ts';
import { standingLacks } from '../../standing-lacks.ts';
import type { ActDeps } from '../deps.ts';
import { explainFailure } from '../explain-failure.ts';
import { fingerprintOf, type Question } from './question.ts';
import { recoveryRoom } from './recovery-room.ts';

/** What this process remembers of asking. Lost with it, and then everything is asked once more. */
export interface FeasibilityCache {
  /** The newest point this speaks of. */
  readonly point: string;
  readonly generation: number;
  /** Of what is in the point; most points differ from the one before in their instant alone. */
  readonly fingerprint: string | undefined;
  /** Undefined when the point could not be read. */
  readonly graph: Pick<PointManifest, 'units' | 'edges'> | undefined;
  /** What the application will lack. */
  readonly lacks: readonly Lack[];
  /** The last answer that is complete, and when it was given; not given yet when undefined. */
  readonly answer: Rehearsed;
  readonly answeredAt: Tick | undefined;
  readonly underWay: { readonly opened: TransformedPoint; readonly rehearsal: Rehearsal } | undefined;
}

export interface ReviewDeps extends Pick<ActDeps, 'clusters' | 'engine' | 'clock'> {
  readonly log: Log;
}

/** Clusters change without our knowing: classes, quotas, policies, nodes. */
const ASK_AGAIN = minutes(10);
/** A content that changes all the time is not asked about all the time. */
const SETTLE = seconds(30);
/** After a time when it could not be asked, also about another point: a dead region is not asked all the time. */
const RETRY = seconds(30);
/** Objects are asked about for this long in one pass. */
const ASKING = seconds(2);
/** And answers of the recovery cluster are waited for until then. */
const LONGEST_PASS = seconds(10);
/** Of what would be otherwise than in the source; the report of a recovery has all. */
const NOTES_TOLD = 8;

/**
 * One pass, if one is due; else `cache` itself. What goes wrong is an answer
 * `not-rehearsed`; thrown is only the abort of `signal`.
 */
export async function review(
  question: Question,
  cache: FeasibilityCache | undefined,
  deps: ReviewDeps,
  signal: AbortSignal,
): Promise<FeasibilityCache | undefined> {
  if (!isDue(cache, question, deps.clock.tick())) return cache;
  const { namespace, name } = question.scenario;
  const { region } = question.spec.recovery;
  try {
    const opened = await openedFor(question, cache, deps, signal);
    return await withinDeadline(deps.clock, LONGEST_PASS, signal, (limited) =>
      pass(question, cache, opened, deps, limited),
    );
  } catch (error) {
    signal.throwIfAborted();
    const isLate = error instanceof DeadlineExceededError;
    const message = isLate ? `${region} did not answer in time` : explainFailure(error);
    const fields = { scenario: `${namespace}/${name}`, cluster: region };
    deps.log.warn({ ...fields, error: describeError(error) }, 'feasibility is unknown');
    return unknown(cache, question, message, deps);
  }
}

function isDue(cache: FeasibilityCache | undefined, question: Question, now: Tick): boolean {
  const age = cache?.answeredAt === undefined ? undefined : between(cache.answeredAt, now);
  if (cache === undefined || age === undefined) return true;
  if (cache.answer.kind === 'not-rehearsed') return age >= RETRY;
  if (cache.generation !== question.generation) return true;
  const isSame = cache.point === question.point || cache.fingerprint === question.fingerprint;
  return age >= (isSame ? ASK_AGAIN : SETTLE);
}

/** What was begun is finished, also when there is a newer point by now: else a busy source would never get an answer. */
const begunFor = ({ generation }: Question, cache: FeasibilityCache | undefined) =>
  cache?.generation === generation ? cache.underWay : undefined;

/**
 * The point that is asked about. Not in the time of a pass: that is for the
 * recovery cluster, and here the store may be slow.
 * @throws StoreError, ReadTimeoutError, PointDamagedError, InvalidTransformsError
 */
async function openedFor(
  question: Question,
  cache: FeasibilityCache | undefined,
  { engine, clock }: ReviewDeps,
  signal: AbortSignal,
): Promise<TransformedPoint> {
  const before = begunFor(question, cache);
  if (before !== undefined) return before.opened;
  const { spec, point } = question;
  const open = (limited: AbortSignal) => engine(spec).open(point, limited);
  const captured = await readBounded(`recovery point ${point}`, open, clock, signal);
  return wantedPoint(captured, spec.resources, spec.replication.transforms);
}

/** @throws KubeError */
async function pass(
  question: Question,
  cache: FeasibilityCache | undefined,
  opened: TransformedPoint,
  deps: ReviewDeps,
  signal: AbortSignal,
): Promise<FeasibilityCache> {
  const { spec, generation, scenario } = question;
  const { region } = spec.recovery;
  const engine = deps.engine(spec);
  const before = begunFor(question, cache);
  const fingerprint = fingerprintOf(opened.captured);
  if (cache !== undefined && isStillAnswered(cache, generation, fingerprint, deps.clock.tick()))
    return { ...cache, point: question.point };
  const { units, edges } = opened.manifest;
  const target = reach(question, deps);
  const current = {
    generation,
    point: opened.manifest.name,
    fingerprint,
    graph: { units, edges },
    lacks: cache?.lacks ?? [],
    answer: cache?.answer ?? {
      kind: 'not-rehearsed' as const,
      message: 'the recovery cluster is being asked',
    },
    answeredAt: undefined,
    underWay: undefined,
  };
  const asked = withoutFailures(opened);
  const lacking = (cluster?: Cluster) => standingLacks(asked, placesOf(question), cluster, signal);
  if (target.kind === 'unreachable')
    return { ...current, lacks: await lacking(), ...answer(target.message, deps) };
  const budget = { clock: deps.clock, time: ASKING };
  const rehearsal = await engine.rehearse(asked, scenario, target.cluster, before?.rehearsal, budget, signal);
  if (rehearsal.done < rehearsal.total) return { ...current, underWay: { opened, rehearsal } };
  const room = await recoveryRoom(asked, rehearsal, target.cluster, signal);
  const rehearsed = {
    kind: 'rehearsed' as const,
    accepted: rehearsal.accepted,
    notRehearsed: [...rehearsal.notRehearsed].map(([why, objects]) => ({ why, objects })),
    unchecked: [...room.unchecked, ...(rehearsal.notes ?? []).slice(0, NOTES_TOLD)],
    findings: [...untransformed(opened), ...withUnits(rehearsal.findings, asked, region), ...room.findings],
  };
  const lacks = await lacking(target.cluster);
  return { ...current, lacks, answer: rehearsed, answeredAt: deps.clock.tick() };
}

/** What the recovery cluster was not asked about, because a transform does not fit it. */
function untransformed({ failures }: TransformedPoint): readonly Finding[] {
  return [...failures].map(([object, message]) => ({
    object,
    reason: 'RecoveryRefuses',
    message: `it would not be restored: ${message}`,
    remedy: 'correct the transform in spec.replication.transforms; antipode plan shows what each one does',
  }));
}

/** A point captured by another process, or while this one did not look, may hold what was asked about already. */
function isStillAnswered(
  cache: FeasibilityCache,
  generation: number,
  fingerprint: string,
  now: Tick,
): boolean {
  const { answeredAt, answer: last } = cache;
  const isFresh = answeredAt !== undefined && between(answeredAt, now) < ASK_AGAIN;
  const isSame = cache.generation === generation && cache.fingerprint === fingerprint;
  return isFresh && isSame && last.kind === 'rehearsed';
}

const placesOf = ({ spec, provider }: Question): Places => ({
  source: spec.source.region,
  recovery: spec.recovery.region,
  provider,
});

type Reached =
  | { readonly kind: 'reached'; readonly cluster: Cluster }
  | { readonly kind: 'unreachable'; readonly message: string };

function reach({ spec, away }: Question, { clusters }: ReviewDeps): Reached {
  if (away !== undefined) return { kind: 'unreachable', message: away };
  const { region } = spec.recovery;
  const access = clusters.region(region);
  return access.kind === 'available'
    ? { kind: 'reached', cluster: access.cluster }
    : { kind: 'unreachable', message: `${region} cannot be reached: ${access.message}` };
}

function answer(message: string, { clock }: ReviewDeps) {
  const notRehearsed: Rehearsed = { kind: 'not-rehearsed', message };
  return { answer: notRehearsed, answeredAt: clock.tick(), underWay: undefined };
}

function unknown(
  cache: FeasibilityCache | undefined,
  { point, generation }: Question,
  message: string,
  deps: ReviewDeps,
): FeasibilityCache {
  const known = cache ?? { fingerprint: undefined, graph: undefined, lacks: [] };
  return { ...known, point, generation, fingerprint: undefined, ...answer(message, deps) };
}
