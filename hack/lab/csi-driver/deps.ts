/** The dependencies and the handler type shared by all parts of the driver. */
import type { Faults } from './faults.ts';
import type { KeyedMutex } from './keyed-mutex.ts';
import type { Backend } from './state.ts';

export interface Deps {
  readonly backend: Backend;
  readonly withLock: KeyedMutex;
  /** Returns the currently injected faults. */
  readonly faults: () => Faults;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** The label of the nodes that can access a volume. Without a value, each request chooses its zone. */
  readonly topology: { readonly label: string; readonly value?: string | undefined } | undefined;
}

/**
 * One handler per RPC. RPCs and their request and response fields are named as in csi.proto.
 * A handler throws CsiError to reject a request.
 */
export type Handlers = Readonly<Record<string, (request: unknown) => Promise<object>>>;
