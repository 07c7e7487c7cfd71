/** The contract between the modelled kubelet and the modelled programs in Pods. */
import type { Disk } from '../data/disk.ts';

export interface Container {
  readonly namespace: string;
  readonly podName: string;
  readonly name: string;
  readonly image: string;
  /** The command and its arguments. */
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** PVCs, by mount path or device path. */
  readonly disks: ReadonlyMap<string, Disk>;
  /** The files of mounted Secrets and ConfigMaps, by absolute path. */
  readonly files: ReadonlyMap<string, string>;
  /** Does not call `run` if the container has ended by then. */
  after(delayMillis: number, run: () => void): void;
  /** `run` stands for a SIGTERM handler. It is not called on a power loss. */
  onTerminate(run: () => void): void;
  /** Reads standard input. */
  onInput(run: LineSink): void;
  log(line: string): void;
  exit(code: number, terminationMessage?: string): void;
}

/** Takes lines, and undefined when the stream ends. */
export type LineSink = (line: string | undefined) => void;

/** Called when a container starts. A program that never calls `exit` runs until its Pod is stopped. */
export type Program = (container: Container) => void;
