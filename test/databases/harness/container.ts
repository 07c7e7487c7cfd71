/** A container made of Linux namespaces: the server is PID 1, has its own address, and sees a read-only root. */
import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { ExecReader } from '../../../src/system/kube/client/exec.ts';
import type { ExecRequest, ExecResult } from '../../../src/system/kube/cluster.ts';
import { anObject } from '../../support/objects.ts';
import { signalProcess, whileSuspended } from './processes.ts';

export const DATABASE_USER = 999;

/** The host's folder for each mount path. */
export type Volumes = Readonly<Record<string, string>>;
type Variables = Readonly<Record<string, string>>;

export interface ContainerSpec {
  readonly name: string;
  /** The folders of install.sh to put on the PATH. MariaDB is in /usr. */
  readonly programs?: readonly string[];
  /** A Bash script. It should `exec` the server. */
  readonly command: string;
  /** A script that is repeated until it succeeds, before the container counts as started. */
  readonly ready?: string;
  readonly env?: Variables;
  /** The shell and tools that `exec` finds. @default 'dash', with the GNU tools */
  readonly shell?: 'dash' | 'busybox' | 'none';
  /** Each is a PVC. @default an empty /data */
  readonly volumes?: Volumes | undefined;
  /** The content of executable files, by path. */
  readonly files?: Variables;
  /** @default DATABASE_USER */
  readonly user?: number;
  /** Fields for the container in the Pod's spec, such as `image` or `livenessProbe`. */
  readonly podFields?: object;
}

const TOOLS = {
  dash: ['/usr/sbin', '/usr/bin'],
  busybox: ['/opt/debian/applets', '/usr/sbin', '/usr/bin'],
  none: [],
};
const NO_TELEMETRY = {
  CHECKPOINT_DISABLE: '1',
  AWS_EC2_METADATA_DISABLED: 'true',
  SNOWFLAKE_DISABLE_PLATFORM_DETECTION: 'true',
  DO_NOT_TRACK: '1',
};
const MONGOSH_SETTINGS =
  'mongosh:\n  enableTelemetry: false\n  forceDisableTelemetry: true\n  updateURL: ""\n';
const UNSHARE = '--pdeathsig KILL unshare --pid --mount --net --uts --ipc --kill-child'.split(' ');
const MAX_LOG = 100_000;

/** The site in which a container runs. */
export interface ContainerHost {
  readonly folder: string;
  volume(): string;
  start(spec: ContainerSpec): Promise<Container>;
}

export class Container {
  readonly spec: ContainerSpec;
  readonly site: ContainerHost;
  readonly name: string;
  readonly ip: string;
  readonly volumes: Volumes;
  /** When snapshots suspended it, in milliseconds since the epoch. */
  readonly suspensions: { readonly from: number; readonly to: number }[] = [];
  /** The end of the server's output. */
  log = '';
  readonly #folder: string;
  #pid: number | undefined;
  #ended: Promise<unknown> | undefined;

  constructor(spec: ContainerSpec, site: ContainerHost, ip: string) {
    this.spec = spec;
    this.site = site;
    this.name = spec.name;
    this.ip = ip;
    this.volumes = spec.volumes ?? {};
    this.#folder = mkdtempSync(join(site.folder, `${spec.name}-`));
  }

  get isRunning(): boolean {
    return this.#pid !== undefined;
  }

  /** The PVC of each volume. */
  get claims() {
    return Object.keys(this.volumes).map((path, index) => {
      const name = `data${index || ''}-${this.name}`;
      return { path, name, key: `PersistentVolumeClaim/shop/${name}` };
    });
  }

