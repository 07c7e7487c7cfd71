/** A file tree with everything that a copy can get wrong, and a listing by which two trees are compared. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, lchownSync, linkSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export function writeTree(root: string): void {
  const at = (path: string) => join(root, path);
  for (const directory of ['photos/2026', 'empty', 'private']) mkdirSync(at(directory), { recursive: true });
  for (let index = 0; index < 100; index += 1)
    writeFileSync(at(`photos/2026/${index}.jpg`), randomBytes(40_000));
  writeFileSync(at('private/résumé [final]*.txt'), 'secret');
  writeFileSync(Buffer.concat([Buffer.from(at('latin1-')), Buffer.from([0xe9])]), 'not UTF-8');
  writeFileSync(at('run'), '#!/bin/sh');
  linkSync(at('run'), at('run-too'));
  symlinkSync('photos/2026', at('latest'));
  symlinkSync('/nowhere', at('dangling'));
  if (process.getuid?.() === 0)
    for (const path of ['', 'private', 'run', 'latest']) lchownSync(at(path), 1234, 5678);
  chmodSync(at('run'), 0o4755);
  chmodSync(at('private'), 0o700);
  chmodSync(root, 0o2770);
}

/** Type, owner, mode and link target of every entry; link count, time and checksum of every file. */
export function listTree(root: string): string {
  const script = String.raw`cd "$0" && {
    find . -printf '%p %y %U:%G %m %l\n'; find . -type f -printf '%p %n %T@\n' -exec sha256sum {} +
  } | sort`;
  return execFileSync('sh', ['-c', script, root], {
    encoding: 'latin1',
    env: { ...process.env, LC_ALL: 'C' },
  });
}
