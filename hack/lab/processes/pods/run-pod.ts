/** One Pod from its first container to its last, with each change told to the API server until that has heard it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { ApiClient } from '../api-client.ts';
import { noteTrouble } from '../cloud.ts';
import type { Component, Launcher } from '../component.ts';
import { commandOf, environmentOf, withoutNetwork } from './container.ts';
import { withImage } from './image.ts';
import { mountVolumes, type Place, terminationMessage } from './mounts.ts';
import { type ContainerState, containersOf, type Pod, reportedStates } from './pod.ts';
import { lost, podStatus, terminated, WAITING } from './pod-status.ts';
import { forbidEgress } from './policies.ts';

export interface PodHost {
  readonly api: ApiClient;
  readonly apiPort: number;
  readonly launcher: Launcher;
  /** Each Pod gets a folder in it, for as long as it is here. */
  readonly directory: string;
  /** Where failures are noted. */
  readonly logPath: string;
}

const RETRY_MS = 500;
/** As container runtimes say that a process never began. */
const NOT_STARTED = { exitCode: 128, reason: 'StartError' };

/**
 * Resolves when the Pod has ended and the API server knows, or when `ending` aborts and its processes are gone.
 * One that had begun before is not begun again: it is reported as lost.
 */
export async function runPod(host: PodHost, pod: Pod, ending: AbortSignal): Promise<void> {
  const report = (states: readonly ContainerState[]) =>
    untilDone(host, ending, () => reportStatus(host.api, pod, podStatus(pod, states, now())));
  const before = reportedStates(pod);
  if (before.length > 0) return report(lost(before));
  const directory = podDirectory(host, pod);
  const containers = containersOf(pod);
  let states: readonly ContainerState[] = containers.map(() => WAITING);
  for (const [index, container] of containers.entries()) {
    const startedAt = now();
    const end = await runContainer(host, { pod, container, directory }, ending, () => {
      states = states.with(index, { running: { startedAt } });
      return report(states);
    });
    if (ending.aborted) return;
    states = states.with(index, { terminated: { ...end, startedAt, finishedAt: now() } });
    await report(states);
    if (end.exitCode !== 0) return;
  }
}

/** Where its containers work and their output is. */
export function podDirectory({ directory }: PodHost, { metadata }: Pod): string {
  return join(directory, metadata.uid);
}

async function runContainer(
  host: PodHost,
  place: Place,
  ending: AbortSignal,
  onStarted: () => Promise<void>,
): Promise<ReturnType<typeof terminated>> {
  const { namespace } = place.pod.metadata;
  const isolated = await untilDone(host, ending, () => forbidEgress(host.api, namespace));
  await untilDone(host, ending, () => mountVolumes(host.api, place));
  if (isolated === undefined) return NOT_STARTED;
  let component: Component;
  try {
    const container = await withImage(place.container);
    const command = commandOf(container);
    component = launch(
      host,
      { ...place, container },
      isolated ? await withoutNetwork(command) : command,
      ending,
    );
  } catch (error) {
    return { ...NOT_STARTED, message: error instanceof Error ? error.message : String(error) };
  }
  const kill = () => void component.kill();
  ending.addEventListener('abort', kill, { once: true });
  await onStarted();
  const exitCode = await component.ended;
  ending.removeEventListener('abort', kill);
  const end = terminated(place.container, exitCode, readFileSync(component.logPath));
  const message = terminationMessage(place);
  return message === undefined ? end : { ...end, message };
}

function launch(
  { launcher, apiPort }: PodHost,
  { pod, container, directory }: Place,
  [executable = '', ...words]: readonly string[],
  ending: AbortSignal,
): Component {
  const environment = environmentOf(container, apiPort);
  // Nobody would kill what starts after the end.
  ending.throwIfAborted();
  return launcher.launch({
    name: `${pod.metadata.namespace}/${pod.metadata.name}/${container.name}`,
    executable,
    arguments: words,
    environment,
    logPath: join(directory, `${container.name}.log`),
    directory,
  });
}

/** @throws Error when the API server does not take it; that the Pod is gone, or another one of its name, is no error */
async function reportStatus(api: ApiClient, { metadata }: Pod, status: object): Promise<void> {
  const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/status`;
  const patch = { metadata: { uid: metadata.uid }, status };
  // Conditions of others, such as the scheduler's, stay as they are.
  const answer = await api.send('PATCH', path, patch, 'application/strategic-merge-patch+json');
  if (answer.status >= 300 && answer.status !== 404 && answer.status !== 409) throw new Error(answer.text);
}

/** Repeats what fails while the API server is away. @returns undefined when `ending` aborts first */
async function untilDone<T>(
  { logPath }: PodHost,
  ending: AbortSignal,
  work: () => Promise<T>,
): Promise<T | undefined> {
  while (!ending.aborted) {
    try {
      return await work();
    } catch (error) {
      noteTrouble(logPath, 'Pods', error);
      await pause(RETRY_MS, undefined, { signal: ending }).catch(() => undefined);
    }
  }
  return undefined;
}

function now(): string {
  return `${new Date().toISOString().slice(0, 19)}Z`;
}
