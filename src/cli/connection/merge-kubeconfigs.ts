/** Merges kubeconfig files as kubectl does: the first file that sets the current context, or defines a name, wins. Pure. */
import { dirname, resolve } from 'node:path';
import { arrayAt, type Fields, fieldsAt, textAt } from '../../api/fields.ts';

export interface KubeconfigFile {
  readonly path: string;
  readonly document: Fields;
}

/** The entries by name. Their file paths are absolute. */
export interface MergedKubeconfig {
  readonly current: string | undefined;
  readonly contexts: ReadonlyMap<string, Fields>;
  readonly clusters: ReadonlyMap<string, Fields>;
  readonly users: ReadonlyMap<string, Fields>;
}

const PATH_FIELDS = ['certificate-authority', 'client-certificate', 'client-key', 'tokenFile', 'token-file'];

export function mergeKubeconfigs(files: readonly KubeconfigFile[]): MergedKubeconfig {
  const entriesOf = (kind: 'context' | 'cluster' | 'user') => {
    const entries = new Map<string, Fields>();
    for (const { path, document } of files)
      for (const entry of arrayAt(document, `${kind}s`)) {
        const name = textAt(entry, 'name');
        if (name !== undefined && !entries.has(name))
          entries.set(name, withAbsolutePaths(fieldsAt(entry, kind) ?? {}, dirname(path)));
      }
    return entries;
  };
  return {
    current: files.map(({ document }) => textAt(document, 'current-context')).find(Boolean),
    contexts: entriesOf('context'),
    clusters: entriesOf('cluster'),
    users: entriesOf('user'),
  };
}

/** A path is relative to the file that contains it. A command without a directory is searched for in PATH. */
function withAbsolutePaths(entry: Fields, directory: string): Fields {
  const paths = PATH_FIELDS.flatMap((field) => {
    const path = textAt(entry, field) ?? '';
    return path === '' ? [] : [[field, resolve(directory, path)] as const];
  });
  const command = textAt(entry, 'exec', 'command') ?? '';
  return {
    ...entry,
    ...Object.fromEntries(paths),
    ...(/[/\\]/.test(command) && {
      exec: { ...fieldsAt(entry, 'exec'), command: resolve(directory, command) },
    }),
  };
}
