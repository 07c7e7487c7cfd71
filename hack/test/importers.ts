/** Finds which source files load which others at run time. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** For each file, the files that import it. Paths are relative to the repository. */
export type Importers = ReadonlyMap<string, readonly string[]>;

/** Any relative path in quotes counts, which includes `import()` and programs that are started by their URL. */
export const importsOf = (path: string, source: string): readonly string[] =>
  (
    source
      .replaceAll(/^(import|export) type \{[^}]*\} from .*/gm, '')
      .match(/(?<=')\.\.?\/[\w./-]+\.tsx?(?=')/g) ?? []
  ).map((target) => join(dirname(path), target));

export function readImporters(): Importers {
  const importers = new Map<string, string[]>();
  const paths = ['src', 'console', 'hack', 'test']
    .flatMap((root) =>
      readdirSync(root, { recursive: true, encoding: 'utf8' }).map((path) => join(root, path)),
    )
    .filter((path) => /\.tsx?$/.test(path));
  for (const path of paths)
    for (const target of importsOf(path, readFileSync(path, 'utf8')))
      importers.getOrInsert(target, []).push(path);
  return importers;
}
