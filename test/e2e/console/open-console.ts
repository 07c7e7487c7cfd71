/** Starts `antipode console` as a user would, and opens the printed URL in a browser. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Browser, Page } from 'playwright-core';
import { openPage, SIZES } from '../../console/browser.ts';

const PROGRAM = join(import.meta.dirname, '..', '..', '..', 'dist', 'cli', 'main.js');

export interface OpenConsole {
  readonly page: Page;
  /** The errors that the browser has logged. */
  readonly browserErrors: readonly string[];
  /** Closes the page and ends the program. */
  close(): Promise<void>;
}

/** @param kubeconfig the content of a kubeconfig file */
export async function openConsole(browser: Browser, kubeconfig: string): Promise<OpenConsole> {
  const directory = await mkdtemp(join(tmpdir(), 'antipode-console-'));
  const file = join(directory, 'kubeconfig');
  await writeFile(file, kubeconfig, { mode: 0o600 });
  const program = spawn(process.execPath, [PROGRAM, 'console', '--no-open', '--kubeconfig', file], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(program, 'exit');
  const end = async (): Promise<void> => {
    program.kill();
    await ended;
    await rm(directory, { recursive: true });
  };
  try {
    const printed = once(createInterface({ input: program.stdout }), 'line');
    const [address] = await Promise.race([printed, ended.then(() => [])]);
    if (typeof address !== 'string') throw new Error('antipode console exited without printing its URL');
    const { page, browserErrors } = await openPage(browser, address, { ...SIZES[0], theme: 'light' });
    return { page, browserErrors, close: () => page.context().close().then(end) };
  } catch (error) {
    await end();
    throw error;
  }
}
