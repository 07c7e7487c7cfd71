/**
 * Runs one user-defined check against a restored application: an HTTP request to a Service, a command in a Pod, or
 * a Job. The result describes what was observed, whether or not the check passed.
 */
import { runInNewContext } from 'node:vm';
import { arrayAt, fieldsAt, numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { distinctName, LABEL_LIMIT } from '../../api/ownership.ts';
import type { CheckSpec } from '../../api/v1alpha1/dr-scenario-verification.ts';
import { formatDuration, type Millis, millis, seconds } from '../../domain/base/time.ts';
import { SEND_REQUEST_PROGRAM } from '../../domain/executions/dr-test/embedded-programs.ts';
import type { HelperRequest } from '../../domain/executions/dr-test/program-contract.ts';
import { checkTimeout } from '../../domain/executions/dr-test/timing.ts';
import { HELPER_NAME } from '../../domain/objects/own-names.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import { podsFor } from '../../replication/hooks/pods.ts';
import { MAX_RESPONSE_BYTES } from '../../system/kube/client/service-proxy.ts';
import type { Cluster, ServiceRequest, ServiceResponse } from '../../system/kube/cluster.ts';
import { listEndpointSlices } from '../../system/kube/endpoint-slices.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { createIfAbsent, getOne } from '../../system/kube/requests.ts';
import { JOBS, SERVICES } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { listHelperPods } from './verify-isolation.ts';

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
  if (http !== undefined) return checkHttp(http, timeout, place, signal);
  if (exec !== undefined) return checkExec(exec, timeout, place, signal);
  if (job !== undefined) return runJob(job, check, place, signal);
  return Promise.resolve({ kind: 'bad', message: 'the check has no action: set http, exec or job' });
}

/** Parses `namespace/name:port`. */
function parseReference(text: string) {
  const [namespace = '', rest = ''] = text.split('/');
  const [name = '', port] = rest.split(':');
  return { namespace, name, port };
}

async function checkHttp(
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

async function checkExec(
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
  if (result.kind === 'not-started')
    return { kind: 'bad', message: `could not be started ${where}: ${result.message}` };
  if (result.kind === 'exited')
    return {
      kind: result.code === 0 ? 'good' : 'not-yet',
      message: `exited with code ${result.code} ${where}${excerpt}`,
    };
  return { kind: 'not-yet', message: `did not finish within ${formatDuration(timeout)} ${where}${excerpt}` };
}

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
    LABEL_LIMIT,
  );
  const job = await getOne(target, JOBS, { namespace, name }, signal);
  if (job === undefined) {
    // Nothing cleans up a production namespace, and after a rollback the Job must not keep running there.
    const expiry = productionRun !== undefined && {
      activeDeadlineSeconds: Math.ceil(checkTimeout(check) / 1000),
      ttlSecondsAfterFinished: PRODUCTION_JOB_TTL_SECONDS,
    };
    const spec = { ...fieldsAt(template, 'spec'), ...expiry };
    await createIfAbsent(
      { apiVersion: 'batch/v1', kind: 'Job', metadata: { namespace, name }, spec },
      target,
      signal,
    );
  }
  if (conditionOf(job, 'Complete')?.status === 'True')
    return { kind: 'good', message: `Job ${name} completed` };
  const { status, message: why } = conditionOf(job, 'Failed') ?? {};
  return status === 'True'
    ? { kind: 'bad', message: `Job ${name} failed${why ? `: ${why}` : ''}` }
    : { kind: 'not-yet', message: `Job ${name} has not finished` };
}

/** Returns the start of the text as a single line. */
function beginningOf(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  return line.length > MAX_QUOTED_LENGTH ? `${line.slice(0, MAX_QUOTED_LENGTH)}…` : line;
}

/** Whether a retry may succeed. The API server also reports an unready Pod as an error. */
export const isRetryableCheckError = (error: KubeError): boolean =>
  error.denial !== 'rbac' && error.code !== 'Unauthorized';

/** How long the API server is given if the helper can take over. A blocked request is dropped, not refused. */
const PROXY_TIME = seconds(10);

