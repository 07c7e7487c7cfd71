/** Runs a command of a database profile and collects the lines that it prints. */
import type { Millis } from '../../domain/base/time.ts';
import {
  commandFor,
  type Script,
  type ScriptInput,
  scriptTimeout,
} from '../../domain/data/databases/profiles.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { describeExecError, type ExecTarget, problemOf } from '../hooks/exec-problems.ts';
import { withoutReferences, withServerArguments } from './server-arguments.ts';

export type ScriptResult =
  | { readonly kind: 'printed'; readonly lines: readonly string[] }
  /** `missing`: the container does not have the program. */
  | {
      readonly kind: 'failed' | 'missing';
      readonly problem: string;
      readonly lines: readonly string[];
      /** Set if the request failed, which says nothing about the database. */
      readonly notRun?: 'refused' | 'unreachable';
    };

/** Whether the script failed without learning anything about the server, for example because its login was refused. */
export const couldNotCheck = ({ kind, lines }: ScriptResult): boolean =>
  kind === 'missing' ||
  (lines.includes('antipode-cannot-check') && !lines.some((line) => /^(cluster|role) /.test(line)));

const MAX_LINES = 20_000;
/** Some container runtimes report a missing program as an exit code. */
const NOT_FOUND = /executable file .*not found/;

/** @throws the signal's reason */
export async function runScript(
  pod: ExecTarget,
  { command, timeout }: { readonly command: readonly string[]; readonly timeout: Millis },
  cluster: Cluster,
  signal: AbortSignal,
): Promise<ScriptResult> {
  const lines: string[] = [];
  const onLine = (line: string): void => {
    if (lines.length < MAX_LINES) lines.push(line);
  };
  try {
    const request = { container: pod.container, command: withoutReferences(command), timeout, onLine };
    const first = await cluster.exec(pod, request, signal);
    const hasFailed = first.kind === 'exited' && first.code !== 0;
    const again = hasFailed ? await withServerArguments(pod, { command, lines }, cluster, signal) : undefined;
    if (again !== undefined) lines.length = 0;
    const result = again === undefined ? first : await cluster.exec(pod, { ...request, ...again }, signal);
    // Credentials are removed from the output only when a script ends.
    const problem = problemOf(pod, result.kind === 'timed-out' ? { ...result, output: '' } : result, timeout);
    if (problem === undefined) return { kind: 'printed', lines };
    return { kind: NOT_FOUND.test(problem) ? 'missing' : 'failed', problem, lines };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof KubeError)) throw error;
    const notRun = error.code === 'Forbidden' ? 'refused' : 'unreachable';
    return { kind: 'failed', problem: describeExecError(error), lines, notRun };
  }
}

type ScriptRun = ScriptInput & { readonly target: ExecTarget; readonly timeout?: Millis };

/** @returns undefined if the profile has no such script. @throws the signal's reason */
export async function runOfProfile(script: Script, run: ScriptRun, cluster: Cluster, signal: AbortSignal) {
  const [command, { target, timeout = scriptTimeout(run.profile) }] = [commandFor(script, run), run];
  return command && runScript(target, { command, timeout }, cluster, signal);
}
