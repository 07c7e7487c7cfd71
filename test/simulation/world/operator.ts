/** One Deployment of the real operator: it starts processes, and replaces those that end. */
import { textAt } from '../../../src/api/fields.ts';
import { runOperator } from '../../../src/operator/operator.ts';
import { parseOptions } from '../../../src/operator/options.ts';
import { parseKubeconfig } from '../../../src/system/kube/client/kubeconfig.ts';
import { createMemory, limitsFor } from '../../../src/system/memory/size-limits.ts';
import type { Log } from '../../../src/system/runtime/log.ts';
import { processClock } from '../kernel/clock.ts';
import { newProcess, type Process } from '../kernel/scheduler.ts';
import type { Detail } from '../kernel/timeline.ts';
import type { Client } from './client.ts';
import { kubeconfig, OPERATOR_NAMESPACE, RECEIVER_HOST, REPLICATOR_HOST } from './installation.ts';
import { modelledOutside } from './outside.ts';
import type { Surroundings } from './surroundings.ts';

/** What teams may have checked before DNS is switched: each region's first and second address. */
const CHECKED_ADDRESSES = [1, 10, 2, 20].map((host) => `tcp://192.0.2.${host}:443`);

const RESTART_MILLIS = 5000;
/** Longer than the Lease, so another process has taken over when it ends. */
const FREEZE_SECONDS = 25;
const IDENTITIES = { west: { provider: 'ServiceAccount' }, north: { provider: 'ServiceAccount' } };
export const PROGRAMMING_ERROR = /\b(Type|Range|Reference|Syntax|Zod)Error\b/;

export class Operator {
  readonly name: string;
  skewMillis = 0;
  requests = 0;
  killedAt = 0;
  /** When a process last ended by itself. */
  exitedAt = -Infinity;
  readonly #world: Surroundings;
  readonly #flags: readonly string[];
  readonly #processes: Process[] = [];

  constructor(world: Surroundings, name: string, flags: readonly string[]) {
    this.#world = world;
    this.name = name;
    this.#flags = flags;
  }

  get isStopped(): boolean {
    return this.#world.faults.has(`${this.name} stopped`);
  }

  kill(seconds: number): void {
    this.killedAt = this.#world.now;
    for (const process of this.#processes) process.isKilled = true;
    this.#world.faults.begin(`${this.name} stopped`, seconds, () => this.start());
  }

  /** A second replica starts in the meantime. */
  freeze(seconds: number, process = this.#processes.at(-1)): void {
    if (process === undefined || process.isKilled) return;
    process.frozenUntil = this.#world.scheduler.now + seconds * 1000;
    this.#world.faults.begin(`${process.name} frozen`, seconds);
    this.start();
  }

  start(delayMillis = 0): void {
    const { scheduler, timeline } = this.#world;
    const process = newProcess(`${this.name}-${this.#processes.length + 1}`);
    this.#processes.push(process);
    const exit = (error?: unknown): void => {
      timeline.note('steps', `${process.name} exited${error instanceof Error ? `: ${error.message}` : ''}`);
      if (error instanceof Error) this.#checkError(error.stack ?? '');
      process.isKilled = true;
      this.exitedAt = this.#world.now;
      if (this.#processes.at(-1) === process) this.start(RESTART_MILLIS);
    };
    scheduler.after(delayMillis, () => void this.#run(process).then(exit, exit), process);
  }

  #run(process: Process): Promise<void> {
    const client = this.#client(process);
    const parsed = parseOptions([
      `--namespace=${OPERATOR_NAMESPACE}`,
      `--identity=${process.name}`,
      `--store=${JSON.stringify({ s3: { bucket: 'points', region: 'elsewhere' } })}`,
      `--allowed-receivers=https://${REPLICATOR_HOST}/,${CHECKED_ADDRESSES.join()}`,
      `--notify=${JSON.stringify([{ name: 'pager', webhook: { url: `https://${RECEIVER_HOST}/` } }])}`,
      '--lease-retry-period=4s',
      `--region-identities=${JSON.stringify(this.#world.setup.credentials === 'identity' ? IDENTITIES : {})}`,
      ...this.#flags,
    ]);
    const objective = parseKubeconfig(kubeconfig('objective'), { kind: 'secret' }, client.clock.now());
    if (parsed.kind !== 'options' || objective.kind !== 'valid')
      throw new Error(`the operator cannot start: ${JSON.stringify([parsed, objective])}`);
    const ambient = {
      outside: modelledOutside(this.#world, client),
      clock: client.clock,
      random: client.dice.next,
      log: this.#log(process),
      memory: createMemory({ offload: (object) => object, problem: () => undefined }, limitsFor(2 ** 30)),
    };
    return runOperator(parsed.options, objective.connection, ambient, new AbortController().signal);
  }

  #client(process: Process): Client {
    const world = this.#world;
    return {
      process,
      clock: processClock(world.scheduler, process, () => this.skewMillis),
      dice: world.dice.fork(process.name),
      onSend: (write) => {
        this.requests += 1;
        if (write !== undefined && process.frozenUntil > 0 && !this.#holdsLease(process))
          world.violate('former-leader-wrote', `${process.name} sent ${write} after it was replaced`);
      },
      onArrival: (write) => {
        const fault = world.faults.strike(write);
        if (fault === 'kill' && !this.isStopped) this.kill(RESTART_MILLIS / 1000);
        if (fault === 'freeze') this.freeze(FREEZE_SECONDS, process);
        return fault;
      },
    };
  }

  #holdsLease({ name }: Process): boolean {
    return this.#world.objective.api
      .all('Lease', OPERATOR_NAMESPACE)
      .some((lease) => textAt(lease, 'spec', 'holderIdentity')?.startsWith(name));
  }

  #log({ name }: Process): Log {
    const { timeline } = this.#world;
    const at = (detail: Detail) => (fields: object, message: string) => {
      this.#checkError(textAt(fields, 'error') ?? '');
      if (timeline.shows(detail)) timeline.note(detail, `${name} logs: ${message} ${JSON.stringify(fields)}`);
    };
    return { debug: at('requests'), info: at('writes'), warn: at('writes'), error: at('status') };
  }

  #checkError(text: string): void {
    if (PROGRAMMING_ERROR.test(text)) this.#world.violate('unexpected-error', text);
  }
}
