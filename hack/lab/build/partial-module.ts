/**
 * Builds a Go module with some of its packages replaced, for programs that include far more than the lab
 * needs. Go can only replace whole modules, so the module is copied and the folder `instead`, next to our
 * go.mod, is overlaid on the copy.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { moduleFolder } from './go.ts';

interface Partial {
  /** Path of the Go module whose packages are replaced. */
  readonly path: string;
  /** The directory of the lab module that requires it. */
  readonly source: string;
  /** The directory that receives the copy. */
  readonly draft: string;
}

/** @returns flags for `go build`. @throws LabError 'BuildFailed' */
export async function replacePackages(
  { path, source, draft }: Partial,
  environment: NodeJS.ProcessEnv,
): Promise<readonly string[]> {
  const copy = join(draft, 'source');
  copyGoFiles(await moduleFolder(path, source, environment), copy);
  cpSync(join(source, 'instead'), copy, { recursive: true });
  const modfile = join(draft, 'go.mod');
  const own = readFileSync(join(source, 'go.mod'), 'utf8');
  writeFileSync(modfile, `${own}\nreplace ${path} => ${JSON.stringify(copy)}\n`);
  cpSync(join(source, 'go.sum'), join(draft, 'go.sum'));
  return ['-modfile', modfile];
}

/** Copies file by file, because Go's cache is read-only and a recursive copy would keep those permissions. */
function copyGoFiles(from: string, to: string): void {
  for (const entry of readdirSync(from, { recursive: true, withFileTypes: true })) {
    const isNeeded = entry.name === 'go.mod' || /(?<!_test)\.go$/.test(entry.name);
    if (!entry.isFile() || !isNeeded) continue;
    const path = join(entry.parentPath, entry.name);
    const target = join(to, relative(from, path));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, readFileSync(path));
  }
}
