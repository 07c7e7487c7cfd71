/**
 * Asks a bucket's token service (STS) for temporary credentials that reach only a part of the bucket. The first success
 * leaves a marker there, so that no later failure, also in another process, looks like a store that has no such service.
 */
import type { S3StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { instant, minutes, toSeconds } from '../../domain/base/time.ts';
import { bucketPolicy, isAws, type Scope } from '../../domain/data/mover/bucket-policy.ts';
import { orError } from '../runtime/deadline.ts';
import { configOf, type S3Deps, s3Store, withoutCredentials } from './s3.ts';
import { detailOf, isTransientS3Error, sdkErrorOf, statusOf } from './s3-errors.ts';
import { asSecretData, readSettings, type S3Settings, USER_CREDENTIALS } from './secrets.ts';
import { exists, type Issue, type Issued, type IssueRequest, type Store, StoreError } from './store.ts';

const MARKERS = 'antipode/issuers/';
/** Ceph needs a role, and MinIO ignores it. */
const ROLE = { RoleArn: 'arn:aws:iam:::role/antipode', RoleSessionName: 'antipode' };
/** The limits of MinIO, of its older releases, of AWS, of Ceph, and of a role by default. A server refuses a longer life. */
const LIMITS = [365 * 24, 7 * 24, 36, 12, 1].map((hours) => minutes(hours * 60));
/** MinIO stores every session, so tasks share one for this long. A refusal lasts as long. */
const REUSE = minutes(10);
const WITHHELD =
  "so no mover can start, because no region gets the bucket's key instead. Repair its token service (STS), or if it has none, name a second key in spec.replication.volumes.mover.credentialsSecret";

/** @param siblings the open stores with the same Secret and server. The key opens them all, so any marker binds each. */
export function s3Issuer(spec: S3StoreSpec, store: Store, siblings: readonly Store[], deps: S3Deps): Issue {
  const [{ clock }, marker] = [deps, `${MARKERS}${spec.credentialsSecret}`];
  const answers = new Map<string, { answer: Issued | string; staleAt: number; droppedAt: number }>();
  // A recovery without the operator has no second key, so the token service must not be able to stop it.
  const isUsers = spec.credentialsSecret === USER_CREDENTIALS;
  let needsMarker = !isUsers;
  let ability: 'Unknown' | 'Issues' | 'Lacks' = 'Unknown';

  const issue = async (settings: S3Settings, request: IssueRequest, signal: AbortSignal) => {
    const answer = await ask(spec, settings, request, deps, signal);
    if (ability !== 'Issues') await tryOut(spec, answer, request.scope, deps, signal);
    ability = 'Issues';
    if (!needsMarker || request.isUnrecorded === true) return answer;
    // A full or read-only bucket must not keep a region from pruning or restoring. The next session tries again.
    const written = await orError(store.create(marker, Buffer.of(), signal), StoreError, signal);
    needsMarker = written instanceof StoreError;
    return answer;
  };
  const isMarked = async (signal: AbortSignal): Promise<boolean> => {
    // Another scenario's mistyped bucket must not stop this one.
    for (const one of ability === 'Unknown' ? siblings : [])
      if ((await orError(exists(one, marker, signal), StoreError, signal)) === true) return true;
    return exists(store, marker, signal);
  };
  const whyUnable = async ({ message, cause }: StoreError, signal: AbortSignal): Promise<string> => {
    if (isUsers) return message;
    const isDown = isOutage(spec, cause);
    if (isDown ? ability !== 'Lacks' : ability === 'Issues' || (await isMarked(signal)))
      throw new StoreError('StoreUnavailable', `${message}, ${WITHHELD}`);
    ability = 'Lacks';
    return message;
  };

  return async (request, signal) => {
    const [settings, now] = [await readSettings(spec, deps.secrets, signal), clock.tick()];
    for (const [key, { droppedAt }] of answers) if (now >= droppedAt) answers.delete(key);
    const [refusalKey, key] = [JSON.stringify(settings), JSON.stringify([settings, request])];
    const last = answers.get(key) ?? answers.get(refusalKey);
    if (last !== undefined && now < last.staleAt) return last.answer;
    const tried = await orError(issue(settings, request, signal), StoreError, signal);
    // A session with half its life left bridges a failure.
    if (tried instanceof StoreError && last !== undefined) return last.answer;
    const answer = tried instanceof StoreError ? await whyUnable(tried, signal) : tried;
    const usable = typeof answer === 'string' ? REUSE : (answer.expiresAt - clock.now()) / 2;
    answers.set(typeof answer === 'string' ? refusalKey : key, {
      answer,
      staleAt: now + REUSE,
      droppedAt: now + usable,
    });
    return answer;
  };
}

/** Only AWS has another host for tokens, which a firewall may block for good. Some servers without any answer 500. */
export const isOutage = (spec: S3StoreSpec, cause: unknown): boolean =>
  isTransientS3Error(cause) && statusOf(cause) !== (isAws(spec) ? undefined : 500);

function refusal({ bucket }: S3StoreSpec, what: string, cause?: unknown): StoreError {
  const detail = cause instanceof Error ? ` (${detailOf(cause)})` : '';
  return new StoreError('StoreUnavailable', `bucket ${bucket} issues ${what}${detail}`, { cause });
}

/** @throws StoreError, and the signal's reason */
async function ask(
  spec: S3StoreSpec,
  settings: S3Settings,
  { scope, life }: IssueRequest,
  deps: S3Deps,
  abortSignal: AbortSignal,
): Promise<Issued> {
  const { STS } = await import('@aws-sdk/client-sts');
  const sts = new STS(configOf(isAws(spec) ? { region: spec.region } : spec, settings, deps.proxyFor));
  const input = { Policy: JSON.stringify(bucketPolicy(spec, scope)), DurationSeconds: toSeconds(life) };
  try {
    const { Credentials: session } = isAws(spec)
      ? await sts.getFederationToken({ ...input, Name: 'antipode' }, { abortSignal })
      : await sts.assumeRole({ ...input, ...ROLE }, { abortSignal });
    const { AccessKeyId: id, SecretAccessKey: secret, SessionToken: token, Expiration: end } = session ?? {};
    if (!id || !secret || !token || !end) throw new Error('the answer has no credentials');
    const credentials = { accessKeyId: id, secretAccessKey: secret, sessionToken: token };
    return { credentials, expiresAt: instant(end.getTime()) };
  } catch (error) {
    abortSignal.throwIfAborted();
    const shorter = LIMITS.find((limit) => limit < life);
    if (statusOf(error) !== 400 || isTransientS3Error(error) || shorter === undefined)
      throw refusal(spec, 'no temporary credentials', withoutCredentials(error, settings));
    return await ask(spec, settings, { scope, life: shorter }, deps, abortSignal);
  } finally {
    sts.destroy();
  }
}

/** A server may ignore the policy, and a bucket's own policy may shut sessions out. @throws StoreError */
async function tryOut(spec: S3StoreSpec, session: Issued, scope: Scope, deps: S3Deps, signal: AbortSignal) {
  const data = asSecretData(session.credentials);
  const secrets: S3Deps['secrets'] = async (...args) => ({ ...(await deps.secrets(...args)), ...data });
  const [limited, missing] = [s3Store(spec, { ...deps, secrets }), `${scope.read[0]}missing`];
  const reads = Promise.all([limited.list(missing, signal), limited.get(missing, signal)]);
  const inside = await orError(reads, StoreError, signal);
  if (inside instanceof StoreError)
    throw refusal(spec, 'temporary credentials that fail', sdkErrorOf(inside));
  const outside = await orError(limited.list(MARKERS, signal), StoreError, signal);
  if (!(outside instanceof StoreError)) throw refusal(spec, 'temporary credentials without limits');
  if (isOutage(spec, sdkErrorOf(outside))) throw refusal(spec, 'untested credentials', sdkErrorOf(outside));
}
