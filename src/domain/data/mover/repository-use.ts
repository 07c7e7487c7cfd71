/** What each task of a mover may do in its repository. Pure. */
import { minutes } from '../../base/time.ts';
import { REPOSITORIES } from './repository.ts';
import { type Connection, type MoverTask, PATHS } from './task.ts';

export type RepositoryUse = 'None' | 'Read' | 'Add' | 'Repair' | 'Prune';

const USES: Record<MoverTask['operation']['kind'], RepositoryUse> = {
  Provision: 'None',
  CheckSqlite: 'None',
  Restore: 'Read',
  Compare: 'Read',
  RestoreBlocks: 'Read',
  Check: 'Read',
  PutBack: 'Read',
  Init: 'Add',
  Backup: 'Add',
  BackupOverlay: 'Add',
  BackupBlocks: 'Add',
  Forget: 'Prune',
};

export const useOf = (operation: MoverTask['operation']): RepositoryUse =>
  'integrity' in operation && operation.integrity === 'Repair' ? 'Repair' : USES[operation.kind];

/**
 * The folders in which a writer may delete. Only a prune deletes data. restic rebuilds the index from the packs, and
 * the operator keeps copies of the snapshots before a repair.
 */
const REMOVABLE = { Add: ['locks/', 'index/'], Repair: ['locks/', 'index/', 'snapshots/'], Prune: [''] };

/** The lives outlast a failure of the token service: a copy or a prune is stopped after six hours, and a fill has no limit. */
export function accessOf(repository: string, use: Exclude<RepositoryUse, 'None'>) {
  const read = [`${REPOSITORIES}${repository}/`] as const;
  if (use === 'Read') return { scope: { read }, life: minutes(7 * 24 * 60) };
  const remove = REMOVABLE[use].map((name) => read[0] + name);
  return { scope: { read, write: read, remove }, life: minutes(12 * 60) };
}

/** A session as an AWS credentials file in a Pod's Secret. @param id the `taskId`, or a further connection of a `PutBack` */
export function sessionFile(session: NonNullable<Connection['credentials']>, id: number | string = 0) {
  const text = `[default]\naws_access_key_id=${session.accessKeyId}\naws_secret_access_key=${session.secretAccessKey}\naws_session_token=${session.sessionToken}\n`;
  return { name: `session-${id}`, mountedAt: `${PATHS.task}/session-${id}`, text };
}
