/**
 * Asks a restored application one thing that its user wants to know of it: a request to a
 * Service, a command in a Pod, or a Job. The answer says what was seen either way.
 */
import { runInNewContext } from 'node:vm';
import { arrayAt, fieldsAt, textAt } from '../api/fields.ts';
import type { KubeObject } from '../api/object.ts';
import { distinctName } from '../api/ownership.ts';
import type { CheckSpec } from '../api/v1alpha1/dr-scenario-verification.ts';
import { formatDuration, type Millis, millis, seconds } from '../domain/time.ts';
import type { Cluster } from '../kube/cluster.ts';
import { createUnlessThere } from '../kube/create-unless-there.ts';
import type { KubeError } from '../kube/errors.ts';
import { podsFor } from '../replication/hooks/pods.ts';
import { getOne } from '../replication/volumes/kinds.ts';

/** With where things are in the drill. */
export interface CheckPlace {
  readonly target: Cluster;
  /** Of a namespace as in the source, its name in the drill. */
  readonly namespaceOf: (namespace: string) => string;
  /** Of the restored application, by refKey in the drill. */
  readonly object: (key: string) => KubeObject | undefined;
}

export type CheckAnswer =
  | { readonly kind: 'good'; readonly message: string }
  /** It may be good later. */
  | { readonly kind: 'not-yet'; readonly message: string }
  | { readonly kind: 'bad'; readonly message: string };

/** Of one try; what takes longer is a Job's to do. */
const LONGEST_TRY = seconds(60);
/** Of what an answer said, for people. */
const TOLD = 200;

/** @param left until the check must be good. @throws KubeError */
export function ask(
  check: CheckSpec,
  left: Millis,
  place: CheckPlace,
  signal: AbortSignal,
): Promise<CheckAnswer> {
  const timeout = millis(Math.min(Math.max(left, 1000), LONGEST_TRY));
  const { http, exec, job } = check;
  if (http !== undefined) return request(http, timeout, place, signal);
  if (exec !== undefined) return command(exec, timeout, place, signal);
  if (job !== undefined) return runJob(job, check.name, place, signal);
  return Promise.resolve({ kind: 'bad', message: 'it asks nothing: set http, exec or job' });
}

/** Of `namespace/name:port`. */
function placeIn(text: string): {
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
  { target, namespaceOf }: CheckPlace,
  signal: AbortSignal,
): Promise<CheckAnswer> {
  const { namespace, name, port } = placeIn(service);
  const asked = {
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
  const { status, text } = await target.askService(asked, signal);
  const said = text === '' ? '' : `: ${beginningOf(text)}`;
  const isWanted = expect.status === undefined ? status >= 200 && status < 300 : status === expect.status;
  const seen = `${method} ${path} answered ${status}`;
  if (!isWanted)
    return { kind: 'not-yet', message: `${seen} instead of ${expect.status ?? '200 to 299'}${said}` };
  const problem = expect.bodyMatches === undefined ? undefined : mismatch(expect.bodyMatches, text);
  return problem === undefined
    ? { kind: 'good', message: `${seen}${said}` }
    : { kind: 'not-yet', message: `${seen}, ${problem}${said}` };
}

/** Some expressions would never come to an end with some texts. */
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
    return `of which it could not be found out whether it matches ${pattern}: write that simpler`;
  }
}

async function command(
  { namespace, podSelector, container, command: words }: NonNullable<CheckSpec['exec']>,
  timeout: Millis,
  { target, namespaceOf }: CheckPlace,
  signal: AbortSignal,
): Promise<CheckAnswer> {
  const wanted = { namespace: namespaceOf(namespace), podSelector, container, when: 'AfterRestore' } as const;
  const found = await podsFor(wanted, target, signal);
  if ('problem' in found) return { kind: 'not-yet', message: found.problem };
  const [pod] = found.pods;
  if (pod === undefined) return { kind: 'not-yet', message: 'there is no Pod to run it in' };
  const result = await target.exec(pod, { container: pod.container, command: [...words], timeout }, signal);
  const said = result.output === '' ? '' : `: ${beginningOf(result.output)}`;
  const where = `in Pod ${pod.name}`;
  switch (result.kind) {
    case 'exited':
      return {
        kind: result.code === 0 ? 'good' : 'not-yet',
        message: `ended with ${result.code} ${where}${said}`,
      };
    case 'not-started':
      return { kind: 'bad', message: `could not be started ${where}: ${result.message}` };
    case 'timed-out':
      break;
  }
  return { kind: 'not-yet', message: `did not end within ${formatDuration(timeout)} ${where}${said}` };
}

const NAME_LIMIT = 63;

async function runJob(
  { fromCronJob }: NonNullable<CheckSpec['job']>,
  check: string,
  { target, namespaceOf, object }: CheckPlace,
  signal: AbortSignal,
): Promise<CheckAnswer> {
  const { namespace: there, name: cronJob } = placeIn(fromCronJob);
  const namespace = namespaceOf(there);
  const template = fieldsAt(object(`CronJob.batch/${namespace}/${cronJob}`), 'spec', 'jobTemplate');
  if (template === undefined)
    return {
      kind: 'bad',
      message: `the recovery point has no CronJob ${fromCronJob}: correct job.fromCronJob`,
    };
  const name = distinctName('antipode-check', [check], NAME_LIMIT);
  const job = await getOne(target, { group: 'batch', kind: 'Job' }, { namespace, name }, signal);
  if (job === undefined) {
    const metadata = { namespace, name };
    const made = { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: template['spec'] };
    await createUnlessThere(made, target, signal);
  }
  const ended = arrayAt(job, 'status', 'conditions').find(
    (condition) =>
      textAt(condition, 'status') === 'True' &&
      ['Complete', 'Failed'].includes(textAt(condition, 'type') ?? ''),
  );
  if (ended === undefined) return { kind: 'not-yet', message: `Job ${name} has not ended` };
  const isGood = textAt(ended, 'type') === 'Complete';
  const why = textAt(ended, 'message') ?? '';
  return isGood
    ? { kind: 'good', message: `Job ${name} completed` }
    : { kind: 'bad', message: `Job ${name} failed${why === '' ? '' : `: ${why}`}` };
}

/** In one line. */
function beginningOf(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  return line.length > TOLD ? `${line.slice(0, TOLD)}…` : line;
}

/** Whether another try may help: a Pod that does not answer yet is an error of the API server. */
export const mayPass = (error: KubeError): boolean =>
  error.denial !== 'rbac' && error.code !== 'Unauthorized';
