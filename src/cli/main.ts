/** Entry point of the CLI: connects `program.ts` to the real terminal, files, clock and clusters. */

import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, rm, writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { isatty } from 'node:tty';
import { textAt } from '../api/fields.ts';
import { decodeText } from '../api/text-file.ts';
import { pagesIn } from '../console-server/pages.ts';
import { serveConsole } from '../console-server/serve.ts';
import { systemOutside } from '../outside/system-outside.ts';
import { systemClock } from '../system/clock.ts';
import { terminalPlugins } from '../system/kube/client/system-plugin.ts';
import { describeError } from '../system/runtime/log.ts';
import { readLimited } from '../system/runtime/read-limited.ts';
import { openBrowser } from './browser.ts';
import { COMPLETE } from './commands/completion.ts';
import { cliClients } from './connection/objective.ts';
import { FileTooLargeError, MAX_FILE_BYTES } from './context.ts';
import { systemHelm } from './install/system-helm.ts';
import { line } from './output/table.ts';
import { runProgram } from './program.ts';

async function read(path: string): Promise<string | undefined> {
  try {
    const file = await readLimited(path === '-' ? process.stdin : createReadStream(path), MAX_FILE_BYTES);
    if (file.isTruncated) throw new FileTooLargeError(path);
    return decodeText(file.bytes);
  } catch (error) {
    const code = textAt(error, 'code') ?? '';
    if (['ENOENT', 'ENOTDIR', 'EACCES', 'EISDIR'].includes(code)) return undefined;
    throw error;
  }
}

async function createPrivateFile(
  path: string,
  content: string | AsyncIterable<Uint8Array>,
): Promise<string | undefined> {
  const opened = await open(path, 'wx', 0o600).catch(describeError);
  if (typeof opened === 'string') return opened;
  await using file = opened;
  try {
    await writeFile(file, content);
    await file.sync();
    return undefined;
  } catch (error) {
    await rm(path, { force: true });
    return describeError(error);
  }
}

// `antipode graph shop | head` closes the pipe early, which is not an error.
process.stdout.on('error', (error) => {
  if (textAt(error, 'code') !== 'EPIPE') throw error;
});

const stop = new AbortController();
for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => stop.abort());

/** Prompts on stderr, so that stdout has only the result. */
async function ask(question: string): Promise<string> {
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  // readline swallows SIGINT, so the prompt would otherwise never return.
  terminal.on('SIGINT', () => stop.abort());
  try {
    return await terminal.question(question, { signal: stop.signal });
  } catch {
    // An interrupt or end of input counts as declining.
    process.stderr.write('\n');
    return '';
  }
}

// One program serves as `antipode`, as kubectl's plugin, and as its completion. The file's name decides.
const program = basename(process.argv[1] ?? '');
const args = [...(program.startsWith('kubectl_complete-dr') ? [COMPLETE] : []), ...process.argv.slice(2)];
/** The shell is blocked while it waits for completions. */
const COMPLETION_TIMEOUT_MILLIS = 3000;
const signal =
  args[0] === COMPLETE
    ? AbortSignal.any([stop.signal, AbortSignal.timeout(COMPLETION_TIMEOUT_MILLIS)])
    : stop.signal;

const outside = systemOutside(systemClock, Math.random, process.env);
const ambient = { outside, clock: systemClock, random: Math.random, environment: process.env };
const clients = cliClients(ambient);
const withPlugin = terminalPlugins({
  environment: process.env,
  isInteractive: isatty(0) && args[0] !== COMPLETE,
  stderr: args[0] === COMPLETE ? 'ignore' : 'inherit',
  signal,
});

async function main(): Promise<void> {
  // Node also exits if the command never settles, which is not a success.
  process.exitCode = 1;
  process.exitCode = await runProgram(args, {
    name: program.startsWith('kubectl-dr') ? 'kubectl dr' : 'antipode',
    stdout: (output) => void process.stdout.write(output),
    stderr: (output) => void process.stderr.write(output),
    isTerminal: process.stdout.isTTY,
    rows: () => (process.stdout.isTTY ? process.stdout.rows : undefined),
    columns: () => (process.stdout.isTTY ? process.stdout.columns : undefined),
    ask: process.stdin.isTTY ? ask : undefined,
    console: {
      openTransport: (connection) => clients.openTransport(withPlugin(connection)),
      serve: serveConsole,
      // This path is valid from the sources, the bundle and the single executable.
      readPage: pagesIn(new URL('../../dist/console/', import.meta.url)),
      randomBytes,
      openBrowser: (url) => openBrowser(url, process.platform),
    },
    read,
    createPrivateFile,
    helm: systemHelm(new URL('../../charts/antipode/', import.meta.url), process.env),
    connect: (connection, cluster) => clients.connect(withPlugin(connection), cluster),
    ...ambient,
    signal,
  });
}

// The bundle is CommonJS, which has no top-level await.
main().catch((error: unknown) => {
  process.stderr.write(`antipode: ${stop.signal.aborted ? 'stopped' : line(describeError(error))}\n`);
});
