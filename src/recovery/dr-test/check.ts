/**
 * Runs one user-defined check against a restored application: an HTTP request to a Service, a command in a Pod, or
 * a Job. The result describes what was observed, whether or not the check passed.
 */

import { runInNewContext } from 'node:vm';
import { arrayAt, fieldsAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { distinctName } from '../../api/ownership.ts';
import type { CheckSpec } from '../../api/v1alpha1/dr-scenario-verification.ts';
import { formatDuration, type Millis, millis, seconds } from '../../domain/base/time.ts';
import { checkTimeout } from '../../domain/executions/dr-test/check-timeout.ts';
import { podsFor } from '../../replication/hooks/pods.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent } from '../../system/kube/create-if-absent.ts';
import type { KubeError } from '../../system/kube/errors.ts';
import { getOne } from '../../system/kube/requests.ts';
import { JOBS } from '../../system/kube/resource-types.ts';
import { requestService } from './request-service.ts';

/** Locates the resources of the DR test. */
export interface CheckContext {
  readonly target: Cluster;
  /** Maps a source namespace to that of the DR test. */
  readonly namespaceOf: (namespace: string) => string;
  /** Returns a restored object by its refKey in the DR test. */
  readonly object: (key: string) => KubeObject | undefined;
  /** Set in a production namespace, where the Job of an earlier run may still exist. It identifies this run. */
  readonly productionRun?: string;
  /** Set in a DR test whose isolation is verified. */
  readonly helperNamespace?: string;
}

export type CheckResult =
  | { readonly kind: 'good'; readonly message: string }
  /** The check may pass on a later attempt. */
  | { readonly kind: 'not-yet'; readonly message: string }
  | { readonly kind: 'bad'; readonly message: string };

/** The limit for one attempt. Longer checks should use a Job. */
const MAX_ATTEMPT_TIME = seconds(60);
/** The number of characters of a response that a message quotes. */
const MAX_QUOTED_LENGTH = 200;

/** @param remaining the time until the check times out. @throws KubeError */
export function runCheck(
  check: CheckSpec,
  remaining: Millis,
  place: CheckContext,
  signal: AbortSignal,
): Promise<CheckResult> {
  const timeout = millis(Math.min(Math.max(remaining, 1000), MAX_ATTEMPT_TIME));
  const { http, exec, job } = check;
  if (http !== undefined) return request(http, timeout, place, signal);
  if (exec !== undefined) return command(exec, timeout, place, signal);
  if (job !== undefined) return runJob(job, check, place, signal);
  return Promise.resolve({ kind: 'bad', message: 'the check has no action: set http, exec or job' });
}

/** Parses `namespace/name:port`. */
function parseReference(text: string): {
  readonly namespace: string;
  readonly name: string;
  readonly port: string | undefined;
} {
  const [namespace = '', rest = ''] = text.split('/');
  const [name = '', port] = rest.split(':');
  return { namespace, name, port };
}

async function request(
  { service, scheme, method, path, headers = [], body, expect }: NonNullable<CheckSpec['http']>,
  timeout: Millis,
  { target, namespaceOf, helperNamespace }: CheckContext,
  signal: AbortSignal,
): Promise<CheckResult> {
  const { namespace, name, port } = parseReference(service);
  const serviceRequest = {
    namespace: namespaceOf(namespace),
    service: name,
    port,
    scheme,
    method,
    path,
    headers: Object.fromEntries(headers.map((header) => [header.name, header.value])),
    body,
    timeout,
  };
  const { status, text } = await requestService(serviceRequest, helperNamespace, target, signal);
  const excerpt = text === '' ? '' : `: ${beginningOf(text)}`;
  const isWanted = expect.status === undefined ? status >= 200 && status < 300 : status === expect.status;
  const summary = `${method} ${path} returned ${status}`;
  if (!isWanted)
    return { kind: 'not-yet', message: `${summary} instead of ${expect.status ?? '200 to 299'}${excerpt}` };
  const problem = expect.bodyMatches === undefined ? undefined : mismatch(expect.bodyMatches, text);
  return problem === undefined
    ? { kind: 'good', message: `${summary}${excerpt}` }
    : { kind: 'not-yet', message: `${summary}, ${problem}${excerpt}` };
}

/** Bounds regular expressions with catastrophic backtracking. */
const MATCH_MILLIS = 200;

function mismatch(pattern: string, text: string): string | undefined {
  try {
    const isMatch: unknown = runInNewContext(
      'new RegExp(pattern).test(text)',
      { pattern, text },
      { timeout: MATCH_MILLIS },
    );
    return isMatch === true ? undefined : `which does not match ${pattern}`;
  } catch {
    return `but matching it against ${pattern} failed or timed out (simplify the expression)`;
  }
}

async function command(
  { namespace, podSelector, container, command: words }: NonNullable<CheckSpec['exec']>,
  timeout: Millis,
  { target, namespaceOf }: CheckContext,
  signal: AbortSignal,
): Promise<CheckResult> {
  const wanted = { namespace: namespaceOf(namespace), podSelector, container, when: 'AfterRestore' } as const;
  const found = await podsFor(wanted, target, signal);
  if ('problem' in found) return { kind: 'not-yet', message: found.problem };
  const [pod] = found.pods;
  if (pod === undefined) return { kind: 'not-yet', message: 'no Pod is available to run the command' };
  const result = await target.exec(pod, { container: pod.container, command: [...words], timeout }, signal);
  const excerpt = result.output === '' ? '' : `: ${beginningOf(result.output)}`;
  const where = `in Pod ${pod.name}`;
  switch (result.kind) {
    case 'exited':
      return {
        kind: result.code === 0 ? 'good' : 'not-yet',
        message: `exited with code ${result.code} ${where}${excerpt}`,
      };
    case 'not-started':
      return { kind: 'bad', message: `could not be started ${where}: ${result.message}` };
    case 'timed-out':
      break;
  }
  return { kind: 'not-yet', message: `did not finish within ${formatDuration(timeout)} ${where}${excerpt}` };
}

const NAME_LIMIT = 63;
const PRODUCTION_JOB_TTL_SECONDS = 3600;

async function runJob(
  { fromCronJob }: NonNullable<CheckSpec['job']>,
  check: CheckSpec,
  { target, namespaceOf, object, productionRun }: CheckContext,
  signal: AbortSignal,
): Promise<CheckResult> {
  const { namespace: there, name: cronJob } = parseReference(fromCronJob);
  const namespace = namespaceOf(there);
  const template = fieldsAt(object(`CronJob.batch/${namespace}/${cronJob}`), 'spec', 'jobTemplate');
  if (template === undefined)
    return {
      kind: 'bad',
      message: `the recovery point has no CronJob ${fromCronJob}: correct job.fromCronJob`,
    };
  const name = distinctName(
    'antipode-check',
    productionRun === undefined ? [check.name] : [check.name, productionRun],
    NAME_LIMIT,
  );
  const job = await getOne(target, JOBS, { namespace, name }, signal);
  if (job === undefined) {
    const metadata = { namespace, name };
    // Nothing cleans up a production namespace, and after a rollback the Job must not keep running there.
    const expiry = productionRun !== undefined && {
      activeDeadlineSeconds: Math.ceil(checkTimeout(check) / 1000),
      ttlSecondsAfterFinished: PRODUCTION_JOB_TTL_SECONDS,
    };
    const newJob = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata,
      spec: { ...fieldsAt(template, 'spec'), ...expiry },
    };
    await createIfAbsent(newJob, target, signal);
  }
  const ended = arrayAt(job, 'status', 'conditions').find(
    (condition) =>
      textAt(condition, 'status') === 'True' &&
      ['Complete', 'Failed'].includes(textAt(condition, 'type') ?? ''),
  );
  if (ended === undefined) return { kind: 'not-yet', message: `Job ${name} has not finished` };
  const isGood = textAt(ended, 'type') === 'Complete';
  const why = textAt(ended, 'message') ?? '';
  return isGood
    ? { kind: 'good', message: `Job ${name} completed` }
    : { kind: 'bad', message: `Job ${name} failed${why === '' ? '' : `: ${why}`}` };
}

/** Returns the start of the text as a single line. */
function beginningOf(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  return line.length > MAX_QUOTED_LENGTH ? `${line.slice(0, MAX_QUOTED_LENGTH)}…` : line;
}

/** Whether a retry may succeed. The API server also reports an unready Pod as an error. */
export const isRetryableCheckError = (error: KubeError): boolean =>
  error.denial !== 'rbac' && error.code !== 'Unauthorized';
