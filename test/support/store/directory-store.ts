/** A standalone filesystem store, for tests and benchmarks. */
import { systemClock } from '../../../src/clock.ts';
import { createFileSlots, DEFAULT_THREADS } from '../../../src/store/file-slots.ts';
import { filesystemStore } from '../../../src/store/filesystem.ts';
import type { Store } from '../../../src/store/store.ts';

export const directoryStore = (path: string, random = Math.random): Store =>
  filesystemStore(path, random, createFileSlots(DEFAULT_THREADS, systemClock));
