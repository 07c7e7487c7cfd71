/** A replicator that the user implements, behind the contract of api/replicator-contract.ts. */
import { distinctName } from '../../../api/ownership.ts';
import type { ReplicatorRequest, ReplicatorResponse } from '../../../api/replicator-contract.ts';
import { type Clock, type Instant, instant, type Millis, seconds } from '../../../domain/base/time.ts';
import { parseResponse } from '../../../domain/data/replicators/validate.ts';
import {
  describeDoubt,
  failed,
  finished,
  initializing,
  type Observed,
  type Overwritable,
  type Progress,
  type Promotion,
  type Replicator,
  type Subject,
  stalled,
  waiting,
} from '../replicator.ts';

export type Call = Omit<ReplicatorRequest, 'deadline'>;

export type Reply =
  | { readonly kind: 'answered'; readonly body: string; readonly askedAt: Instant }
  /** Repeat the call to collect the answer. */
  | { readonly kind: 'pending'; readonly message: string }
  | { readonly kind: 'error'; readonly message: string };

export interface Transport {
  /** The time between status requests. */
  readonly interval: Millis;
  /** @throws KubeError */
  send(call: Call, signal: AbortSignal): Promise<Reply>;
}

type Answer =
  | Exclude<Reply, { kind: 'answered' }>
  | (ReplicatorResponse & { readonly kind: 'answered'; readonly message: string; readonly askedAt: Instant });

/** The requests between moves. `source-status` is a `status` with the regions swapped. */
type Request = 'status' | 'source-status' | 'prepare';

const POLL_INTERVAL = seconds(1);

export function contractReplicator(
  transport: Transport,
  subject: Subject,
  clock: Pick<Clock, 'now'>,
): Replicator {
  const send = async (call: Call, signal: AbortSignal): Promise<Answer> => {
    const reply = await transport.send(call, signal);
    if (reply.kind !== 'answered') return reply;
    const response = parseResponse(reply.body, call.verb);
    return typeof response === 'string'
      ? { kind: 'error', message: response }
      : { ...response, kind: 'answered', message: response.message ?? '', askedAt: reply.askedAt };
  };
  const ask = (
    verb: Call['verb'],
    signal: AbortSignal,
    promotion?: Promotion,
    attempt = '',
  ): Promise<Answer> => send(callOf(verb, subject, promotion, attempt), signal);
  let next: Request = 'status';
  let round = String(clock.now());
  let last: Observed | undefined;
  const advance = async (overwritable: Overwritable, signal: AbortSignal): Promise<Observed> => {
    const verb = overwritable === 'InDoubt' ? 'status' : next;
    const answer = await send(replicationCall(verb, subject, round), signal);
    if (answer.kind === 'pending') return { ...(last ?? stalled(answer.message)), again: POLL_INTERVAL };
    round = String(clock.now());
    const again = transport.interval;
    if (answer.kind === 'error' || answer.state === 'Refused') {
      next = 'status';
      return { ...stalled(answer.message), again };
    }
    if (verb === 'prepare') {
      if (answer.state === 'Done') next = 'status';
      return { ...initializing(answer.message), again: answer.state === 'Done' ? POLL_INTERVAL : again };
    }
    if (verb === 'source-status') {
      next = answer.state === 'Done' && answer.role === 'Primary' ? 'prepare' : 'status';
      return next === 'prepare' ? lacksReplica(subject) : { ...stalled(describeOnlyPrimary(subject)), again };
    }
    if (answer.state === 'Working' || answer.role === 'Replica') return { ...measured(answer), again };
    if (overwritable === 'InDoubt') return { ...stalled(describeDoubt(subject)), again };
    if (answer.role === 'Primary' && overwritable !== 'Fenced')
      return { ...stalled(describePrimary(subject)), again };
    next = answer.role === 'Primary' && subject.isActivatedManually === true ? 'source-status' : 'prepare';
    // The last result stays until the source has answered, so that the status does not alternate.
    return next === 'source-status' && last?.state === 'Stalled'
      ? { ...last, again: POLL_INTERVAL }
      : lacksReplica(subject);
  };
  return {
    replicate: async (overwritable, signal) => {
      last = await advance(overwritable, signal);
      return last;
    },
    prepareDemotion: async (signal) => {
      const answer = await ask('status', signal);
      // Nothing has been stopped yet, so a replicator that cannot be asked ends the move at once.
      if (answer.kind === 'error') return failed(answer.message);
      return answer.kind === 'answered' && answer.state === 'Done' && answer.role !== 'Replica'
        ? failed(`there is no replica in ${subject.spec.recovery.region}`)
        : progressOf(answer);
    },
    demote: async (_, signal) => progressOf(await ask('demote', signal, { from: 'Demoted' })),
    promote: async (promotion, signal) => progressOf(await ask('promote', signal, promotion)),
    test: async (drTestId, signal) => progressOf(await ask('verify', signal, undefined, drTestId)),
  };
}

function replicationCall(request: Request, subject: Subject, round: string): Call {
  if (request === 'prepare') return callOf(request, subject, undefined, '');
  const call = callOf('status', subject, undefined, round);
  return request === 'status' ? call : { ...call, from: call.to, to: call.from };
}

const lacksReplica = ({ spec }: Subject): Observed => ({
  ...initializing(`there is no replica in ${spec.recovery.region} yet`),
  again: POLL_INTERVAL,
});

const describeOnlyPrimary = ({ spec: { source, recovery } }: Subject): string =>
  `its only primary is in ${recovery.region}, so that is not overwritten. Promote it in ${source.region} manually, or make ${recovery.region} the active region again`;

const describePrimary = ({ spec: { source, recovery } }: Subject): string =>
  `it is a primary in ${recovery.region}, so it is not overwritten. If it was promoted on purpose, fail over. Otherwise make it a replica of ${source.region} yourself`;

/** The lag counts back from when the request was sent, so that a slow answer cannot make it look smaller. */
function measured({ state, lagSeconds, askedAt, message }: Extract<Answer, { kind: 'answered' }>): Observed {
  if (state !== 'Done' || lagSeconds === undefined) return stalled(`it reports no lag: ${message}`);
  return { state: 'Replicating', message, safeAsOf: instant(askedAt - lagSeconds * 1000) };
}

/** Errors are retried until the step times out. Only a refusal is final. */
function progressOf(answer: Answer): Progress {
  if (answer.kind !== 'answered' || answer.state === 'Working') return waiting(answer.message);
  return answer.state === 'Done'
    ? finished(answer.message, answer.token ?? '')
    : failed(`refused: ${answer.message}`);
}

/** Short enough for a Job's name. */
const MAX_ID_LENGTH = 52;

function callOf(
  verb: Call['verb'],
  { scenario, spec, name, epoch }: Subject,
  promotion: Promotion | undefined,
  attempt: string,
): Call {
  const owner = `${scenario.namespace}/${scenario.name}`;
  const [from, to] = [spec.source.region, spec.recovery.region];
  return {
    version: 1,
    verb,
    id: distinctName(`${verb}-${name}`, [owner, name, verb, from, String(epoch), attempt], MAX_ID_LENGTH),
    epoch,
    scenario: owner,
    subject: name,
    from,
    to,
    planned: promotion?.from === 'Demoted',
    ...(promotion?.token !== undefined && promotion.token !== '' && { token: promotion.token }),
  };
}
