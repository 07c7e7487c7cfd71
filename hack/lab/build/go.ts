/**
 * Runs the Go compiler on a lab module. It inherits the user's environment (proxy, caches), except for
 * settings that would change or break the build: flags such as `-mod=vendor`, a workspace, or another target.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LabError } from '../errors.ts';
import { goDirective } from './versions.ts';

const TAIL_LINES = 25;
/** Less frequent garbage collection cuts compile time by a sixth. */
const COMPILER_GC_PERCENT = '400';

export function goEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const { GOOS: _os, GOARCH: _arch, GOBIN: _bin, ...kept } = environment;
  return { GOGC: COMPILER_GC_PERCENT, ...kept, CGO_ENABLED: '0', GOFLAGS: '', GOWORK: 'off' };
}

/**
 * Returns the output of `go version` for a module.
 * @throws LabError 'GoUnusable' with the required version
 */
export async function compilerVersion(
  moduleDirectory: string,
  environment: NodeJS.ProcessEnv,
): Promise<string> {
  const needed = goDirective(readFileSync(join(moduleDirectory, 'go.mod'), 'utf8')) ?? 'a recent version';
  const advice = `The lab builds its servers with Go ${needed} or newer. Install it and put it on PATH.`;
  let result: { readonly code: number; readonly output: string };
  try {
    result = await runGo(['version'], moduleDirectory, environment);
  } catch (cause) {
    throw new LabError('GoUnusable', `go could not be started. ${advice}`, { cause });
  }
  if (result.code !== 0) {
    throw new LabError('GoUnusable', `${tail(result.output)}\n${advice}`);
  }
  return result.output.trim();
}

/** @throws LabError 'BuildFailed' with the tail of the compiler's output */
export async function goBuild(
  request: { readonly directory: string; readonly arguments: readonly string[]; readonly what: string },
  environment: NodeJS.ProcessEnv,
): Promise<void> {
  const result = await runGo(request.arguments, request.directory, environment);
  if (result.code === 0) return;
  throw new LabError(
    'BuildFailed',
    [
      `Building ${request.what} failed (go exited with ${result.code}):`,
      tail(result.output),
      'If a module could not be downloaded, check GOPROXY and the network. For the full output, run:',
      `  cd ${request.directory} && GOFLAGS= GOWORK=off CGO_ENABLED=0 go ${request.arguments.map(quote).join(' ')}`,
    ].join('\n'),
  );
}

/**
 * Returns the source directory of a Go module, downloading it if necessary.
 * @param path the module path
 * @param directory the directory of a module that requires it
 * @throws LabError 'BuildFailed' with the tail of Go's output
 */
export async function moduleFolder(
  path: string,
  directory: string,
  environment: NodeJS.ProcessEnv,
): Promise<string> {
  const downloaded = await runGo(['mod', 'download', path], directory, environment);
  const found = await runGo(['list', '-m', '-f', '{{.Dir}}', path], directory, environment);
  const folder = found.output.trim().split('\n').at(-1) ?? '';
  if (downloaded.code === 0 && found.code === 0 && folder !== '') return folder;
  throw new LabError(
    'BuildFailed',
    `Cannot download the source of ${path}:\n${tail(downloaded.output + found.output)}\nCheck GOPROXY and the network.`,
  );
}

function runGo(
  args: readonly string[],
  directory: string,
  environment: NodeJS.ProcessEnv,
): Promise<{ code: number; output: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn('go', [...args], {
      cwd: directory,
      env: goEnvironment(environment),
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    const collect = (chunk: Buffer) => {
      output += chunk.toString();
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    child.once('error', reject);
    child.once('close', (code) => resolve({ code: code ?? 1, output }));
  });
}

/** The end of the output, without the hundreds of download lines that come before a failure. */
function tail(output: string): string {
  const lines = output
    .trimEnd()
    .split('\n')
    .filter((line) => !line.startsWith('go: downloading '));
  return lines.slice(-TAIL_LINES).join('\n');
}

function quote(argument: string): string {
  return /[^\w./=:-]/.test(argument) ? `'${argument}'` : argument;
}
