/** Chooses how the demo runs: as local processes, or on request in containers, whose first start takes much longer. */
import { join } from 'node:path';
import { bash } from '../kind/bash.ts';
import { operatorLog as containersLog, onContainers } from './containers.ts';
import type { Place } from './place.ts';
import { onProcesses, operatorLog as processesLog } from './processes.ts';
import type { Stages } from './stages.ts';

interface Choice {
  readonly begin: (stages: Stages) => Promise<Place>;
  readonly operatorLog: () => Promise<string>;
}

/** @returns the choice, or an error message if `ENGINE` or `ON` is invalid */
export async function choose(environment: NodeJS.ProcessEnv): Promise<Choice | string> {
  const engine = environment['ENGINE'] || 'native';
  const on = environment['ON'] || 'processes';
  if (engine !== 'native' && engine !== 'velero')
    return `ENGINE: "${engine}" is not supported; use native or velero`;
  if (on !== 'containers' && on !== 'processes')
    return `ON: "${on}" is not supported; use containers or processes`;
  if (engine === 'velero' && on === 'containers')
    return 'ON: ENGINE=velero cannot run in containers; omit ON';
  if (on === 'processes')
    return { begin: (stages) => onProcesses(engine, stages), operatorLog: processesLog };
  const missing = await bash(join(import.meta.dirname, '..', 'kind', 'usable.sh'));
  return missing === ''
    ? { begin: onContainers, operatorLog: containersLog }
    : `ON: the demo cannot run in containers because ${missing}`;
}
