/** Chooses how the demo runs: in containers if a container runtime is available, otherwise as local processes. */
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
export async function choose(
  environment: NodeJS.ProcessEnv,
  say: (line: string) => void,
): Promise<Choice | string> {
  const engine = environment['ENGINE'] || 'native';
  const on = environment['ON'] || undefined;
  if (engine !== 'native' && engine !== 'velero')
    return `ENGINE: "${engine}" is not supported; use native or velero`;
  if (on !== undefined && on !== 'containers' && on !== 'processes')
    return `ON: "${on}" is not supported; use containers or processes`;
  if (engine === 'velero' && on === 'containers')
    return 'ON: ENGINE=velero cannot run in containers; omit ON, or use ON=processes';
  const processes = { begin: (stages: Stages) => onProcesses(engine, stages), operatorLog: processesLog };
  if (engine === 'velero' || on === 'processes') return processes;
  const missing = await missingForContainers();
  if (missing === undefined) return { begin: onContainers, operatorLog: containersLog };
  if (on === 'containers') return `ON: the demo cannot run in containers because ${missing}`;
  say(`Containers cannot be used because ${missing}. The demo runs Kubernetes as local processes.`);
  return processes;
}

/** @returns why kind clusters cannot be created, or undefined if they can */
async function missingForContainers(): Promise<string | undefined> {
  const answer = await bash(join(import.meta.dirname, '..', 'kind', 'usable.sh'));
  return answer === '' ? undefined : answer;
}
