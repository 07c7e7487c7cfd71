/** Gives each task of a mover Pod the credentials for its one repository, and renews them while it runs. */
import { minutes, seconds } from '../../../domain/base/time.ts';
import { type PodRun, taskSecretOf } from '../../../domain/data/mover/pod.ts';
import { accessOf, type RepositoryUse, sessionFile } from '../../../domain/data/mover/repository-use.ts';
import type { Connection } from '../../../domain/data/mover/task.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import { sharedClient } from '../../../system/kube/confined-cluster.ts';
import { SECRETS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { waitAtMost } from '../../../system/runtime/deadline.ts';
import { regionCredentials } from '../../../system/store/region-credentials.ts';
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

/** A session is handed out with at least half an hour left. The task's age alone paces this, so any process can renew. */
const RENEWAL = { every: minutes(5), during: seconds(30) };

/** Call it at each poll of a task. The kubelet passes the Secret's change on, and the session outlasts a few failures. */
export async function renewSession(
  { mover, region, secondKey }: Pick<MoverAccess, 'mover' | 'region' | 'secondKey'>,
  { pod, age }: Pick<PodRun, 'pod' | 'age'>,
  [repository, use, id]: readonly [string, RepositoryUse, (number | 'keeper' | undefined)?],
  signal: AbortSignal,
): Promise<void> {
  const s3 = mover.bucket?.s3;
  if (!s3 || use === 'None' || age < RENEWAL.every || age % RENEWAL.every > RENEWAL.during) return;
  const key = { namespace: MOVER_NAMESPACE, name: taskSecretOf(pod) };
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
