/** What the program reaches of the world, all of it passed in. */
import type { ReadPage } from '../console/pages.ts';
import { coloured, plain, type Style } from '../domain/graph/render/style.ts';
import type { Clock } from '../domain/time.ts';
import type { Cluster } from '../kube/cluster.ts';
import type { Connection } from '../kube/kubeconfig.ts';
import type { Transport } from '../kube/transport.ts';

/** What the web console needs of the world besides. */
export interface ConsoleMeans {
  readonly openTransport: (connection: Connection) => Transport;
  readonly readPage: ReadPage;
  /** From a source that nobody can foresee. */
  readonly randomBytes: (size: number) => Buffer;
  /** Fails in silence. */
  readonly openBrowser: (url: string) => void;
}

export interface Surroundings {
  /** What the user calls it by: `antipode`, or `kubectl dr`. */
  readonly name: string;
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Stdout is a terminal. */
  readonly isTerminal: boolean;
  /** Lines that the terminal has now; undefined where stdout is none. */
  readonly rows: () => number | undefined;
  /** Asks the user for a line; undefined where nobody can answer, because stdin is no terminal. */
  readonly ask: ((question: string) => Promise<string>) | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /**
   * The text of a file, or of stdin for `-`; undefined when there is no such file. `most`: bytes that it may have.
   * @throws FileTooLargeError
   */
  readonly read: (path: string, most?: number) => Promise<string | undefined>;
  /** Creates a file that only the user can read, and flushes it. It never overwrites. @returns why that failed */
  readonly createPrivateFile: (path: string, text: string) => Promise<string | undefined>;
  readonly connect: (connection: Connection, name: string) => Cluster;
  /** For the web console. */
  readonly console: ConsoleMeans;
  readonly clock: Clock;
  /** Aborted when the user interrupts. */
  readonly signal: AbortSignal;
}

/** Colours on a terminal only, and not where NO_COLOR (https://no-color.org) is set to anything. */
export function styleOf({ isTerminal, environment }: Surroundings): Style {
  return isTerminal && (environment['NO_COLOR'] ?? '') === '' ? coloured : plain;
}
