/** The driver's entry point. Parses the arguments and serves until SIGTERM or SIGINT. */
import { parseArgs } from 'node:util';
import { readFaults } from './faults.ts';
import { createKeyedMutex } from './keyed-mutex.ts';
import { serve } from './server.ts';
import { openBackend } from './state.ts';

const { values } = parseArgs({
  options: {
    /** Absolute path of the unix socket. */
    socket: { type: 'string' },
    /** Folder of volumes and snapshots. */
    backend: { type: 'string' },
    /** The fault injection file. */
    faults: { type: 'string' },
    name: { type: 'string' },
    /** `label=value` of the nodes that can access the volumes, or only the label of their zones. Defaults to all nodes. */
    topology: { type: 'string' },
    /** Volumes must be attached, which needs an attacher. */
    attach: { type: 'boolean' },
    /** Withholds the capability LIST_SNAPSHOTS. */
    'no-list-snapshots': { type: 'boolean' },
  },
});
const required = (option: 'socket' | 'backend' | 'faults' | 'name'): string => {
  const value = values[option];
  if (value === undefined || value === '') throw new Error(`--${option} is missing`);
  return value;
};
const log = (line: string) => console.log(`${new Date().toISOString()} ${line}`);
const faultsFile = required('faults');
const [label, value] = values.topology?.split('=') ?? [];
const server = await serve({
  socket: required('socket'),
  name: required('name'),
  listsSnapshots: values['no-list-snapshots'] !== true,
  attaches: values.attach === true,
  log,
  deps: {
    backend: openBackend(required('backend')),
    withLock: createKeyedMutex(),
    faults: () => readFaults(faultsFile),
    now: () => Date.now(),
    topology: label === undefined ? undefined : { label, value },
  },
});
log(`listening on ${values.socket}`);
for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => server.stop());