  get pod(): KubeObject {
    const volumeMounts = this.claims.map(({ name, path }) => ({ name, mountPath: path }));
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true };
    return anObject('Pod', `shop/${this.name}`, {
      metadata: { ownerReferences: [owner] },
      spec: {
        containers: [{ name: 'db', image: 'unknown:1', volumeMounts, ...this.spec.podFields }],
        volumes: this.claims.map(({ name }) => ({ name, persistentVolumeClaim: { claimName: name } })),
      },
      status: { phase: 'Running', podIP: this.ip, conditions: [{ type: 'Ready', status: 'True' }] },
    });
  }

  /** Called by {@link ContainerHost.start}, with the site's variables for enter.sh. */
  async start(variables: Variables): Promise<void> {
    const { command, ready, files, user = DATABASE_USER } = this.spec;
    for (const folder of ['root', 'slow']) mkdirSync(join(this.#folder, folder));
    for (const [path, content] of Object.entries({ '/etc/mongosh.conf': MONGOSH_SETTINGS, ...files }))
      this.#write(join('files', path), content);
    const enter = [
      join(import.meta.dirname, 'enter.sh'),
      ...this.#environment('dash'),
      'bash',
      '-ec',
      command,
    ];
    const child = spawn('setpriv', [...UNSHARE, ...enter], {
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
      env: {
        ...variables,
        PATH: TOOLS.dash.join(':'),
        NAME: this.name,
        IP: this.ip,
        SITE: this.site.folder,
        FOLDER: this.#folder,
        USER_ID: String(user),
        VOLUMES: this.claims.map(({ path }) => `${this.volumes[path]}:${path}`).join('\n'),
      },
    });
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (data: Buffer) => (this.log = (this.log + data.toString()).slice(-MAX_LOG)));
    this.#ended = once(child, 'close').then(() => (this.#pid = undefined));
    const [, , , pipe] = child.stdio;
    if (pipe instanceof Readable) {
      pipe.once('data', (line: Buffer) => (this.#pid = Number(line)));
      await Promise.race([once(pipe, 'data'), this.#ended]);
    }
    if (ready !== undefined) await this.until(ready);
  }

  /** Starts a process in the container. */
  spawn(command: readonly string[], shell: ContainerSpec['shell'] = 'dash'): ChildProcessWithoutNullStreams {
    if (this.#pid === undefined) throw new Error(`${this.name} is not running:\n${this.log.slice(-4000)}`);
    const user = this.spec.user ?? DATABASE_USER;
    const enter = `-t ${this.#pid} -p -m -n -u -i -r -w -S ${user} -G ${user} /usr/bin/env -i`.split(' ');
    const child = spawn('nsenter', [...enter, ...this.#environment(shell), ...command]);
    // The command may have ended before its input is written.
    child.stdin.on('error', () => undefined);
    return child;
  }

  /** Runs a Bash script of the test. @returns its trimmed output @throws if it fails */
  async run(script: string): Promise<string> {
    const child = this.spawn(['bash', '--norc', '-ec', `PATH=\${PATH#/slow:}\n${script}`]);
    child.stdin.end();
    const [output, errors] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    if (child.exitCode !== 0) throw new Error(`${script} failed in ${this.name}: ${errors}${output}`);
    return output.trim();
  }

  /** Repeats a script until it succeeds. @throws with the server's log, at once if the server has ended */
  async until(script: string, seconds = 120): Promise<void> {
    try {
      await waitFor({ what: script, seconds, every: 500 }, async () => !this.isRunning || this.run(script));
      if (!this.isRunning) throw new Error('the server has ended');
    } catch (cause) {
      throw new Error(`${this.name} did not pass ${script}:\n${this.log.slice(-4000)}`, { cause });
    }
  }

  /** Like a Pod's `exec`: a timeout or an abort closes the command's streams, but does not end it. */
  exec({ command, timeout, input, onLine, maxOutputBytes }: ExecRequest, signal: AbortSignal) {
    return new Promise<ExecResult>((resolve, reject) => {
      signal.throwIfAborted();
      if (!this.isRunning)
        return resolve({ kind: 'not-started', message: 'container not found', output: '' });
      const reader = new ExecReader(maxOutputBytes, onLine);
      const child = this.spawn(command, this.spec.shell);
      child.stdout.on('data', (data: Buffer) => reader.push(Buffer.concat([Buffer.of(1), data])));
      child.stderr.on('data', (data: Buffer) => reader.push(Buffer.concat([Buffer.of(2), data])));
      if (input === undefined) child.stdin.end();
      else void input.then((line) => child.stdin.write(line));
      const end = (result?: ExecResult): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', abort);
        for (const stream of child.stdio) stream?.destroy();
        if (result === undefined) reject(signal.reason);
        else resolve(result);
      };
      const abort = () => end();
      const timer = setTimeout(() => end({ kind: 'timed-out', output: reader.output }), timeout);
      signal.addEventListener('abort', abort);
      child.on('error', reject).on('close', (code) => {
        // A status makes the reader emit an unfinished last line.
        reader.push(Buffer.from('\u0003{}'));
        const { output } = reader;
        if (code === 127 && output.startsWith('/usr/bin/env:'))
          end({
            kind: 'not-started',
            message: `"${command[0]}": executable file not found in $PATH`,
            output: '',
          });
        else end({ kind: 'exited', code: code ?? 137, output });
      });
    });
  }

  /** Delays each start of these programs through `exec`, until the result is disposed. */
  slowDown(programs: readonly string[], seconds: number): Disposable {
    for (const name of programs)
      this.#write(`slow/${name}`, `#!/bin/sh\nsleep ${seconds}\nPATH=\${PATH#/slow:}\nexec ${name} "$@"\n`);
    return {
      [Symbol.dispose]: () => {
        for (const name of programs) rmSync(join(this.#folder, 'slow', name));
      },
    };
  }

  /** Copies the volumes file by file, while the server runs. */
  async copyFiles(): Promise<Volumes> {
    const copies: Record<string, string> = {};
    for (const [path, folder] of Object.entries(this.volumes)) {
      const copy = this.site.volume();
      copies[path] = copy;
      // Files may vanish during the copy. Any other message is an error.
      const script = `! LC_ALL=C cp -aT "$0" "$1" 2>&1 | grep -v 'No such file' >&2`;
      await promisify(execFile)('sh', ['-c', script, folder, copy]);
    }
    return copies;
  }

  /** Copies the volumes atomically. As after `fsfreeze`, the copy includes writes that were not synced. */
  async snapshot(): Promise<Volumes> {
    if (this.#pid === undefined) return this.copyFiles();
    const from = Date.now();
    const copies = await whileSuspended(this.#pid, () => this.copyFiles());
    this.suspensions.push({ from, to: Date.now() });
    return copies;
  }

  /** Signals PID 1, and waits until all processes have ended. Idempotent. */
  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (this.#pid !== undefined) signalProcess(this.#pid, signal);
    await this.#ended;
  }

  #write(path: string, content: string): void {
    mkdirSync(dirname(join(this.#folder, path)), { recursive: true });
    writeFileSync(join(this.#folder, path), content, { mode: 0o755 });
  }

  #environment(shell: keyof typeof TOOLS): readonly string[] {
    const { programs = [], env } = this.spec;
    return Object.entries({
      ...NO_TELEMETRY,
      PATH: ['/slow', ...programs.map((name) => `/opt/${name}/bin`), ...TOOLS[shell]].join(':'),
      HOME: '/tmp',
      LANG: 'C.UTF-8',
      HOSTNAME: this.name,
      POD_IP: this.ip,
      ...env,
    }).map(([name, value]) => `${name}=${value}`);
  }
}
