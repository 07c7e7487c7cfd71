/** A standalone filesystem store, for tests and benchmarks. */

import { systemClock } from '../../../src/system/clock.ts';
import { createFileSlots, DEFAULT_THREADS } from '../../../src/system/store/file-slots.ts';
import { filesystemStore } from '../../../src/system/store/filesystem.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { withTestKey } from './keyring.ts';

export const directoryStore = (path: string, random = Math.random): Store =>
  withTestKey(filesystemStore(path, random, createFileSlots(DEFAULT_THREADS, systemClock)));
