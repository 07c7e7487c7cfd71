#!/usr/bin/env node
/**
 * Starts the packed CLI and the single executable. Compiling the CLI takes longer than most commands do, so this prints
 * help from pages that the build has collected, and runs other commands with a code cache. `hack/bundle.ts` writes
 * the files that it reads, and bundles it as CommonJS.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { getRawAsset, isSea } from 'node:sea';
import { type HelpPage, helpText, requestedPage } from './help/page.ts';
import { invocationOf } from './invocation.ts';

function read(name: string): Buffer {
  if (!isSea()) return readFileSync(join(__dirname, name));
  const asset = getRawAsset(`cli/${name}`);
  if (typeof asset === 'string') throw new TypeError(`the asset ${name} is not binary`);
  return Buffer.from(asset);
}

async function runCommand(): Promise<void> {
  const { runCached } = await import('./system-code-cache.ts');
  const loaded = new Map<string, unknown>();

  /** Replaces `require`, which cannot read an executable's assets. */
  function load(id: string): unknown {
    if (!id.startsWith('./')) return require(id);
    const name = id.slice(2);
    if (!loaded.has(name)) loaded.set(name, runCached(join(__dirname, name), read(name), load));
    return loaded.get(name);
  }
  load('./commands.js');
}

const { name: program, args } = invocationOf(process.argv);
const pages: readonly HelpPage[] = JSON.parse(read('help.json').toString());
const page = requestedPage(pages, args);
if (page === undefined) void runCommand();
// Unlike a write to stdout, this ignores a closed pipe.
else console.log(helpText(page, program, process.stdout.columns).trimEnd());