/**
 * Sends a check's HTTP request to a Service through the API server. On overlay networks, a NetworkPolicy cannot
 * recognise the API server, so a DR test then sends the request from its helper Pod.
 * @param helperNamespace undefined outside an isolated DR test. @throws KubeError
 */
export async function requestService(
  wanted: ServiceRequest,
  helperNamespace: string | undefined,
  target: Cluster,
  signal: AbortSignal,
): Promise<ServiceResponse> {
  const key = { namespace: wanted.namespace, name: wanted.service };
  const ports = arrayAt(await getOne(target, SERVICES, key, signal), 'spec', 'ports');
  const port = ports.find((one) =>
    wanted.port === undefined
      ? ports.length === 1
      : [textAt(one, 'name'), String(numberAt(one, 'port'))].includes(wanted.port),
  );
  // Without a port, the API server accepts only one that has no name.
  const request = { ...wanted, port: wanted.port ?? textAt(port, 'name') };
  if (helperNamespace === undefined || port === undefined) return target.proxyToService(request, signal);
  try {
    return await target.proxyToService(
      { ...request, timeout: millis(Math.min(request.timeout, PROXY_TIME)) },
      signal,
    );
  } catch (error) {
    if (!(error instanceof KubeError) || error.denial !== undefined) throw error;
    const [helper] = await listHelperPods(helperNamespace, target, signal);
    const endpoint = await readyEndpoint(request, textAt(port, 'name') ?? '', target, signal);
    if (helper === undefined || endpoint === undefined) throw error;
    const response = await requestFrom(helper, endpoint, request, target, signal);
    if (typeof response !== 'string') return response;
    const message = `${error.message}; from the DR test's helper Pod: ${response}`;
    throw new KubeError(error.code, message, { cluster: target.name });
  }
}

type Endpoint = Pick<HelperRequest, 'host' | 'port'>;

/** Chooses a Pod as the API server does, which also works for a headless Service. @throws KubeError */
async function readyEndpoint(
  { namespace, service }: ServiceRequest,
  portName: string,
  target: Cluster,
  signal: AbortSignal,
): Promise<Endpoint | undefined> {
  for (const slice of await listEndpointSlices(target, namespace, service, signal)) {
    const named = arrayAt(slice, 'ports').find((one) => (textAt(one, 'name') ?? '') === portName);
    const ready = arrayAt(slice, 'endpoints').find((one) => fieldsAt(one, 'conditions')?.['ready'] !== false);
    const [[host], port] = [arrayAt(ready, 'addresses'), numberAt(named, 'port')];
    if (typeof host === 'string' && port !== undefined) return { host, port };
  }
  return undefined;
}

/** @returns the response, or why there is none */
async function requestFrom(
  { metadata: { namespace = '', name } }: KubeObject,
  endpoint: Endpoint,
  { scheme, method, path, headers, body, timeout }: ServiceRequest,
  target: Cluster,
  signal: AbortSignal,
): Promise<ServiceResponse | string> {
  // Node.js treats header names as case-insensitive, and the last one wins.
  const all = { ...(body !== undefined && { 'content-type': 'application/json' }), ...headers };
  const request = { scheme, method, path, headers: all, body, timeout };
  const options: HelperRequest = { ...endpoint, ...request, maxResponseBytes: MAX_RESPONSE_BYTES };
  // Kubernetes does not expand variables in an exec command, so the options arrive unchanged.
  const command = ['node', '-e', SEND_REQUEST_PROGRAM, JSON.stringify(options)];
  const exec = { container: HELPER_NAME, command, timeout, maxOutputBytes: 2 * MAX_RESPONSE_BYTES };
  const result = await orError(target.exec({ namespace, name }, exec, signal), KubeError);
  if (result instanceof KubeError || result.kind === 'not-started') return result.message;
  if (result.kind === 'timed-out') return 'no response in time';
  if (result.code !== 0) return result.output;
  const [status, content = ''] = result.output.split(' ');
  return { status: Number(status), text: Buffer.from(content, 'base64').toString() };
}
