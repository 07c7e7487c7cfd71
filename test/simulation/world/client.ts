/** A process as the network sees it. */
import type { Clock } from '../../../src/domain/base/time.ts';
import type { Dice } from '../kernel/random.ts';
import type { Process } from '../kernel/scheduler.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { WriteFault } from './faults.ts';

export interface Client {
  readonly process: Process;
  readonly clock: Clock;
  readonly dice: Dice;
  /** Set for a fence agent. No partition separates it from its region, and it has its own link to the bucket. */
  readonly inside?: { readonly region: ModelCluster; readonly onRequest: () => void };
  /** Called when it sends a request. @param write its name, unless it only reads */
  readonly onSend?: (write: string | undefined) => void;
  /** Called when a write arrives. @returns what happens to it */
  readonly onArrival?: (write: string) => WriteFault | undefined;
}

/** One way, in milliseconds. The occasional slow message reorders concurrent requests. */
export const latency = ({ dice }: Client): number =>
  dice.chance(0.02) ? dice.between(20, 300) : dice.between(1, 8);

/** An unreliable server fails one request in five, half of them after it has acted. */
export const flakyFault = ({ dice }: Client): WriteFault | undefined =>
  dice.chance(0.2) ? dice.pick(['reject', 'lose-response']) : undefined;

export const socketError = (code: string): Error => Object.assign(new Error(code), { code });

export class TextBody {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  async text(): Promise<string> {
    return this.#text;
  }

  async *[Symbol.asyncIterator](): AsyncIterator<Buffer> {
    yield Buffer.from(this.#text);
  }
}
