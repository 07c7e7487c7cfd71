/** The CLI's dependencies on its environment: terminal, files, clock and clusters. */
import type { ReadPage } from '../console-server/pages.ts';
import type { serveConsole } from '../console-server/serve.ts';
import type { Clock } from '../domain/base/time.ts';
import { coloured, plain, type Style } from '../domain/graph/render/text.ts';
import type { Outside } from '../outside/outside.ts';
import type { Connection } from '../system/kube/client/kubeconfig.ts';
import type { Transport } from '../system/kube/client/transport.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import type { Random } from '../system/runtime/backoff.ts';
import type { RunHelm } from './install/system-helm.ts';

/** Additional dependencies of the web console. */
export interface ConsoleEnvironment {
  readonly openTransport: (connection: Connection) => Transport;
  readonly serve: typeof serveConsole;
  readonly readPage: ReadPage;
  /** Must be cryptographically secure. */
  readonly randomBytes: (size: number) => Buffer;
  /** Ignores failures. */
  readonly openBrowser: (url: string) => void;
}

export interface CliContext {
  /** The name that the program was called by: `antipode` or `kubectl dr`. */
  readonly name: string;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Stdout is a terminal. */
  readonly isTerminal: boolean;
  /** The terminal's current height. Undefined if stdout is not a terminal. */
  readonly rows: () => number | undefined;
  /** The terminal's current width. Undefined if stdout is not a terminal. */
  readonly columns: () => number | undefined;
  /** Prompts for a line. Undefined if stdin is not a terminal. */
  readonly ask: ((question: string) => Promise<string>) | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /**
   * The text of a file, or of stdin for `-`; undefined when there is no such file.
   * @throws FileTooLargeError
   */
  readonly read: (path: string) => Promise<string | undefined>;
  /** Creates a file that only the user can read, and flushes it. It never overwrites, or leaves a part. @returns why that failed */
  readonly createPrivateFile: (
    path: string,
    content: string | AsyncIterable<Uint8Array>,
  ) => Promise<string | undefined>;
  readonly connect: (connection: Connection, name: string) => Cluster;
  readonly helm: RunHelm;
  /** For the web console. */
  readonly console: ConsoleEnvironment;
  readonly outside: Outside;
  readonly clock: Clock;
  readonly random: Random;
  /** Aborted when the user interrupts. */
  readonly signal: AbortSignal;
}

/** Colours on a terminal only, and not where NO_COLOR (https://no-color.org) is set to anything. */
export function styleOf({ isTerminal, environment }: CliContext): Style {
  return isTerminal && (environment['NO_COLOR'] ?? '') === '' ? coloured : plain;
}

/** For every file that the CLI reads. The largest is a report, whose execution has at most 1.5 MiB. */
export const MAX_FILE_BYTES = 16 * 2 ** 20;

export class FileTooLargeError extends Error {
  override readonly name = 'FileTooLargeError';
  readonly code = 'FileTooLarge';

  constructor(path: string) {
    const name = path === '-' ? 'the standard input' : path;
    super(`${name} is larger than ${MAX_FILE_BYTES / 2 ** 20} MiB: check that it is the right file`);
  }
}
