/** Gives each task of a mover Pod the credentials for its one repository, and renews them while it runs. */
import type { KubeObject } from '../../../api/object.ts';
import { between, type Millis, minutes, seconds } from '../../../domain/base/time.ts';
import { taskSecretOf } from '../../../domain/data/mover/pod.ts';
import { accessOf, type RepositoryUse, sessionFile } from '../../../domain/data/mover/repository-use.ts';
import type { Connection } from '../../../domain/data/mover/task.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { SECRETS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { waitAtMost } from '../../../system/runtime/deadline.ts';
import { regionCredentials } from '../../../system/store/region-credentials.ts';
import { type Following, followPod } from '../task-pods.ts';
import type { MoverAccess } from './access.ts';

/** @throws StoreError, KubeError */
export async function connectionFor(
  { mover, secondKey, connection }: MoverAccess,
  repository: string,
  use: RepositoryUse,
  signal: AbortSignal,
): Promise<Connection> {
  const s3 = mover.bucket?.s3;
  if (s3 === undefined || use === 'None') return connection(repository);
  const issued = await regionCredentials({ ...mover, s3, secondKey }, accessOf(repository, use), signal);
  return { ...connection(repository), credentials: issued.credentials };
}

/** For a pre-filled volume that is probably current: a failover to it must not wait for a store that is down. */
export async function connectionIfPrompt(access: MoverAccess, repository: string, signal: AbortSignal) {
  const { clock, log } = access.mover;
  let found = access.connection(repository);
  // It is not aborted, because a late answer serves the next task.
  const attempt = connectionFor(access, repository, 'Read', new AbortController().signal).then(
    (obtained) => (found = obtained),
    (error: unknown) => log.warn({ repository, cause: String(error) }, 'a mover gets no credentials'),
  );
  await waitAtMost(clock, seconds(3), attempt, signal);
  return found;
}

/** A session is handed out with at least half an hour left, so it outlasts a few failed renewals. */
const RENEWAL_INTERVAL = minutes(5);

type Holder = Pick<MoverAccess, 'mover' | 'region' | 'secondKey'>;
type Session = readonly [repository: string, use: RepositoryUse, id?: number | 'keeper' | undefined];

interface Task extends Pick<Following, 'startTimeout' | 'hasTask'> {
  readonly sessions: readonly Session[];
  /** Of a task that was sent to a waiting Pod. Default: the Pod's. */
  readonly age?: Millis | undefined;
}

/** `followPod` for a task that uses the bucket: it also renews the task's sessions. @throws KubeError */
export async function followMover(pod: KubeObject, access: Holder, task: Task, signal: AbortSignal) {
  const run = await followPod(pod, { ...task, region: access.region, clock: access.mover.clock }, signal);
  const isActive = run.kind === 'PodStarting' || run.kind === 'PodRunning';
  if (isActive && (task.age ?? run.age) >= RENEWAL_INTERVAL)
    for (const session of task.sessions) await renewSession(access, pod, session, signal);
  return run;
}

/** The kubelet passes the Secret's change on. A process that takes a task over renews at once. */
async function renewSession(
  { mover, region, secondKey }: Holder,
  pod: KubeObject,
  [repository, use, id]: Session,
  signal: AbortSignal,
): Promise<void> {
  const [s3, { renewals }, now] = [mover.bucket?.s3, mover, mover.clock.tick()];
  const key = { namespace: MOVER_NAMESPACE, name: taskSecretOf(pod) };
  const file = `${region.name} ${key.name} ${id}`;
  for (const [one, at] of renewals) if (between(at, now) >= RENEWAL_INTERVAL) renewals.delete(one);
  if (!s3 || use === 'None' || renewals.has(file)) return;
  renewals.set(file, now);
  const issuing = regionCredentials({ ...mover, s3, secondKey }, accessOf(repository, use), signal);
  const renewal = issuing.then(async ({ credentials }) => {
    if (credentials?.sessionToken === undefined) return;
    const { name, text } = sessionFile(credentials, id);
    await sharedClient(region).mergePatch(SECRETS, key, { data: { [name]: btoa(text) } }, signal);
  });
  const outcome = await outcomeOf(renewal, signal);
  if (outcome.kind !== 'done')
    mover.log.warn({ repository, cause: outcome.error.message }, 'cannot renew a session');
}
