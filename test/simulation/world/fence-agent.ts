/** The chart's Deployment of the real fence agent in one region. Its Pod is not modelled, only its process. */
import { textAt } from '../../../src/api/fields.ts';
import { runAgent } from '../../../src/operator/operator.ts';
import { parseKubeconfig } from '../../../src/system/kube/client/kubeconfig.ts';
import { createMemory, limitsFor } from '../../../src/system/memory/size-limits.ts';
import type { Log } from '../../../src/system/runtime/log.ts';
import { processClock } from '../kernel/clock.ts';
import { newProcess, type Process } from '../kernel/scheduler.ts';
import type { Detail } from '../kernel/timeline.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Client } from './client.ts';
import { kubeconfig } from './installation.ts';
import { PROGRAMMING_ERROR } from './operator.ts';
import { modelledOutside } from './outside.ts';
import type { Surroundings } from './surroundings.ts';

/** Its Pod starts a little later than those of the applications. */
const START_MILLIS = 3000;

export class FenceAgent {
  readonly name: string;
  readonly region: ModelCluster;
  skewMillis = 0;
  /** To its API server and the bucket. */
  requests = 0;
  readonly #world: Surroundings;
  #process: Process | undefined;
  #starts = 0;

  constructor(world: Surroundings, region: ModelCluster) {
    this.#world = world;
    this.region = region;
    this.name = `agent in ${region.name}`;
  }

  /** From now on it runs whenever its region has power. */
  install(): void {
    this.region.onPower(() => this.#restart());
    this.#restart();
  }

  kill(seconds: number): void {
    this.#world.faults.begin(`dead ${this.name}`, seconds, () => this.#restart());
    this.#restart();
  }

  freeze(seconds: number): void {
    const process = this.#process;
    if (process === undefined || process.frozenUntil > this.#world.now) return;
    // The events of a frozen process cannot be brought forward, so the kubelet replaces it if the fault ends early.
    process.frozenUntil = this.#world.now + seconds * 1000;
    this.#world.faults.begin(`paused ${this.name}`, seconds, () => {
      if (process === this.#process && process.frozenUntil > this.#world.now) this.#restart();
    });
  }

  #restart(): void {
    const { scheduler, faults } = this.#world;
    if (this.#process !== undefined) this.#process.isKilled = true;
    this.#process = undefined;
    if (this.region.isDown || faults.has(`dead ${this.name}`)) return;
    const process = newProcess(`${this.region.name}-agent-${++this.#starts}`);
    this.#process = process;
    const exit = (result: unknown): void =>
      this.#world.violate(
        'unexpected-error',
        `${process.name} exited: ${result instanceof Error ? result.stack : String(result)}`,
      );
    scheduler.after(START_MILLIS, () => void this.#run(process).then(exit, exit), process);
  }

  #run(process: Process): Promise<number> {
    const world = this.#world;
    const client: Client = {
      process,
      clock: processClock(world.scheduler, process, () => this.skewMillis),
      dice: world.dice.fork(process.name),
      inside: { region: this.region, onRequest: () => void (this.requests += 1) },
    };
    const own = parseKubeconfig(kubeconfig(this.region.name), { kind: 'secret' }, client.clock.now());
    if (own.kind !== 'valid') throw new Error(`the agent cannot start: ${JSON.stringify(own)}`);
    const ambient = {
      outside: modelledOutside(world, client),
      clock: client.clock,
      random: client.dice.next,
      log: this.#log(process),
      memory: createMemory({ offload: (object) => object, problem: () => undefined }, limitsFor(2 ** 29)),
    };
    return runAgent(own.connection, ambient, new AbortController().signal);
  }

  #log({ name }: Process): Log {
    const { timeline } = this.#world;
    const at = (detail: Detail) => (fields: object, message: string) => {
      if (PROGRAMMING_ERROR.test(`${message} ${textAt(fields, 'error')}`))
        this.#world.violate('unexpected-error', `${name} logs: ${message}`);
      if (timeline.shows(detail)) timeline.note(detail, `${name} logs: ${message} ${JSON.stringify(fields)}`);
    };
    return { debug: at('requests'), info: at('status'), warn: at('status'), error: at('status') };
  }
}
