/** Gives each task of a mover Pod the credentials for its one repository. Every function throws StoreError and KubeError. */
import { seconds } from '../../../domain/base/time.ts';
import { accessOf, type RepositoryUse } from '../../../domain/data/mover/repository-use.ts';
import type { Connection } from '../../../domain/data/mover/task.ts';
import { waitAtMost } from '../../../system/runtime/deadline.ts';
import { regionCredentials } from '../../../system/store/region-credentials.ts';
import type { MoverAccess } from './access.ts';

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
