/** One program serves as `antipode`, as kubectl's plugin, and as its completion. The file's name decides. */
import { basename } from 'node:path';

/** The hidden command that shells call. */
export const COMPLETE = '__complete';

export function invocationOf([, path = '', ...args]: readonly string[]): {
  readonly name: string;
  readonly args: readonly string[];
} {
  const file = basename(path);
  return {
    name: file.startsWith('kubectl-dr') ? 'kubectl dr' : 'antipode',
    args: file.startsWith('kubectl_complete-dr') ? [COMPLETE, ...args] : args,
  };
}
