/**
 * Asks a bucket's token service (STS) for temporary credentials that reach only a part of the bucket. The first success
 * leaves a marker there, so that no later failure, also in another process, looks like a store that has no such service.
 */
import type { STS } from '@aws-sdk/client-sts';
import type { S3StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import {
  between,
  instant,
  type Millis,
  millis,
  minutes,
  type Tick,
  toSeconds,
} from '../../domain/base/time.ts';
import { bucketPolicy, isAws } from '../../domain/data/mover/bucket-policy.ts';
import { orError } from '../runtime/deadline.ts';
import { configOf, type S3Deps, s3Store, withoutCredentials } from './s3.ts';
import { detailOf, isTransientS3Error, sdkErrorOf, statusOf } from './s3-errors.ts';
import { createAccess, readSettings, type S3Settings } from './secrets.ts';
import { exists, type Issue, type Issued, type IssueRequest, type Store, StoreError } from './store.ts';

const MARKERS = 'antipode/issuers/';
/** Ceph needs a role, and MinIO ignores it. */
const ROLE = 'arn:aws:iam:::role/antipode';
/** The limits of MinIO, of its older releases, of AWS, of Ceph, and of a role by default. A server refuses a longer life. */
const LIMITS = [365 * 24, 7 * 24, 36, 12, 1].map((hours) => minutes(hours * 60));
/** MinIO stores every session, so tasks share one for this long. */
const REUSE = minutes(10);

interface Session {
  readonly sts: STS;
  readonly settings: S3Settings;
  /** By policy and life. */
  readonly issued: Map<string, { readonly answer: Issued; readonly at: Tick; readonly life: Millis }>;
  hasIssued?: boolean;
  isRecorded?: boolean;
  unable?: { readonly because: string; readonly at: Tick };
}

/** @param secretName the Secret with the key for the whole bucket */
export function s3Issuer(spec: S3StoreSpec, secretName: string, store: Store, deps: S3Deps): Issue {
  const [{ clock }, marker] = [deps, MARKERS + secretName];
  const connect = async (settings: S3Settings): Promise<Session> => {
    const library = await import('@aws-sdk/client-sts');
    const sts = new library.STS(
      configOf(isAws(spec) ? { region: spec.region } : spec, settings, deps.proxyFor),
    );
    return { sts, settings, issued: new Map() };
  };
  const read = (signal: AbortSignal) => readSettings(spec, deps.secrets, signal);
  const access = createAccess({ field: 'spec.replication.store.s3', read, connect }, clock);
  const ageOf = ({ at }: { readonly at: Tick }): Millis => between(at, clock.tick());

  const issue = async (session: Session, request: IssueRequest, signal: AbortSignal): Promise<Issued> => {
    const answer = await ask(spec, session, request, signal);
    if (session.hasIssued !== true) await tryOut(spec, answer, request, deps, signal);
    session.hasIssued = true;
    // A full or read-only bucket must not keep a region from pruning or restoring. The next session tries again.
    if (request.isUnrecorded !== true)
      session.isRecorded ||= !(
        (await orError(store.create(marker, Buffer.of(), signal), StoreError, signal)) instanceof StoreError
      );
    return answer;
  };

  return async (request, signal) => {
    const session = await access.connected(signal);
    const { issued, unable } = session;
    for (const [key, one] of issued) if (ageOf(one) > one.life / 2) issued.delete(key);
    const key = JSON.stringify([request.scope, request.life]);
    const last = issued.get(key);
    if (last !== undefined && ageOf(last) < REUSE) return last.answer;
    if (unable !== undefined && !session.hasIssued && ageOf(unable) < REUSE) return unable.because;
    const at = clock.tick();
    const answer = await orError(issue(session, request, signal), StoreError, signal);
    if (!(answer instanceof StoreError)) {
      issued.set(key, { answer, at, life: millis(Math.min(request.life, answer.expiresAt - clock.now())) });
      return answer;
    }
    if (last !== undefined) return last.answer;
    // Only AWS has another host for tokens, which a firewall may block for good.
    const isOutage = !isAws(spec) && isOutageOf(answer.cause);
    if (isOutage && unable === undefined) throw answer;
    if (session.hasIssued === true || (!isOutage && (await exists(store, marker, signal))))
      throw new StoreError(
        'StoreUnavailable',
        `${answer.message}. It has issued them before, so no region gets the key for the whole bucket instead: repair the token service, or set spec.replication.volumes.mover.credentialsSecret`,
        { cause: answer },
      );
    session.unable = { because: answer.message, at };
    return answer.message;
  };
}

const isOutageOf = (error: unknown): boolean =>
  isTransientS3Error(error) && [undefined, 429, 502, 503, 504].includes(statusOf(error));

/** @throws StoreError, and the signal's reason */
async function ask(
  spec: S3StoreSpec,
  session: Session,
  { scope, life }: IssueRequest,
  abortSignal: AbortSignal,
): Promise<Issued> {
  const { sts, settings } = session;
  const input = {
    Policy: JSON.stringify(bucketPolicy(spec, scope)),
    DurationSeconds: Math.ceil(toSeconds(life)),
  };
  try {
    const { Credentials: { AccessKeyId, SecretAccessKey, SessionToken, Expiration } = {} } = await (isAws(
      spec,
    )
      ? sts.getFederationToken({ ...input, Name: 'antipode' }, { abortSignal })
      : sts.assumeRole({ ...input, RoleArn: ROLE, RoleSessionName: 'antipode' }, { abortSignal }));
    if (!AccessKeyId || !SecretAccessKey || !SessionToken || !Expiration) throw new Error('an empty answer');
    const credentials = {
      accessKeyId: AccessKeyId,
      secretAccessKey: SecretAccessKey,
      sessionToken: SessionToken,
    };
    return { credentials, expiresAt: instant(Expiration.getTime()) };
  } catch (error) {
    abortSignal.throwIfAborted();
    const shorter = LIMITS.find((limit) => limit < life);
    if (statusOf(error) === 400 && shorter !== undefined)
      return ask(spec, session, { scope, life: shorter }, abortSignal);
    const cause = withoutCredentials(error, settings);
    throw new StoreError(
      'StoreUnavailable',
      `bucket ${spec.bucket} issues no temporary credentials (${detailOf(cause)})`,
      { cause },
    );
  }
}

/** A server may ignore the policy, and a bucket's own policy may shut sessions out. @throws StoreError */
async function tryOut(
  spec: S3StoreSpec,
  { credentials }: Issued,
  { scope }: IssueRequest,
  deps: S3Deps,
  signal: AbortSignal,
): Promise<void> {
  const data = Object.fromEntries(Object.entries(credentials).map(([key, text]) => [key, btoa(text)]));
  const secrets: S3Deps['secrets'] = async (name, reading) => ({
    ...(name === spec.caSecret && (await deps.secrets(name, reading))),
    ...data,
  });
  const [limited, missing] = [s3Store(spec, { ...deps, secrets }), `${scope.read[0]}missing`];
  const refusal = (what: string, cause?: unknown): StoreError =>
    new StoreError('StoreUnavailable', `bucket ${spec.bucket} issues temporary credentials that ${what}`, {
      cause,
    });
  const inside = await orError(
    Promise.all([limited.list(missing, signal), limited.get(missing, signal)]),
    StoreError,
    signal,
  );
  if (inside instanceof StoreError)
    throw refusal(`do not work (${detailOf(sdkErrorOf(inside))})`, sdkErrorOf(inside));
  const outside = await orError(limited.list(MARKERS, signal), StoreError, signal);
  if (!(outside instanceof StoreError)) throw refusal('are not limited');
}
