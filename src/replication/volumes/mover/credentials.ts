/** Gives each task of a mover Pod the credentials for its one repository, and renews them while it runs. */
import type { KubeObject } from '../../../api/object.ts';
import { between, type Millis, minutes, seconds } from '../../../domain/base/time.ts';
import { taskSecretOf } from '../../../domain/data/mover/pod.ts';
import { accessOf, type RepositoryUse, sessionFile } from '../../../domain/data/mover/repository-use.ts';
import type { Connection } from '../../../domain/data/mover/task.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { SECRETS } from '../../../system/kube/resource-types.ts';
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

/** A failover must not wait for a store that is down. The work is not aborted, because a late answer is still of use. */
function briefly({ mover }: Holder, repository: string, work: Work, signal: AbortSignal): Promise<void> {
  const warn = (error: unknown) =>
    mover.log.warn({ repository, cause: String(error) }, 'a mover gets no credentials');
  return waitAtMost(mover.clock, seconds(3), work(new AbortController().signal).catch(warn), signal);
}

/** For a pre-filled volume that is probably current. */
export async function connectionIfPrompt(access: MoverAccess, repository: string, signal: AbortSignal) {
  let found = access.connection(repository);
  const obtain: Work = async (own) => (found = await connectionFor(access, repository, 'Read', own));
  await briefly(access, repository, obtain, signal);
  return found;
}

/** A session is handed out with at least half an hour left, so it outlasts a few failed renewals. */
const RENEWAL_INTERVAL = minutes(5);

type Holder = Pick<MoverAccess, 'mover' | 'region' | 'secondKey'>;
type Work = (signal: AbortSignal) => Promise<unknown>;
type Session = readonly [repository: string, use: RepositoryUse, id?: number | string | undefined];

interface Task extends Pick<Following, 'startTimeout' | 'hasTask'> {
  readonly sessions: readonly Session[];
  /** Of a task that was sent to a waiting Pod. Default: the Pod's. */
  readonly age?: Millis | undefined;
}

/**
 * `followPod` for a task that uses the bucket: it also renews the task's sessions, at once if it has taken the task over.
 * The kubelet passes the Secret's change on. @throws KubeError
 */
export async function followMover(pod: KubeObject, access: Holder, task: Task, signal: AbortSignal) {
  const { mover, region, secondKey } = access;
  const run = await followPod(pod, { ...task, region, clock: mover.clock }, signal);
  const [s3, { renewals }, now] = [mover.bucket?.s3, mover, mover.clock.tick()];
  const isActive = run.kind === 'PodStarting' || run.kind === 'PodRunning';
  if (!s3 || !isActive || (task.age ?? run.age) < RENEWAL_INTERVAL) return run;
  const key = { namespace: MOVER_NAMESPACE, name: taskSecretOf(pod) };
  for (const [one, at] of renewals) if (between(at, now) >= RENEWAL_INTERVAL) renewals.delete(one);
  for (const [repository, use, id] of task.sessions) {
    const file = `${region.name} ${key.name} ${id}`;
    if (use === 'None' || renewals.has(file)) continue;
    renewals.set(file, now);
    const request = accessOf(repository, use);
    const renew: Work = async (own) => {
      const { credentials } = await regionCredentials({ ...mover, s3, secondKey }, request, own);
      if (credentials?.sessionToken === undefined) return;
      const { name, text } = sessionFile(credentials, id);
      await sharedClient(region).mergePatch(SECRETS, key, { data: { [name]: btoa(text) } }, own);
    };
    await briefly(access, repository, renew, signal);
  }
  return run;
}
